package dev.quorate.backup.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.log.segment.StoredCluster;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.GoldenBackup;
import dev.quorate.backup.repository.HourlyHistory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// Snapshot `n` of the history is taken `n` hours after a midnight.
class ThinningTest {
    private static final RetentionPolicy TWO_HOURS =
            new RetentionPolicy(1, Duration.ofDays(14), 2, 0, 0);
    private static final RetentionPolicy SIX_HOUR_WINDOW =
            new RetentionPolicy(1, Duration.ofHours(6), 2, 0, 0);

    @TempDir private Path root;
    private StoredCluster stored;
    private HourlyHistory history;

    @BeforeEach
    void createRepository() throws Exception {
        stored = new StoredCluster(root);
        history =
                new HourlyHistory(
                        stored.store,
                        GoldenBackup.CLUSTER,
                        stored.key,
                        Files.createDirectory(root.resolve("work")),
                        Instant.parse("2026-03-01T23:00:00Z"));
    }

    @AfterEach
    void close() {
        stored.close();
    }

    private Pruner pruner(RetentionPolicy policy) {
        return new Pruner(
                        stored.backups,
                        stored.log,
                        stored.key,
                        policy,
                        InstantSource.fixed(history.now()))
                .thinningIn(root.resolve("scratch"));
    }

    /// Prunes, and asserts that every revision stays restorable.
    private Pruner.Result prune() throws Exception {
        var before = stored.window();
        var pruner = pruner(TWO_HOURS);
        var done = pruner.execute(pruner.plan(), () -> {});
        assertThat(before.lostIn(stored.window(), "")).isEmpty();
        assertThat(stored.log.catalog().gaps()).isEmpty();
        return done;
    }

    private List<Integer> retained() throws Exception {
        return stored.catalog().backups().stream()
                .map(Backup::manifest)
                .map(history.snapshots::indexOf)
                .toList();
    }

    private List<String> reasons() throws Exception {
        return pruner(TWO_HOURS).plan().backups().kept().stream()
                .map(RetentionPlan.Verdict::reason)
                .toList();
    }

    private static void flipByte(Path file) throws Exception {
        var bytes = Files.readAllBytes(file);
        bytes[bytes.length / 8] ^= 1;
        StoredCluster.replace(file, bytes);
    }

    @Test
    void keepsRecentHoursOneSnapshotPerDayAndHeldSnapshots() throws Exception {
        history.pass(53);
        stored.backups.holds().hold(history.snapshots.get(30), "audit", stored.key);
        var plan = pruner(TWO_HOURS).plan();

        var done = prune();

        assertThat(retained()).containsExactly(0, 23, 30, 47, 51, 52);
        assertThat(done.bytes()).isEqualTo(plan.removedBytes());
        assertThat(pruner(TWO_HOURS).plan().storedBytes())
                .isEqualTo(plan.storedBytes() - done.bytes());
        assertThat(pruner(TWO_HOURS).plan().nothingToDo()).isTrue();
    }

    @Test
    void keepsFirstSnapshotAfterEachChangeThatTheArchiveLacks() throws Exception {
        history.pass(3);
        history.auth = new Manifest.Auth(true, 8);
        history.pass(3);
        history.etcdVersion = "3.7.3";
        history.pass(9);
        Files.delete(stored.file(history.segments.get(9)));

        prune();

        assertThat(retained()).containsExactly(0, 3, 6, 9, 13, 14);
        assertThat(reasons())
                .contains(
                        "first snapshot after a change of users or roles",
                        "first snapshot of another etcd version",
                        "the archive does not lead to it");
    }

    @Test
    void keepsSnapshotsThatOtherKeysOpen() throws Exception {
        history.pass(2);
        history.encryption = Optional.of(new Manifest.Encryption(List.of("age1new"), ""));
        history.pass(4);

        prune();

        assertThat(retained()).containsExactly(0, 2, 3, 4, 5);
    }

    @Test
    void keepsSnapshotsFromAnOutageThatTheArchiverCaughtUpWith() throws Exception {
        history.pass(3);
        history.archiverRunning = false;
        history.pass(2);
        history.archiverRunning = true;
        history.pass(4);

        prune();

        assertThat(retained()).containsExactly(0, 3, 4, 7, 8);
    }

    @Test
    void keepsSnapshotsBehindCorruptSegment() throws Exception {
        history.pass(8);
        flipByte(stored.file(history.segments.get(3)));

        var done = prune();

        assertThat(retained()).containsExactly(0, 3, 4, 5, 6, 7);
        assertThat(done.corrupt())
                .singleElement()
                .asString()
                .contains(history.segments.get(3).name().toString());
    }

