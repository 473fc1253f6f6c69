package dev.quorate.backup.history;

import static dev.quorate.backup.history.PeriodReport.DayStatus.BACKED_UP;
import static dev.quorate.backup.history.PeriodReport.DayStatus.DOUBTFUL;
import static dev.quorate.backup.history.PeriodReport.DayStatus.IN_PROGRESS;
import static dev.quorate.backup.history.PeriodReport.DayStatus.NO_BACKUP;
import static dev.quorate.backup.history.PeriodReport.DayStatus.UNKNOWN;
import static dev.quorate.backup.repository.GoldenBackup.CLUSTER;
import static dev.quorate.backup.repository.GoldenBackup.LINEAGE;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.PruneSummary;
import dev.quorate.backup.catalog.RecordIndex;
import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.copy.RepositoryCopy;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.SignedJson;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.EncryptionGate;
import dev.quorate.backup.repository.EndorsementScan;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.backup.verify.RepositoryCheck;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/// All days are in March 2026, and each backup is taken at noon.
class PeriodReaderTest {
    /// The backup before the newest stays too, as the base of the window.
    private static final RetentionPolicy KEEP_TWO =
            new RetentionPolicy(1, Duration.ofHours(1), 0, 0, 0);

    @TempDir private Path root;
    private StoredCluster stored;

