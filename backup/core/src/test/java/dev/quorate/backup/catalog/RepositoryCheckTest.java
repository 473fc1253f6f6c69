package dev.quorate.backup.catalog;

import static dev.quorate.backup.repository.GoldenBackup.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupCorruption;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.FaultyObjectStore;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.verify.BackupVerifier.Verdict;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests verification of a whole repository or a share of it.
class RepositoryCheckTest {
    @TempDir private Path root;
    private StoredCluster stored;
    private Manifest base;
    private List<LocalSegment> segments;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        base = stored.snapshot(NOON);
        segments = stored.segments(stored.start(base.revision()), 8);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private static void flip(Path file, int at) throws IOException {
        flip(file, at, 0);
    }

    private static void flip(Path file, int at, int bit) throws IOException {
        var bytes = Files.readAllBytes(file);
        bytes[at] ^= (byte) (1 << bit);
        Files.delete(file);
        Files.write(file, bytes);
    }

    @Test
    void intactRepositoryHasNoProblems() throws Exception {
        var findings = stored.verify();

        assertThat(findings.problems()).isEmpty();
        assertThat(findings.segments()).isEqualTo(8);
        assertThat(findings.verdicts())
                .extracting(Verdict::level)
                .containsExactly(VerificationLevel.STRUCTURE);
        assertThat(findings.good()).contains(base.id());
    }

