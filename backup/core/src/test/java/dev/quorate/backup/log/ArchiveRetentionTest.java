package dev.quorate.backup.log;

import static dev.quorate.backup.log.segment.Segments.NOON;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.CrashingStore;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.manager.state.LockManager;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests retention in a store that has an archive. Revision r is timestamped r seconds after noon,
/// and all snapshots have the same revision.
class ArchiveRetentionTest {
    @TempDir private Path root;
    private StoredCluster stored;
    private Manifest base;
    private List<LocalSegment> before;
    private List<LocalSegment> after;

    @BeforeEach
    void store() throws Exception {
        stored = new StoredCluster(root);
        base = stored.snapshot(NOON.plusSeconds(1000));
        // Five segments up to the snapshot's revision, and four after it.
        before = stored.segments(stored.start(base.revision() - 50), 5);
        after = stored.segments(before.getLast().end(), 4);
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private Pruner retention(Duration window, Instant now) {
        return retention(stored.backups, stored.log, window, now);
    }

    private Pruner retention(
            BackupRepository backups, ChangeLog log, Duration window, Instant now) {
        return new Pruner(
                backups,
                log,
                stored.key,
                new RetentionPolicy(1, window, 48, 3, 2),
                InstantSource.fixed(now));
    }

    @Test
    void deletesSegmentsBeforeWindowAndRecordsGap() throws Exception {
        var newest = stored.snapshot(NOON.plusSeconds(5000));
        var retention = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000));
        var window = stored.window();

        var plan = retention.plan();
        var done = retention.execute(plan, () -> {});