    @Test
    void keepsSnapshotsThatTheReplayDoesNotReproduceAlthoughTheDigestsMatch() throws Exception {
        history.digestHidesDivergence = true;
        history.pass(2);
        history.archiverDiverged = true;
        history.pass(1);
        history.archiverDiverged = false;
        history.pass(4);

        var done = prune();

        assertThat(retained()).containsExactly(0, 2, 3, 4, 5, 6);
        assertThat(done.corrupt()).singleElement().asString().contains("HashKV");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsTheOnlySnapshotWithATrueValueAlthoughLaterSnapshotsMatch(boolean encrypted)
            throws Exception {
        if (encrypted) {
            history.encrypt(AgeTestKeys.RECIPIENTS);
        }
        history.overwriteAndCompact();
        history.pass(3);
        history.archiverDiverged = true;
        history.pass(1);
        history.archiverDiverged = false;
        history.pass(4);

        prune();

        assertThat(retained()).containsExactly(0, 3, 4, 6, 7);
        assertThat(root.resolve("scratch")).isEmptyDirectory();
    }

    @Test
    void expiresSnapshotsThatTheArchiveDoesNotReproduce() throws Exception {
        history.archiverDiverged = true;
        history.pass(12);

        var _ = pruner(SIX_HOUR_WINDOW).run(() -> {});

        assertThat(retained()).containsExactly(5, 6, 7, 8, 9, 10, 11);
    }

    @Test
    void keepsFirstSnapshotThatTheClusterConfirmed() throws Exception {
        history.pass(2);
        history.level = VerificationLevel.HASHKV;
        history.pass(5);

        prune();

        assertThat(retained()).containsExactly(0, 2, 5, 6);
    }

    @Test
    void keepsSnapshotsBehindCorruptBase() throws Exception {
        history.pass(5);
        flipByte(stored.file(history.snapshots.getFirst(), "data.zst"));

        var done = prune();

        assertThat(retained()).hasSize(5);
        assertThat(done.corrupt()).singleElement().asString().contains("data.zst");
    }

    @Test
    void keepsEncryptedSnapshotsBehindCorruptBase() throws Exception {
        history.encrypt(AgeTestKeys.RECIPIENTS);
        history.pass(5);
        flipByte(stored.file(history.snapshots.getFirst(), "data.zst.age"));

        var done = prune();

        assertThat(retained()).hasSize(5);
        assertThat(done.corrupt()).singleElement().asString().contains("data.zst.age");
    }

    @Test
    void keepsUnconfirmedSnapshotsUntilTheyLeaveTheWindow() throws Exception {
        history.digestsRecorded = false;
        history.pass(12);

        assertThat(pruner(TWO_HOURS).plan().nothingToDo()).isTrue();
        assertThat(reasons()).contains("not confirmed to have the same data as the archive");

        var done = pruner(SIX_HOUR_WINDOW).run(() -> {});

        assertThat(done.corrupt()).isEmpty();
        assertThat(retained()).containsExactly(5, 6, 7, 8, 9, 10, 11);
    }

    @Test
    void keepsSnapshotsBehindASegmentThatIsLostAfterPlanning() throws Exception {
        history.pass(7);
        var pruner = pruner(TWO_HOURS);
        var plan = pruner.plan();
        Files.delete(stored.file(history.segments.get(3)));

        var done = pruner.execute(plan, () -> {});

        assertThat(retained()).containsExactly(0, 3, 4, 5, 6);
        assertThat(done.corrupt()).hasSize(2).allMatch(problem -> problem.endsWith("are missing"));
    }

    @Test
    @Tag("slow")
    void throttlesRemovalOfTheArchiveAfterTheWindowWasShortened() throws Exception {
        history.pass(7 * 24);
        prune();
        var shorter = pruner(new RetentionPolicy(1, Duration.ofHours(1), 2, 30, 0));

        var first = shorter.run(() -> {});

        assertThat(first.segments()).isEqualTo(3 * 24);
        assertThat(first.postponed()).isPositive();
        for (int run = 0; run < 3; run++) {
            var _ = shorter.run(() -> {});
        }
        assertThat(shorter.plan().nothingToDo()).isTrue();
    }

    @Test
    @Tag("slow")
    void thinsADayOfSnapshotsAlthoughAnOlderBackupExpires() throws Exception {
        var policy = new RetentionPolicy(1, Duration.ofDays(3), 2, 5, 0);
        history.pass(6 * 24);
        var _ = pruner(policy).execute(pruner(policy).plan(), () -> {});
        history.pass(24);

        var done = pruner(policy).run(() -> {});

        assertThat(done.backups()).hasSize(24);
        assertThat(done.postponed()).isZero();
    }
}