    @Test
    void reportsRevisionsLostToFlippedBitInSegment() throws Exception {
        flip(stored.file(segments.get(4)), 150);

        var findings = stored.verify();

        assertThat(findings.problems())
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.object()).endsWith(segments.get(4).name().toString());
                    assertThat(problem.problem()).startsWith("is corrupt: ");
                    assertThat(problem.affected())
                            .singleElement()
                            .satisfies(lost -> {
                                assertThat(lost.first()).isEqualTo(segments.get(4).first());
                                assertThat(lost.last()).isEqualTo(segments.get(7).last());
                            });
                });
    }

    @Test
    void reportsRevisionsThatDependOnlyOnCorruptSnapshot() throws Exception {
        flip(stored.file(base, "data.zst"), 2000);

        var findings = stored.verify();

        assertThat(findings.problems())
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.object()).isEqualTo(base.id().toString());
                    assertThat(problem.problem())
                            .containsPattern("sha256 is .* decoding failed: .*, before byte \\d+");
                    assertThat(problem.affected().getLast().last())
                            .isEqualTo(segments.get(7).last());
                });
        assertThat(findings.good()).isEmpty();
        assertThat(stored.catalog().backups().getFirst().level())
                .isEqualTo(VerificationLevel.CORRUPT);
    }

    @Test
    void reportsUnreadableObjectAndChecksTheRest() throws Exception {
        var second = stored.snapshot(NOON.plusSeconds(60));
        var data = base.id().folder() + "/data.zst";
        var segment = segments.get(4).name().toString();

        for (var lost :
                List.of(
                        FaultyObjectStore.unreadable(stored.store, data, 4096),
                        FaultyObjectStore.unreadable(stored.store, data, 0),
                        FaultyObjectStore.unreadable(stored.store, segment, 150),
                        FaultyObjectStore.unreadable(stored.store, segment, 0))) {
            var findings = stored.verify(lost, HighWatermark.NONE, Optional.empty(), 100);

            assertThat(findings.problems()).as(lost.toString()).isEmpty();
            assertThat(findings.unread().text())
                    .startsWith("cannot read prod/")
                    .endsWith("Input/output error");
            assertThat(findings.verdicts().size() + findings.segments()).isEqualTo(9);
            assertThat(findings.good()).contains(second.id());
        }
    }

    @Test
    void reportsUnreadableLineageManifestAndContinues() throws Exception {
        var lineage = StoredCluster.LINEAGE;
        stored.backups.openLineage(
                new LineageManifest(
                        lineage,
                        new Incarnation("token"),
                        lineage.clusterId(),
                        Optional.empty(),
                        NOON),
                stored.key);
        var card = "lineages/%s.json".formatted(lineage);
        var lost = FaultyObjectStore.unreadable(stored.store, card, 0);
        var backups = BackupRepository.open(lost, GoldenBackup.CLUSTER);

        var lineages = backups.lineages(stored.key.verifyingKey());
        assertThat(lineages.current(lineage)).isEqualTo(lineage);
        assertThat(lineages.manifest(lineage)).isEmpty();
        assertThat(stored.verify(lost, HighWatermark.NONE, Optional.empty(), 100).unread().text())
                .contains(card);
    }

    @Test
    void rewritesUnreadableGapRecord() throws Exception {
        var before = Gap.ofLoss(StoredCluster.LINEAGE, 5, 9, "compacted", NOON);
        var now = Gap.ofLoss(StoredCluster.LINEAGE, 5, 9, "compacted", NOON.plusSeconds(60));
        stored.log.record(before, stored.key);
        var name = new RepositoryLayout(GoldenBackup.CLUSTER).gap(before).text();
        var lost = FaultyObjectStore.unreadable(stored.store, name, 0);

        ChangeLog.open(lost, GoldenBackup.CLUSTER, stored.key.verifyingKey())
                .record(now, stored.key);

        assertThat(stored.log.catalog().gaps()).containsExactly(now);
    }

    @Test
    void unreadableDrillRecordDoesNotHideOthers() throws Exception {
        var drills = DrillRecords.open(stored.store, GoldenBackup.CLUSTER);
        drills.record(drill(NOON), stored.key);
        drills.record(drill(NOON.plusSeconds(60)), stored.key);
        var lost =
                FaultyObjectStore.unreadable(stored.store, "drills/20260102T120100.000Z.json", 0);

        assertThat(
                        DrillRecords.open(lost, GoldenBackup.CLUSTER)
                                .newest(stored.key.verifyingKey(), 1))
                .containsExactly(drill(NOON));
    }

    private DrillRecord drill(Instant at) {
        var second = Duration.ofSeconds(1);
        return new DrillRecord(
                GoldenBackup.CLUSTER,
                base.lineage(),
                base.id(),
                base.revision(),
                "latest",
                "3.6.16",
                1,
                9,
                0,
                Optional.empty(),
                Optional.empty(),
                new DrillRecord.Timing(
                        new DrillRecord.Phases(second, second, second, second, second), second),
                100,
                "test",
                at);
    }

    @Test
    void downloadOfUnreadableDataFailsWithTheErrorOfTheStore() throws Exception {
        var lost =
                FaultyObjectStore.unreadable(stored.store, base.id().folder() + "/data.zst", 4096);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        BackupRepository.open(lost, GoldenBackup.CLUSTER)
                                .reader()
                                .fetch(base, root.resolve("file"), TransferListener.none()))
                .satisfies(refusal -> {
                    assertThat(refusal.code()).isEqualTo(ErrorCode.OBJECT_UNREADABLE);
                    assertThat(refusal.problem()).endsWith("at byte 4096: Input/output error");
                });
    }

    /// The signed footer or manifest gives the expected size.
    @Test
    void stopsDownloadAtExpectedSize() throws Exception {
        var entry = stored.log.catalog().segments().get(4);
        var scratch = ScratchDirectory.at(Files.createDirectories(root.resolve("scratch")));

        var segment =
                FaultyObjectStore.endless(
                        stored.store, entry.key().text(), entry.segment().objectBytes());
        assertThat(
                        ChangeLog.open(segment, GoldenBackup.CLUSTER, stored.key.verifyingKey())
                                .inspect(entry, scratch)
                                .map(Problem::text))
                .contains(new Problem("is corrupt: unexpected data after the end (1 B)").text());
        var data = FaultyObjectStore.endless(stored.store, "/data.zst", base.stored().bytes());
        for (var level : List.of(VerificationLevel.CHECKSUM, VerificationLevel.STRUCTURE)) {
            assertThat(
                            BackupRepository.open(data, GoldenBackup.CLUSTER)
                                    .reader()
                                    .inspect(base, level, scratch, TransferListener.none()))
                    .get()
                    .extracting(BackupCorruption::problem)
                    .asString()
                    .contains("larger than the ");
        }
    }

    /// An operator runs a full verification while the daemon prunes.
    @ParameterizedTest(name = "newer backup remains: {0}")
    @ValueSource(booleans = {true, false})
    void doesNotReportBackupPrunedDuringVerification(boolean newer) throws Exception {
        if (newer) {
            stored.snapshot(NOON.plusSeconds(60));
        }
        var pruned =
                new ForwardingStore(stored.store) {
                    @Override
                    public InputStream open(ObjectKey key, long offset) throws IOException {
                        if (key.text().endsWith(base.id().folder() + "/data.zst")) {
                            stored.backups.delete(base);
                        }
                        return super.open(key, offset);
                    }
                };

        var findings = stored.verify(pruned, HighWatermark.NONE, Optional.empty(), 100);

        assertThat(findings.ok()).isEqualTo(newer);
        assertThat(findings.verdicts()).hasSize(1);
    }

    @Test
    void revisionsCoveredByAnotherSnapshotAreNotAffected() throws Exception {
        var second = stored.snapshot(NOON.plusSeconds(60));
        flip(stored.file(base, "data.zst"), 2000);

        var findings = stored.verify();

        assertThat(findings.problems())
                .singleElement()
                .satisfies(problem -> assertThat(problem.affected()).isEmpty());
        assertThat(findings.good()).contains(second.id());
    }

    @Test
    void partialRunsEventuallyCheckEverything() throws Exception {
        stored.snapshot(NOON.plusSeconds(60));
        stored.snapshot(NOON.plusSeconds(120));
        var cursorFile = Optional.of(root.resolve("turn"));
        var looked = new HashSet<BackupId>();
        var counts = new ArrayList<Integer>();
        for (int time = 0; time < 5; time++) {
            var findings = stored.verify(HighWatermark.NONE, cursorFile, 25);
            assertThat(findings.ok()).isTrue();
            findings.verdicts().forEach(verdict -> looked.add(verdict.backup().id()));
            counts.add(findings.segments());
        }

        assertThat(looked).hasSize(3);
        assertThat(counts).allMatch(count -> count >= 2 && count <= 3);
        assertThat(Files.readString(cursorFile.get())).contains("/log/");
        // The next run must not start with the segment that was checked last.
        flip(stored.file(segments.get(0)), 150);
        var known = new HighWatermark(Optional.of(base.id()), Optional.empty());
        var found = false;
        for (int time = 0; time < 4; time++) {
            var now = !stored.verify(known, cursorFile, 25).ok();
            assertThat(now).as("known corruption is reported in every run").isIn(true, found);
            found = now;
        }
        assertThat(found).isTrue();
        flip(stored.file(segments.get(0)), 150);
        assertThat(stored.verify(known, cursorFile, 25).ok())
                .as("after the segment is repaired")
                .isTrue();
    }

    @ParameterizedTest(name = "single backup: {0}")
    @ValueSource(booleans = {true, false})
    void reportsRevisionsThatDependOnSnapshotWithMissingData(boolean alone) throws Exception {
        Files.delete(stored.file(base, "data.zst"));

        var findings = alone ? stored.verify(stored.find(base)) : stored.verify();

        assertThat(findings.problems())
                .singleElement()
                .satisfies(problem -> {
                    assertThat(problem.problem()).contains("object not found");
                    assertThat(problem.affected().getLast().last())
                            .isEqualTo(segments.get(7).last());
                });
        assertThat(findings.good()).isEmpty();
    }

    @Test
    void savesNoResultsAfterLosingLock() {
        var cursorFile = root.resolve("turn");
        var passes = new AtomicInteger();

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() ->
                        stored.verify(
                                stored.store,
                                HighWatermark.NONE,
                                Optional.of(cursorFile),
                                25,
                                () -> {
                                    if (passes.incrementAndGet() > 1) {
                                        throw LockManager.lockLost();
                                    }
                                }));

        assertThat(root.resolve("store/prod/verifications")).doesNotExist();
        assertThat(cursorFile).doesNotExist();
    }

    @Test
    void reportsNoGapBetweenSnapshotsTakenBeforeArchiving() throws Exception {
        try (var plain = new StoredCluster(Files.createDirectory(root.resolve("plain")))) {
            plain.snapshot(NOON);
            var directory = Files.createDirectory(root.resolve("compacted"));
            GoldenBackup.publish(
                    plain.store,
                    GoldenBackup.unpack("3.6.16-compacted", directory),
                    NOON.plusSeconds(60),
                    plain.key);

            assertThat(plain.verify().problems()).isEmpty();
        }
    }

    @Test
    void revisionsInSnapshotSurviveLossOfArchive() throws Exception {
        try (var plain = new StoredCluster(Files.createDirectory(root.resolve("plain")))) {
            var archived = new HighWatermark.Archived(StoredCluster.LINEAGE, base.revision());
            var highest = new HighWatermark(Optional.empty(), Optional.of(archived));

            for (boolean there : new boolean[] {false, true}) {
                if (there) {
                    plain.snapshot(NOON);
                }
                assertThat(plain.verify(highest, Optional.empty(), 100).problems())
                        .singleElement()
                        .satisfies(problem -> {
                            assertThat(problem.problem()).contains("the store was rolled back");
                            assertThat(problem.affected().isEmpty()).isEqualTo(there);
                        });
            }
        }
    }

    @Test
    void detectsEveryFlippedBitInStoredSnapshot() throws Exception {
        var data = stored.file(base, "data.zst");
        var size = Files.size(data);
        var scratch = ScratchDirectory.at(Files.createDirectories(root.resolve("scratch")));
        for (int flip = 0; flip < 400; flip++) {
            int at = (int) (size * flip / 400);
            int bit = flip % Byte.SIZE;
            flip(data, at, bit);
            var damage =
                    stored.backups
                            .reader()
                            .inspect(
                                    base,
                                    VerificationLevel.CHECKSUM,
                                    scratch,
                                    TransferListener.none());
            assertThat(damage).as("bit %d of byte %d", bit, at).isPresent();
            assertThat(damage.get().text()).contains("data.zst").contains("corrupt: sha256 is");
            flip(data, at, bit);
        }
        assertThat(stored.verify().ok()).isTrue();
    }

    @Test
    void unreadableBackupsDoNotUseUpTheShare() throws Exception {
        var later = stored.snapshot(NOON.plusSeconds(60));
        var lost = FaultyObjectStore.unreadable(stored.store, base.id().folder() + "/data.zst", 0);

        var findings = stored.verify(lost, HighWatermark.NONE, Optional.empty(), 10);

        assertThat(findings.verdicts())
                .extracting(verdict -> verdict.backup().id())
                .containsExactly(later.id());
    }
}