        assertThat(plan.log().lineages().getFirst().reason()).contains(base.id().toString());
        assertThat(done.segments()).isEqualTo(5);
        assertThat(stored.log.catalog().segments())
                .extracting(LogCatalog.Entry::name)
                .containsExactlyElementsOf(after.stream().map(LocalSegment::name).toList());
        assertThat(stored.window().ranges().getLast().last())
                .isEqualTo(window.ranges().getLast().last());
        assertThat(stored.verify().problems()).isEmpty();
        assertThat(stored.find(newest).level()).isEqualTo(VerificationLevel.STRUCTURE);
        assertThat(retention.plan().nothingToDo()).isTrue();
    }

    @Test
    void mayDeleteWholeArchiveOfIdleCluster() throws Exception {
        try (var idle = new StoredCluster(Files.createDirectory(root.resolve("idle")))) {
            var first = idle.snapshot(NOON.plusSeconds(1000));
            long last = idle.segments(idle.start(first.revision() - 50), 5).getLast().last();
            idle.snapshot(NOON.plusSeconds(5000));
            var retention =
                    new Pruner(
                            idle.backups,
                            idle.log,
                            idle.key,
                            new RetentionPolicy(1, Duration.ofSeconds(1000), 48, 3, 2),
                            InstantSource.fixed(NOON.plusSeconds(6000)));

            assertThat(retention.execute(retention.plan(), () -> {}).segments()).isEqualTo(5);

            // The local watermark must not make this look like a rolled-back store.
            var highest =
                    new HighWatermark(
                            Optional.empty(),
                            Optional.of(new HighWatermark.Archived(StoredCluster.LINEAGE, last)));
            assertThat(idle.verify(highest, Optional.empty(), 100).problems()).isEmpty();
        }
    }

    @Test
    void keepsEverythingWithinWindow() throws Exception {
        stored.snapshot(NOON.plusSeconds(5000));

        var plan = retention(Duration.ofDays(1), NOON.plusSeconds(6000)).plan();

        assertThat(plan.nothingToDo()).isTrue();
        assertThat(plan.log().lineages().getFirst().kept()).isEqualTo(9);
    }

    /// The operator may confirm the plan hours later.
    @Test
    void deletesOnlyWhatPlanShowed() throws Exception {
        stored.snapshot(NOON.plusSeconds(5000));
        var shown = retention(Duration.ofDays(1), NOON.plusSeconds(6000)).plan();
        var later = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000));

        assertThatThrownBy(() -> later.executeConfirmed(shown, () -> {}))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.CONFLICT));
        assertThat(stored.log.catalog().segments()).hasSize(9);
        assertThat(later.executeConfirmed(later.plan(), () -> {}).segments()).isEqualTo(5);
    }

    /// Revisions compacted between two snapshots exist only in the first.
    @Test
    void reportsRevisionsLostByShorteningWindow() throws Exception {
        try (var compacted = new StoredCluster(Files.createDirectory(root.resolve("compacted")))) {
            compacted.snapshot(NOON);
            GoldenBackup.publish(
                    compacted.store,
                    GoldenBackup.unpack("3.6.16-compacted", root),
                    NOON.plusSeconds(3600),
                    compacted.key);
            var now = NOON.plusSeconds(7200);
            var shorter = new RetentionPolicy(1, Duration.ZERO);
            var plan =
                    new Pruner(
                                    compacted.backups,
                                    compacted.log,
                                    compacted.key,
                                    shorter,
                                    InstantSource.fixed(now))
                            .plan();

            assertThat(plan.backups().removed()).hasSize(1);
            assertThat(plan.lostWithinWindow(shorter, now)).isEmpty();
            assertThat(plan.lostWithinWindow(new RetentionPolicy(1, Duration.ofDays(14)), now))
                    .singleElement()
                    .satisfies(lost -> {
                        assertThat(lost.first()).isEqualTo(1);
                        assertThat(lost.last()).isEqualTo(91);
                    });
        }
    }

    @Test
    void clockThatRunsAheadExpiresNothing() throws Exception {
        stored.snapshot(NOON.plusSeconds(1100));

        var plan = retention(Duration.ofHours(1), NOON.plus(Duration.ofDays(400))).plan();

        assertThat(plan.nothingToDo()).isTrue();
    }

    @Test
    void nextRunCompletesInterruptedRun() throws Exception {
        stored.snapshot(NOON.plusSeconds(5000));
        var last = stored.window().ranges().getLast().last();
        var now = NOON.plusSeconds(6000);
        int calls = 0;
        for (boolean finished = false; !finished; calls += 3) {
            assertThat(calls).isLessThan(400);
            var crashing = new CrashingStore(stored.store, calls);
            var backups = BackupRepository.open(crashing, GoldenBackup.CLUSTER);
            var log = ChangeLog.open(crashing, GoldenBackup.CLUSTER, stored.key.verifyingKey());
            try {
                var later = now.plusSeconds(calls);
                var retention = retention(backups, log, Duration.ofSeconds(1000), later);
                retention.execute(retention.plan(), () -> {});
                finished = true;
            } catch (CrashingStore.Crash _) {
                assertThat(stored.window().ranges().getLast().last()).isEqualTo(last);
                assertThat(stored.verify().problems()).isEmpty();
            }
        }
        assertThat(stored.log.catalog().segments()).hasSize(4);
        assertThat(stored.verify().problems()).isEmpty();
    }

    @Test
    void deletesNothingWhenRetainedBackupIsMissing() throws Exception {
        var newest = stored.snapshot(NOON.plusSeconds(5000));
        var retention = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000));
        var plan = retention.plan();
        Files.delete(stored.file(newest, "data.zst"));

        assertThatThrownBy(() -> retention.execute(plan, () -> {}))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.code()).isEqualTo(ErrorCode.UNSAFE));
        assertThat(stored.log.catalog().segments()).hasSize(9);
        assertThat(stored.log.catalog().gaps())
                .as("no gap is recorded for segments that still exist")
                .isEmpty();
    }

    @Test
    void stopsDeletingOrphansAfterLosingLock() throws Exception {
        for (int second = 1; second <= 2; second++) {
            var cutOff = stored.snapshot(NOON.plusSeconds(second));
            Files.delete(stored.file(cutOff, "manifest.json"));
        }
        var retention = retention(Duration.ofDays(1), Instant.now().plus(Duration.ofDays(2)));
        var plan = retention.plan();
        var passes = new AtomicInteger();

        assertThatThrownBy(() ->
                        retention.execute(
                                plan,
                                () -> {
                                    if (passes.incrementAndGet() > 1) {
                                        throw LockManager.lockLost();
                                    }
                                }))
                .isInstanceOf(OperatorException.class);

        assertThat(stored.catalog().orphans()).hasSize(1);
    }

    /// A manifest without data restores nothing, and does not show how recently the cluster was
    /// backed up.
    @Test
    void backupWithMissingDataSupersedesNothing() throws Exception {
        var newest = stored.snapshot(NOON.plusSeconds(5000));
        var retention = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000));
        assertThat(retention.plan().nothingToDo()).isFalse();
        Files.delete(stored.file(newest, "data.zst"));

        assertThat(retention.plan().nothingToDo()).isTrue();
        assertThat(stored.find(newest).level()).isEqualTo(VerificationLevel.CORRUPT);
        assertThat(stored.catalog().latest()).map(Backup::manifest).contains(base);
    }

    /// For example, an operator moved the object and put it back.
    @Test
    void keepsTemporarilyMissingBackup() throws Exception {
        stored.snapshot(NOON.plusSeconds(5000));
        var data = stored.file(base, "data.zst");
        var away = Files.move(data, root.resolve("away"));
        stored.verify();
        Files.move(away, data);
        assertThat(stored.find(base).level()).isEqualTo(VerificationLevel.CORRUPT);

        var plan = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000)).plan();

        assertThat(plan.nothingToDo()).isTrue();
        assertThat(stored.verify().problems()).isEmpty();
        assertThat(stored.find(base).level()).isEqualTo(VerificationLevel.STRUCTURE);
    }

    @Test
    void staleListingDeletesNothingExtra() throws Exception {
        stored.snapshot(NOON.plusSeconds(5000));
        var retention = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000));
        var late = retention.plan();
        retention.execute(late, () -> {});

        // The plan still lists objects that are already deleted.
        var again = retention.execute(late, () -> {});

        assertThat(again.segments()).isZero();
        assertThat(again.backups()).isEmpty();
        assertThat(stored.verify().problems()).isEmpty();
    }

    @Test
    void keepsBackupThatWasHeldAfterPlanning() throws Exception {
        for (int hour = 1; hour <= 4; hour++) {
            stored.snapshot(NOON.plus(Duration.ofHours(hour)));
        }
        var retention = retention(Duration.ofMinutes(1), NOON.plus(Duration.ofHours(5)));
        var plan = retention.plan();
        assertThat(plan.backups().removed()).isNotEmpty();
        var unlucky = plan.backup(plan.backups().removed().getFirst()).manifest();
        stored.backups.holds().hold(unlucky, "wanted", stored.key);

        var done = retention.execute(plan, () -> {});

        assertThat(done.backups()).doesNotContain(unlucky);
        assertThat(stored.find(unlucky).held()).isTrue();
        assertThat(stored.backups.holds().release(unlucky)).isTrue();
        assertThat(stored.backups.holds().release(unlucky)).isFalse();
    }

    /// The policy may contain a typo, and a scheduled run has no confirmation.
    @Test
    void scheduledRunDeletesLargeShareGradually() throws Exception {
        for (int day = 1; day <= 9; day++) {
            stored.snapshot(NOON.minus(Duration.ofDays(day)));
        }
        var newest = stored.snapshot(NOON.plusSeconds(5000));
        var retention =
                new Pruner(
                        stored.backups,
                        stored.log,
                        stored.key,
                        new RetentionPolicy(1, Duration.ZERO),
                        InstantSource.fixed(NOON.plusSeconds(6000)));

        var first = retention.run(() -> {});

        assertThat(first.backups())
                .extracting(Manifest::takenAt)
                .containsExactly(
                        NOON.minus(Duration.ofDays(9)),
                        NOON.minus(Duration.ofDays(8)),
                        NOON.minus(Duration.ofDays(7)));
        assertThat(first.postponed()).isEqualTo(7);
        assertThat(stored.log.catalog().segments()).hasSize(9);
        assertThat(stored.verify().problems()).isEmpty();

        assertThat(retention.run(() -> {}).postponed()).isEqualTo(4);
        assertThat(retention.run(() -> {}).postponed()).isEqualTo(1);
        assertThat(retention.run(() -> {}).postponed()).isZero();
        assertThat(stored.catalog().backups()).extracting(Backup::manifest).containsExactly(newest);
        assertThat(stored.log.catalog().segments()).hasSize(4);
    }

    @Test
    void mergesRetentionGapRecords() throws Exception {
        for (int time = 0; time < 5; time++) {
            stored.log.recordRemoved(
                    Gap.ofRetention(StoredCluster.LINEAGE, 10 + time, NOON), stored.key);
        }
        var other = Gap.ofLoss(StoredCluster.LINEAGE, 3, 5, "the store was unreachable", NOON);
        stored.log.record(other, stored.key);
        stored.log.recordRemoved(Gap.ofRetention(StoredCluster.LINEAGE, 20, NOON), stored.key);

        assertThat(stored.log.catalog().gaps()).hasSize(2).contains(other);
    }

    @Test
    void stopsReportingProblemsThatRetentionHasPassed() throws Exception {
        var away = Gap.ofLoss(StoredCluster.LINEAGE, 85, 89, "the store was unreachable", NOON);
        stored.log.record(away, stored.key);
        var truncated = stored.file(before.get(2));
        var bytes = Files.readAllBytes(truncated);
        Files.delete(truncated);
        Files.write(truncated, Arrays.copyOf(bytes, bytes.length / 2));
        stored.snapshot(NOON.plusSeconds(5000));
        assertThat(stored.log.catalog().unintendedGaps()).containsExactly(away);
        assertThat(stored.log.catalog().problems()).hasSize(1);
        assertThat(stored.verify().ok()).isFalse();

        var retention = retention(Duration.ofSeconds(1000), NOON.plusSeconds(6000));
        retention.execute(retention.plan(), () -> {});

        var log = stored.log.catalog();
        assertThat(log.gaps()).contains(away);
        assertThat(log.unintendedGaps()).isEmpty();
        assertThat(log.unusable()).hasSize(1);
        assertThat(log.problems()).isEmpty();
        assertThat(stored.verify().problems()).isEmpty();
    }
}
