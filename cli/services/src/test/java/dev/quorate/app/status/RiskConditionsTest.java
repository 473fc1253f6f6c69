package dev.quorate.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.TestState;
import dev.quorate.app.status.model.Condition;
import dev.quorate.manager.observe.ClusterView;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class RiskConditionsTest {
    private static final Instant NOON = Instant.parse("2026-01-20T12:00:00Z");

    /// @param days the age of the first backup with this compact revision
    @ParameterizedTest
    @CsvSource({
        "50000, -1, 0, 0, never been compacted",
        "50000, 100, 8, 0, not been compacted since 2026-01-12",
        "50000, 100, 6, 0, ''",
        "50000, 49000, 8, 0, ''",
        "9000, -1, 8, 0, ''",
        "50000, -1, 0, 12h, ''"
    })
    void warnsAboutALongHistoryThatIsNotCompacted(
            long revision,
            long compacted,
            int days,
            String retention,
            String warning,
            @TempDir Path directory)
            throws Exception {
        var state = new TestState(directory.resolve("home"));
        state.register("dev");
        try (var cluster = state.services().clusters().registry().openManaged("dev")) {
            Files.writeString(
                    Files.createDirectories(cluster.state().directory().resolve("records"))
                            .resolve("last-backup.json"),
"""
{"format": 1, "id": "last", "revision": %d, "compactRevision": %d,
 "compactedBy": "%s", "takenAt": "%s", "tookMillis": 0, "options": [], "storedBytes": 1,
 "location": "file:///store", "store": "file:///store",
 "level": "structure", "suspect": false, "elsewhere": []}
"""
                            .formatted(
                                    revision, compacted, NOON.minus(Duration.ofDays(days)), NOON));
            var spec = cluster.spec().withFlags(Map.of("auto-compaction-retention", retention));
            var view =
                    new ClusterView(
                            NOON,
                            Optional.empty(),
                            List.of(),
                            List.of(),
                            List.of(),
                            Optional.empty());

            assertThat(TestState.conditions(cluster, spec, view, Condition.Type.CAPACITY))
                    .hasSize(warning.isEmpty() ? 0 : 1)
                    .allSatisfy(condition -> {
                        assertThat(condition.reason()).isEqualTo(Condition.Reason.NOT_COMPACTED);
                        assertThat(condition.message()).contains(warning);
                    });
        }
    }
}