    @BeforeEach
    void createRepository() throws Exception {
        stored = new StoredCluster(root);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private static Instant noon(int day) {
        return Instant.parse("2026-03-%02dT12:00:00Z".formatted(day));
    }

    private void backUpOn(int... days) throws Exception {
        for (int day : days) {
            stored.snapshot(noon(day));
        }
    }

    private Pruner.Result pruneOn(int day) throws Exception {
        var clock = InstantSource.fixed(noon(day).plus(Duration.ofHours(2)));
        var pruner = new Pruner(stored.backups, stored.log, stored.key, KEEP_TWO, clock);
        return pruner.execute(pruner.plan(), () -> {});
    }

    private PeriodReport report(int first, int last) throws Exception {
        return report(stored.store, stored.key.verifyingKey(), first, last);
    }

    private static PeriodReport report(BackupStore store, VerifyingKey key, int first, int last)
            throws Exception {
        var repository = BackupRepository.open(store, CLUSTER).trusting(key);
        var period =
                new PeriodReader.Period(
                        LocalDate.of(2026, 3, first), LocalDate.of(2026, 3, last), noon(20));
        StoredHistory history = StoredHistory.read(repository, repository.log(key), key);
        return new PeriodReader(store, CLUSTER, key, period)
                .read(history, RepositoryCheck.unrecordedLosses(history), "store");
    }

    private static List<PeriodReport.DayStatus> days(PeriodReport report) {
        return report.days().stream().map(PeriodReport.Day::status).toList();
    }

    private List<Path> summaries() throws Exception {
        try (var files = Files.list(root.resolve("store/prod/prunes"))) {
            return files.sorted().toList();
        }
    }

    @Test
    void daysOutsideTheRecordsAreUnknown() throws Exception {
        backUpOn(16, 18);

        assertThat(days(report(15, 20)))
                .containsExactly(UNKNOWN, BACKED_UP, NO_BACKUP, BACKED_UP, UNKNOWN, IN_PROGRESS);
        assertThat(report(16, 16).hasFindings()).isFalse();
        assertThat(report(15, 16).hasFindings()).isTrue();
        assertThat(report(16, 17).hasFindings()).isTrue();
        assertThat(report(20, 20).hasFindings()).isTrue();
    }

    @Test
    void prunesChangeNeitherDaysNorCounts() throws Exception {
        backUpOn(1, 3, 4, 5);
        pruneOn(5);
        backUpOn(7, 8);
        PeriodReport before = report(1, 8);

        pruneOn(8);

        PeriodReport after = report(1, 8);
        assertThat(stored.catalog().backups()).hasSize(2);
        assertThat(after.days()).isEqualTo(before.days());
        assertThat(days(after))
                .containsExactly(
                        BACKED_UP, NO_BACKUP, BACKED_UP, BACKED_UP, BACKED_UP, NO_BACKUP, BACKED_UP,
                        BACKED_UP);
        assertThat(after.backups()).isEqualTo(new PeriodReport.Counts(6, 0, 6, 0, 0, 0));
        assertThat(after.prunes()).extracting(PeriodReport.Prune::backups).containsExactly(2, 2);
        assertThat(days(report(2, 3))).containsExactly(NO_BACKUP, BACKED_UP);
        assertThat(stored.verify().problems()).isEmpty();
    }

    /// An earlier release also prunes without a summary.
    @Test
    void pruneContinuesWithoutItsSummaryAndLeavesItsDaysUnknown() throws Exception {
        backUpOn(1, 2, 3, 4, 6);
        Path obstacle = Files.createFile(root.resolve("store/prod/prunes"));

        assertThat(pruneOn(6).backups()).hasSize(3);

        Files.delete(obstacle);
        backUpOn(7, 8);
        pruneOn(8);
        assertThat(days(report(1, 6)))
                .containsExactly(UNKNOWN, UNKNOWN, UNKNOWN, BACKED_UP, NO_BACKUP, BACKED_UP);
    }

    @Test
    void daysBeforeTheFirstUploadToACopyStayUnknownAfterItsPrunes() throws Exception {
        var lineage =
                new LineageManifest(
                        LINEAGE,
                        new Incarnation("a"),
                        LINEAGE.clusterId(),
                        Optional.empty(),
                        noon(1));
        stored.backups.openLineage(lineage, stored.key);
        Path record =
                root.resolve("store")
                        .resolve(new RepositoryLayout(CLUSTER).lineage(LINEAGE).text());
        Files.setLastModifiedTime(record, FileTime.from(noon(5)));
        backUpOn(1, 3, 5);
        pruneOn(5);
        backUpOn(7, 8);
        pruneOn(8);

        assertThat(days(report(1, 7)))
                .containsExactly(
                        BACKED_UP, UNKNOWN, BACKED_UP, UNKNOWN, BACKED_UP, NO_BACKUP, BACKED_UP);
    }

    @Test
    void damagedRecordOfDeletedBackupsLeavesDaysUnknown() throws Exception {
        backUpOn(1, 3);
        Path record =
                root.resolve("store").resolve(new RepositoryLayout(CLUSTER).pruned(LINEAGE).text());
        Files.createDirectories(record.getParent());
        Files.writeString(record, "damaged");

        assertThat(days(report(1, 3))).containsExactly(BACKED_UP, UNKNOWN, BACKED_UP);
    }

    @Test
    void listsTheRevisionsThatADeletedSnapshotHasTakenWithIt() throws Exception {
        stored.segments(stored.start(40), 4);
        GoldenBackup.publish(
                stored.store, GoldenBackup.unpack("3.6.16-compacted", root), noon(19), stored.key);

        assertThat(report(19, 20).gaps())
                .extracting(PeriodReport.Loss::reason)
                .containsExactly("the base snapshot is missing");
    }

    @Test
    void summaryOfAnotherKeyIsNoEvidence() throws Exception {
        backUpOn(1, 3, 4, 5);
        pruneOn(5);
        Path file = summaries().getFirst();
        PruneSummary summary = SignedJson.read(Files.readAllBytes(file)).as(PruneSummary.class);
        StoredCluster.replace(file, SignedJson.write(summary, SigningKey.create()));

        PeriodReport report = report(1, 4);

        assertThat(days(report)).containsExactly(UNKNOWN, UNKNOWN, UNKNOWN, BACKED_UP);
        assertThat(report.prunes()).isEmpty();
        assertThat(report.ignoredObjects()).isEqualTo(1);
    }

    @Test
    void backupOfAnotherKeyIsNoEvidence() throws Exception {
        backUpOn(1, 3);
        stored.snapshot(noon(2), SigningKey.create());

        assertThat(days(report(1, 3))).containsExactly(BACKED_UP, UNKNOWN, BACKED_UP);
    }

    @Test
    void dayWithOnlyACorruptBackupStaysDoubtfulAfterItsPrune() throws Exception {
        Manifest damaged = stored.snapshot(noon(1));
        backUpOn(2, 3);
        Files.delete(stored.file(damaged, "data.zst"));

        assertThat(pruneOn(3).backups()).contains(damaged);

        assertThat(days(report(1, 3))).containsExactly(DOUBTFUL, BACKED_UP, BACKED_UP);
    }

    @Test
    void copyHasTheEvidenceOfPrunedBackups() throws Exception {
        backUpOn(1, 3, 4, 5);
        pruneOn(5);
        var address = new StoreAddress.Directory(root.resolve("copy"));
        VerifyingKey key = stored.key.verifyingKey();

        try (BackupStore copy = Stores.openOrCreate(address, StoreSettings.DEFAULT)) {
            var context =
                    new RepositoryCopy.Context(
                            Optional.empty(),
                            false,
                            HighWatermark.NONE,
                            new HashMap<>(),
                            ScratchDirectory.at(root.resolve("scratch")),
                            () -> {},
                            EncryptionGate.withoutSpec(address, copy, CLUSTER, key),
                            TransferListener.none(),
                            InstantSource.system());
            new RepositoryCopy(stored.store, copy, CLUSTER, key).run(context);

            assertThat(report(copy, key, 1, 4)).isEqualTo(report(1, 4));
        }
    }

    @Test
    void newKeyEndorsesTheSummaries() throws Exception {
        backUpOn(1, 3, 4, 5);
        pruneOn(5);
        VerifyingKey old = stored.key.verifyingKey();
        var scan = new EndorsementScan(CLUSTER, old, Optional.empty());
        scan.add(stored.store, RecordIndex.none(stored.store, new RepositoryLayout(CLUSTER)));

        SigningKey next = SigningKey.create().replacing(List.of(old), scan.endorsed());

        assertThat(days(report(stored.store, next.verifyingKey(), 1, 4)))
                .containsExactly(BACKED_UP, NO_BACKUP, BACKED_UP, BACKED_UP);
    }

    @Test
    void listsGapThatWasDetectedAfterThePeriodUnlessALaterBackupPrecedesIt() throws Exception {
        backUpOn(1, 3);
        stored.log.record(Gap.ofLoss(LINEAGE, 200, 210, "compacted", noon(6)), stored.key);
        stored.log.record(Gap.ofRetention(LINEAGE, 10, noon(4)), stored.key);

        assertThat(report(1, 2).gaps()).isEmpty();
        assertThat(report(3, 4).gaps())
                .extracting(PeriodReport.Loss::reason)
                .containsExactly("compacted");
        assertThat(report(7, 8).gaps()).isEmpty();
    }

    @Test
    void listsTheDrillsOfThePeriodWithTheRecoveryTimesOfThoseThatPassed() throws Exception {
        backUpOn(2, 3);
        drill(1, "");
        drill(2, "");
        drill(3, "etcd exited");
        drill(4, "");

        assertThat(report(2, 3).drills())
                .containsExactly(
                        new PeriodReport.Drill(
                                noon(2), 142, true, Optional.of(Duration.ofSeconds(5))),
                        new PeriodReport.Drill(noon(3), 142, false, Optional.empty()));
        assertThat(report(2, 2).hasFindings()).isFalse();
        assertThat(report(2, 3).hasFindings()).isTrue();
    }

    private void drill(int day, String problem) throws Exception {
        var second = Duration.ofSeconds(1);
        var phases = new DrillRecord.Phases(second, second, second, second, second);
        var drill =
                new DrillRecord(
                        CLUSTER,
                        LINEAGE,
                        new BackupId(noon(1), 142),
                        142,
                        "latest",
                        "3.6.16",
                        1,
                        9,
                        0,
                        problem.isEmpty() ? Optional.empty() : Optional.of(new Problem(problem)),
                        Optional.empty(),
                        new DrillRecord.Timing(phases, second),
                        100,
                        "test",
                        noon(day));
        DrillRecords.open(stored.store, CLUSTER).record(drill, stored.key);
    }
}
