package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.Remedy;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Interruption;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Snapshot;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/// Tests the cached listing of a repository and the daily results that are derived from it.
class BackupResultsTest {
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final SigningKey OURS = SigningKey.create();

    private static Instant day(int day) {
        return Instant.parse("2026-03-01T12:00:00Z").plus(Duration.ofDays(day));
    }

    private static Backup backup(int day, long compacted, long revision, SigningKey signer) {
        var digest = new ContentDigest("0".repeat(64), 100);
        var manifest =
                new Manifest(
                        "dev",
                        "uid",
                        LINEAGE,
                        LINEAGE.clusterId(),
                        "3.6.18",
                        "3.6.0",
                        new Manifest.Source("dev-1", new MemberId(1), revision),
                        revision,
                        compacted,
                        1,
                        42,
                        digest,
                        digest,
                        Optional.empty(),
                        new Manifest.Auth(false, 1),
                        "test",
                        day(day),
                        day(day),
                        List.of(),
                        new Manifest.Keyspace(
                                PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty());
        return new Backup(manifest, signer.verifyingKey(), Optional.empty(), false);
    }

    private static RepositorySummary listing(List<Gap> gaps, Backup... backups) {
        var catalog =
                new Catalog(
                                "dev",
                                Optional.empty(),
                                List.of(backups),
                                List.of(),
                                List.of(),
                                UnreadObjects.NONE,
                                List.of())
                        .markedFor(OURS.verifyingKey());
        var log =
                new LogCatalog(
                        "dev", List.of(), gaps, List.of(), List.of(), false, UnreadObjects.NONE);
        return RepositorySummary.of(
                RecoveryWindow.of(catalog, log),
                catalog,
                log,
                Optional.empty(),
                day(9),
                "file:///store",
                Lineages.NONE);
    }

    @Test
    void placesGapBetweenRestorableRangesAndOmitsUntrustedBackups() {
        var listing =
                listing(
                        List.of(Gap.ofLoss(LINEAGE, 21, 49, "compacted", day(3))),
                        backup(0, -1, 10, OURS),
                        backup(1, 5, 20, OURS),
                        backup(2, -1, 30, SigningKey.create()),
                        backup(3, 50, 60, OURS));

        assertThat(listing.snapshots())
                .extracting(Snapshot::revision)
                .containsExactly(10L, 20L, 60L);
        RecoveryWindow window = listing.window();
        assertThat(window.ranges())
                .extracting(Range::revisions, Range::start, Range::end)
                .containsExactly(
                        tuple(new RevisionRange(LINEAGE, 1, 20), day(0), day(1)),
                        tuple(new RevisionRange(LINEAGE, 50, 60), day(3), day(3)));
        assertThat(window.gaps())
                .containsExactly(new MissingRange(LINEAGE, 21, 49, List.of("compacted")));
        assertThat(window.periodOf(window.gaps().getFirst()))
                .isEqualTo(new Interruption(day(1), day(3)));
    }

    @Test
    void keepsDailyResultsAfterPruningAndLogRotation(@TempDir Path root) throws IOException {
        var state = ManagerState.open(root).clusterDirectory("dev");
        var runs = state.log("runs.jsonl", JobRun.class);
        runs.append(run("snapshot", 0, JobRun.SUCCEEDED));
        runs.append(run("snapshot", 0, JobRun.FAILED));
        runs.append(run("drill", 1, JobRun.FAILED));
        listing(List.of(), backup(0, -1, 10, OURS), backup(2, -1, 20, OURS)).write(state);
        BackupResults.update(state, day(2));

        runs.store().delete(runs.key());
        listing(List.of()).write(state);
        BackupResults.update(state, day(2));

        assertThat(BackupResults.read(state).daysUntil(day(2)))
                .hasSize(30)
                .endsWith(
                        new BackupDay(LocalDate.of(2026, 3, 1), 1, 0, 1),
                        new BackupDay(LocalDate.of(2026, 3, 2), 0, 0, 0),
                        new BackupDay(LocalDate.of(2026, 3, 3), 1, 0, 0));

        BackupResults.update(state, day(40));
        assertThat(BackupResults.read(state).days()).isEmpty();
    }

    @Test
    void retriesFailedScanInTheNextMinute(@TempDir Path root) throws Exception {
        var state = ManagerState.open(root).clusterDirectory("dev");
        new RecordFile<>(state.directory().resolve("records/last-drill.json"), LatestDrill.class)
                .createDirectory()
                .write(
                        new LatestDrill(
                                1, day(0), Optional.empty(), 1, Map.of(), Optional.empty(), 1));
        var now = new AtomicReference<>(day(1));
        var scans = new AtomicInteger();
        var recorder =
                new BackupResultRecorder(
                        state,
                        () -> {
                            scans.incrementAndGet();
                            throw new IOException("connection refused");
                        },
                        now::get);
        recorder.record();
        recorder.record();
        assertThat(scans).hasValue(1);
        now.set(day(1).plusSeconds(60));
        recorder.record();
        assertThat(scans).hasValue(2);
    }

    private static JobRun run(String kind, int day, String result) {
        return new JobRun(
                JobRun.FORMAT,
                kind,
                day(day),
                "scheduled",
                day(day),
                day(day),
                result,
                "",
                Remedy.NONE,
                "test");
    }
}
