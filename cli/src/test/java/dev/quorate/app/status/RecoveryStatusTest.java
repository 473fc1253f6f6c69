package dev.quorate.app.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.cli.Shell;
import dev.quorate.manager.host.local.ProcessStart;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// What is told of how safe a cluster is.
class RecoveryStatusTest {
    @TempDir private Path directory;

    /// After a loss of keys each hourly snapshot is suspect, and a restore passes it over.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyWhatARestoreWouldTakeCountsTowardsTheObjective(boolean suspect) throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.found("dev");
        try (var cluster = shell.environment().app().clusters().open("dev")) {
            var spec = cluster.state().specFile();
            Files.writeString(spec, Files.readString(spec) + "  objectives: {rpo: 2h}\n");
            var good = cluster.record().createdAt().plus(Duration.ofHours(1));
            var newest = good.plus(Duration.ofHours(5));
            Files.writeString(
                    Files.createDirectories(cluster.state().directory().resolve("records"))
                            .resolve("last-backup.json"),
                    """
                    {"format": 1, "id": "newest", "revision": 41, "takenAt": "%s",
                     "storedBytes": 4096, "location": "file:///store", "suspect": %s,
                     "compactRevision": -1, "tookMillis": 0,
                     "store": "file:///store", "level": "structure", "elsewhere": [],
                     "before": {"format": 1, "id": "good", "revision": 30, "takenAt": "%s",
                                "storedBytes": 4096, "location": "file:///store",
                                "compactRevision": -1, "tookMillis": 0, "suspect": false,
                                "store": "file:///store", "level": "structure", "elsewhere": []}}
                    """
                            .formatted(newest, suspect, good));

            var protection = RecoveryStatus.of(cluster, newest.plus(Duration.ofMinutes(5)));

            assertThat(protection.objectiveMissed()).isEqualTo(suspect);
            assertThat(protection.restorable()).contains("revision " + (suspect ? 30 : 41));
            assertThat(protection.lines().getFirst())
                    .startsWith("Protect  last backup " + (suspect ? "5h" : "5m"));
        }
    }

    /// One that begins while the store is away does not know where to go on.
    @Test
    void anArchiverThatWaitsForTheStoreArchivesNothing() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.found("dev");
        try (var cluster = shell.environment().app().clusters().open("dev")) {
            var now = cluster.record().createdAt();
            var note =
                    new ArchiverHeartbeat(
                            1,
                            now,
                            ProcessHandle.current().pid(),
                            ProcessStart.namespace(),
                            "starting",
                            "",
                            0,
                            41,
                            0,
                            Optional.empty(),
                            0,
                            0,
                            false,
                            "the store does not answer");

            var protection =
                    new RecoveryStatus(
                            cluster.spec(),
                            now,
                            true,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.of(note),
                            List.of(),
                            Optional.empty(),
                            now);

            assertThat(protection.document().line()).contains("\"archiving\":false");
            assertThat(protection.lines())
                    .contains(
                            "Archive  revision 41, nothing is archived now: the store does not"
                                    + " answer");
        }
    }

    @Test
    void whatRetentionRemovedIsNoGap() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.found("dev");
        try (var cluster = shell.environment().app().clusters().open("dev")) {
            var now = cluster.record().createdAt();
            var holes =
                    List.of(
                            new RepositorySummary.Hole(5, 9, List.of(Gap.RETENTION)),
                            new RepositorySummary.Hole(20, 29, List.of("the store was away")),
                            new RepositorySummary.Hole(40, 49, List.of()));
            var survey =
                    new RepositorySummary(
                            1,
                            now,
                            Optional.empty(),
                            Optional.of(new RepositorySummary.Window(now, now, 1, 90, holes)),
                            List.of(),
                            0,
                            Optional.empty(),
                            false,
                            "file:///store");

            var protection =
                    new RecoveryStatus(
                            cluster.spec(),
                            now,
                            true,
                            Optional.empty(),
                            Optional.of(survey),
                            Optional.empty(),
                            List.of(),
                            Optional.empty(),
                            now);

            assertThat(protection.lines())
                    .filteredOn(line -> line.startsWith("Window"))
                    .singleElement()
                    .asString()
                    .endsWith(", 2 gaps");
        }
    }
}
