package dev.quorate.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.NeededKey;
import dev.quorate.Problem;
import dev.quorate.app.ResultJson;
import dev.quorate.app.status.FactReader;
import dev.quorate.app.status.model.BackupDoubts;
import dev.quorate.app.status.model.BackupStatements;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.app.status.model.ClusterStatus;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.cli.Shell;
import dev.quorate.manager.host.local.ProcessStart;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.codec.SpecReader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Tests how `cluster status` reports backups, archiving and the recovery window.
class BackupStatusTest {

    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    @TempDir private Path directory;

    /// After a mass deletion every hourly snapshot is suspect, and a restore skips it.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void suspectSnapshotsDoNotCountTowardTheRpo(boolean suspect) throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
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
                     "compactRevision": -1, "tookMillis": 0, "options": [],
                     "store": "file:///store", "level": "structure", "elsewhere": [],
                     "before": {"format": 1, "id": "good", "revision": 30, "takenAt": "%s",
                                "storedBytes": 4096, "location": "file:///store",
                                "compactRevision": -1, "tookMillis": 0, "options": [], "suspect": false,
                                "store": "file:///store", "level": "structure", "elsewhere": []}}
                    """
                            .formatted(newest, suspect, good));

            var recovery =
                    FactReader.backups(
                            cluster.state(),
                            cluster.spec(),
                            false,
                            InstantSource.fixed(newest.plus(Duration.ofMinutes(5))));

            assertThat(recovery.objectiveMissed()).isEqualTo(suspect);
            assertThat(recovery.restorable()).contains("revision " + (suspect ? 30 : 41));
            assertThat(recovery.rpo()).isEqualTo(Duration.ofMinutes(suspect ? 305 : 5));
            var target =
                    new ClusterStatus.BackupTarget(
                            "s3://etcd-backups", true, "unknown", NeededKey.KIT);
            assertThat(statements(recovery).snapshots(target).text())
                    .startsWith(
                            "s3://etcd-backups/dev, encrypted; last " + (suspect ? "5h" : "5m"));
            assertThat(
                            List.of(
                                    statements(recovery).snapshots(target).text(),
                                    statements(recovery).window().detail(),
                                    recovery.restorable()))
                    .allMatch(text -> text.endsWith("the newest backup is suspect") == suspect);
        }
    }

    @Test
    void rpoOfAnExternalClusterCountsFromABackupBeforeItsRegistration() {
        var now = Instant.parse("2026-03-01T12:00:00Z");
        var taken = now.minus(Duration.ofHours(5));
        var access =
                new AdoptedAccess(
                        List.of(URI.create("http://127.0.0.1:2379")),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        AdoptedAccess.InstallationKind.OTHER,
                        List.of());
        var recovery =
                new BackupStatus(
                        new AdoptedSpec(
                                "prod",
                                access,
                                SpecReader.defaults().policies(),
                                ClusterSpec.ReplacementSettings.OFF),
                        now,
                        true,
                        Optional.of(new RepositorySummary.Newest("id", 7, taken, "hashkv", taken)),
                        Optional.empty(),
                        Optional.empty(),
                        false,
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        BackupDoubts.NONE,
                        now);

        assertThat(recovery.rpo()).hasHours(5);
    }

    /// An archiver that starts during a store outage does not know where to resume.
    @Test
    void archiverThatWaitsForTheStoreIsFailing() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var now = cluster.record().createdAt();
            var heartbeat =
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

            var recovery =
                    new BackupStatus(
                            cluster.spec(),
                            now,
                            true,
                            Optional.empty(),
                            Optional.empty(),
                            Optional.of(heartbeat),
                            false,
                            List.of(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            BackupDoubts.NONE,
                            now);

            assertThat(ResultJson.mapper().writeValueAsString(recovery))
                    .contains("\"archiving\":false");
            assertThat(statements(recovery).archiving().text()).isEqualTo("FAILING (revision 41)");
            assertThat(recovery.archiveProblem().map(Problem::text))
                    .contains(new Problem("the store does not answer").text());
        }
    }

    /// The archiver publishes a mark after the command has started, and the command is then paused.
    @Test
    void archiveMarkThatIsNewerThanTheCommandCounts() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var start = cluster.record().createdAt().plus(Duration.ofHours(1));
            var mark = start.plusSeconds(1);
            ArchiverHeartbeat.write(
                    cluster.state(), archiver(Optional.empty(), Optional.of(mark)), "", mark);
            var times = List.of(start, start.plusSeconds(60)).iterator();
            assertThat(
                            FactReader.backups(cluster.state(), cluster.spec(), false, times::next)
                                    .rpo())
                    .isZero();
            // A mark that is still in the future comes from a clock that ran ahead.
            assertThat(
                            FactReader.backups(
                                            cluster.state(),
                                            cluster.spec(),
                                            false,
                                            InstantSource.fixed(start))
                                    .rpo())
                    .isEqualTo(Duration.ofHours(1));
        }
    }

    @Test
    void timeFromAClockThatWasAheadDoesNotHideAStoppedArchive() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var start = cluster.record().createdAt();
            var stoppedAt = start.plus(Duration.ofMinutes(10));
            var now = start.plus(Duration.ofMinutes(30));
            var newest = Optional.of(new RepositorySummary.Newest("id", 7, start, "hashkv", start));
            var ahead = start.plus(Duration.ofHours(2));
            var window =
                    new RecoveryWindow(
                            List.of(
                                    new RecoveryWindow.Range(
                                            new RevisionRange(LINEAGE, 7, 9),
                                            List.of(7L),
                                            start,
                                            ahead,
                                            ahead,
                                            true,
                                            true)),
                            List.of(),
                            Optional.empty());
            var summary =
                    new RepositorySummary(
                            1,
                            now,
                            newest,
                            window,
                            List.of(),
                            List.of(),
                            0,
                            Optional.empty(),
                            false,
                            "file:///store",
                            Optional.empty());
            ArchiverHeartbeat.write(
                    cluster.state(), archiver(Optional.empty(), Optional.of(stoppedAt)), "", now);

            var recovery =
                    new BackupStatus(
                            cluster.spec(),
                            start,
                            true,
                            newest,
                            Optional.of(summary),
                            ArchiverHeartbeat.read(cluster.state()),
                            false,
                            List.of(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            BackupDoubts.NONE,
                            now);

            assertThat(statements(recovery).window().text()).contains("to 20m ago");
            assertThat(statements(recovery).rpo().text()).contains("RPO 20m");
        }
    }

    @Test
    void revisionsRemovedByRetentionAreNotGaps() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var now = cluster.record().createdAt();
            var gaps =
                    List.of(
                            new MissingRange(
                                    new RevisionRange(LINEAGE, 5, 9), List.of("retention"), true),
                            new MissingRange(LINEAGE, 20, 29, List.of("store outage")),
                            new MissingRange(LINEAGE, 40, 49, List.of()));
            var summary =
                    new RepositorySummary(
                            1,
                            now,
                            Optional.empty(),
                            new RecoveryWindow(
                                    List.of(
                                            new RecoveryWindow.Range(
                                                    new RevisionRange(LINEAGE, 1, 90),
                                                    List.of(1L),
                                                    now,
                                                    now,
                                                    now,
                                                    true,
                                                    true)),
                                    gaps,
                                    Optional.empty()),
                            List.of(),
                            List.of(),
                            0,
                            Optional.empty(),
                            false,
                            "file:///store",
                            Optional.empty());

            var recovery =
                    new BackupStatus(
                            cluster.spec(),
                            now,
                            true,
                            Optional.empty(),
                            Optional.of(summary),
                            Optional.empty(),
                            false,
                            List.of(),
                            Optional.empty(),
                            Optional.empty(),
                            Optional.empty(),
                            BackupDoubts.NONE,
                            now);

            assertThat(statements(recovery).window().text()).contains(", 2 gaps in the archive");
        }
    }

    @Test
    void rpoDoesNotJumpWhenTheArchiverRestartsAfterAnIdlePeriod() throws Exception {
        var shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        try (var cluster = shell.environment().services().clusters().registry().open("dev")) {
            var stopped = cluster.record().createdAt().plus(Duration.ofHours(5));
            var now = InstantSource.fixed(stopped.plusSeconds(4));
            var lineage = Optional.of(new LineageId("00000000000000c1-aa"));
            ArchiverHeartbeat.write(
                    cluster.state(), archiver(lineage, Optional.of(stopped)), "", stopped);

            // A new archiver first knows no lineage, and then has writes to catch up with.
            for (var known : List.of(Optional.<LineageId>empty(), lineage, lineage)) {
                ArchiverHeartbeat.write(
                        cluster.state(), archiver(known, Optional.empty()), "", now.instant());
                assertThat(FactReader.backups(cluster.state(), cluster.spec(), false, now).rpo())
                        .hasSeconds(4);
                assertThat(
                                FactReader.backups(cluster.state(), cluster.spec(), false, now)
                                        .restorable())
                        .contains("revision 9 (");
            }

            var other = Optional.of(new LineageId("00000000000000c1-bb"));
            ArchiverHeartbeat.write(
                    cluster.state(), archiver(other, Optional.empty()), "", now.instant());
            assertThat(FactReader.backups(cluster.state(), cluster.spec(), false, now).rpo())
                    .isGreaterThan(Duration.ofHours(5));
        }
    }

    private static ArchiverStatus archiver(
            Optional<LineageId> lineage, Optional<Instant> currentAsOf) {
        return new ArchiverStatus(
                ArchiverStatus.State.STREAMING,
                lineage,
                9,
                lineage.isPresent() ? 9 : 0,
                9,
                currentAsOf,
                0,
                0,
                0,
                1,
                List.of(),
                Optional.empty(),
                0,
                ArchiverStatus.Uploads.NONE,
                false,
                Optional.empty());
    }

    private static BackupStatements statements(BackupStatus backups) {
        return new BackupStatements(backups, List.of());
    }
}
