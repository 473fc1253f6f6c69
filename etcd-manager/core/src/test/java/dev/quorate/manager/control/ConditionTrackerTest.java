package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.OperatorException;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// Tests the stored applied indexes, which are used to detect rollbacks.
class ConditionTrackerTest {
    private static final MemberId ONE = new MemberId(1);
    private static final MemberId OTHER = new MemberId(2);

    @TempDir private Path directory;
    private StoredClusterState state;
    private Path file;

    @BeforeEach
    void oneWasSeen() throws IOException {
        state = ManagerState.open(directory).newCluster("dev");
        state.writeAppliedIndexes(Map.of(ONE, 7L));
        file = state.directory().resolve("records/indexes.json");
    }

    @Test
    void corruptIndexFileMustBeRemovedByOperator() throws IOException {
        Files.writeString(file, "torn");
        var tracker = ConditionTracker.of(state, () -> 0);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(tracker::load)
                .withMessageContaining(file + " is corrupt")
                .satisfies(damaged ->
                        assertThat(damaged.remedy().text()).contains("\nrm " + file + "  #"));

        Files.delete(file);
        tracker.load();
        assertThat(tracker.indexes()).isEmpty();
    }

    @Test
    void rewritesCorruptIndexFileFromMemory() throws IOException {
        var tracker = ConditionTracker.of(state, () -> 0);
        tracker.load();
        tracker.indexes().put(OTHER, 9L);
        Files.writeString(file, "torn");

        tracker.writeIndexes();

        assertThat(state.appliedIndexes()).isEqualTo(Map.of(ONE, 7L, OTHER, 9L));
    }
}
