package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.quorate.app.activity.DeletionSpikes.Spike;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests which minutes are reported as a mass deletion.
class DeletionSpikesTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-" + "a".repeat(32));

    private final List<Spike> found = new ArrayList<>();
    private StoredClusterState state;
    private DeletionSpikes spikes;
    private long minute = MinuteFile.number(Instant.parse("2026-03-01T00:00:00Z"));
    private long revision = 1;
    private long remainingKeys = 500;

    @BeforeEach
    void start(@TempDir Path root) throws IOException {
        state = ManagerState.open(root).clusterDirectory("dev");
        spikes = new DeletionSpikes(state);
    }

    /// Records a minute in which each deletion has its own revision.
    private void record(long deletes, long late) throws IOException {
        MinuteFile.of(state)
                .add(
                        List.of(
                                new Minute(
                                        minute++,
                                        true,
                                        0,
                                        deletes,
                                        late,
                                        Optional.of(LINEAGE),
                                        revision,
                                        revision + deletes - 1,
                                        0,
                                        0)));
        revision += deletes;
    }

    private Instant now() {
        return MinuteFile.startOf(minute).plusSeconds(10);
    }

    private void check() throws Exception {
        spikes.check(now(), () -> remainingKeys, found::add);
    }

    private void pass(long... deletesPerMinute) throws Exception {
        for (long deletes : deletesPerMinute) {
            record(deletes, 0);
            check();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0, 100, 900, 1",
        "0, 99, 0, 0",
        "0, 100, 901, 0",
        "80, 180, 900, 1",
        "80, 179, 0, 0"
    })
    void needsAHundredDeletionsAboveTheSteadyRateAndATenthOfTheKeys(
            long steady, long deletes, long remaining, int reports) throws Exception {
        remainingKeys = remaining;

        pass(steady, steady, steady, deletes, steady);

        assertThat(found).hasSize(reports);
    }

    @Test
    void reportsConsecutiveMinutesOnceAlsoAcrossRestarts() throws Exception {
        pass(0, 0, 0, 0, 0, 300, 400);
        spikes = new DeletionSpikes(state);
        pass(500, 0);
        spikes = new DeletionSpikes(state);
        pass(0, 600);

        assertThat(found).extracting(Spike::deletions).containsExactly(300L, 600L);
        assertThat(found).extracting(Spike::firstRevision).containsExactly(1L, 1201L);
    }

    @Test
    void firstRevisionIncludesABeginningInThePreviousMinute() throws Exception {
        pass(7, 0, 0, 20, 300);

        assertThat(found).extracting(Spike::firstRevision).containsExactly(8L);
    }

    @Test
    void waitsUntilTheMinuteIsRecorded() throws Exception {
        record(300, 0);

        spikes.check(now().minusSeconds(1), () -> remainingKeys, found::add);
        assertThat(found).isEmpty();

        check();
        assertThat(found).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"6050, 0", "6150, 1"})
    void expectsTheRoutineDeletionsOfAnOutageWhenTheArchiverCatchesUp(long deletes, int reports)
            throws Exception {
        pass(50, 50, 50);
        minute += 120;

        record(deletes, deletes);
        check();

        assertThat(found).hasSize(reports).allMatch(Spike::late);
    }

    @Test
    void reportsLaterIfTheKeysCannotBeCounted() throws Exception {
        record(300, 0);
        DeletionSpikes.KeyCounter down =
                () -> {
                    throw new IOException("connection refused");
                };
        assertThatIOException().isThrownBy(() -> spikes.check(now(), down, found::add));

        pass(0, 0);

        assertThat(found).extracting(Spike::deletions).containsExactly(300L);
    }
}
