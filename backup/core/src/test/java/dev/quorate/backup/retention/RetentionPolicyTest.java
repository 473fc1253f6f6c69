package dev.quorate.backup.retention;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

class RetentionPolicyTest {
    private static final Instant NOW = Instant.parse("2026-03-01T00:00:00Z");
    private static final LineageId FIRST = new LineageId("00000000000000aa-11");
    private static final LineageId SECOND = new LineageId("00000000000000bb-22");
    private static final RetentionPolicy POLICY = new RetentionPolicy(2, Duration.ofDays(7));

    private static RetentionCandidate daysOld(int days, VerificationState state) {
        return new RetentionCandidate(
                new BackupId(NOW.minus(Duration.ofDays(days)), 1000 - days), FIRST, state, false);
    }

    private static List<String> reasons(List<RetentionCandidate> candidates) {
        return POLICY.plan(candidates, NOW).verdicts().stream()
                .map(verdict -> (verdict.kept() ? "keep: " : "remove: ") + verdict.reason())
                .toList();
    }

    @Test
    void keepsWindowAndNewestBackupsWithReasons() {
        var all =
                IntStream.of(30, 20, 3, 2, 1)
                        .mapToObj(days -> daysOld(days, VerificationState.VERIFIED))
                        .toList();

        assertThat(reasons(all))
                .containsExactly(
                        "remove: not among the newest 2, older than 7d",
                        "keep: base of the 7d window",
                        "keep: within the 7d window",
                        "keep: among the newest 2 verified",
                        "keep: newest verified backup of its lineage");
    }

    @Test
    void importedBackupDisplacesNoneAndExpiresWithItsHold() {
        var own =
                List.of(
                        daysOld(40, VerificationState.VERIFIED),
                        daysOld(30, VerificationState.VERIFIED));
        var id = new BackupId(NOW, 5000);
        var held = new RetentionCandidate(id, SECOND, VerificationState.IMPORTED, true);
        var released = new RetentionCandidate(id, SECOND, VerificationState.IMPORTED, false);
        assertThat(reasons(List.of(own.getFirst(), own.getLast(), held)))
                .startsWith(reasons(own).toArray(String[]::new))
                .endsWith("keep: held");
        assertThat(reasons(List.of(own.getFirst(), released)))
                .endsWith("remove: imported, and no longer held");
        assertThat(reasons(List.of(released)))
                .containsExactly("keep: imported, and the cluster has no verified backup");
    }

    @Test
    void countsOnlyVerifiedBackups() {
        var all =
                List.of(
                        daysOld(40, VerificationState.VERIFIED),
                        daysOld(30, VerificationState.VERIFIED),
                        daysOld(20, VerificationState.UNVERIFIED),
                        daysOld(10, VerificationState.UNVERIFIED));

        assertThat(reasons(all))
                .containsExactly(
                        "keep: among the newest 2 verified",
                        "keep: newest verified backup of its lineage",
                        "keep: its lineage has no newer verified backup",
                        "keep: its lineage has no newer verified backup");
    }

    /// The backup may have been unreadable only temporarily.
    @Test
    void unverifiedBackupIsRetainedAsIfVerifiedButSupersedesNone() {
        var policy = new RetentionPolicy(1, Duration.ofDays(7), 48, 4, 0);
        var all =
                List.of(
                        daysOld(40, VerificationState.UNVERIFIED),
                        daysOld(30, VerificationState.VERIFIED),
                        daysOld(20, VerificationState.UNVERIFIED),
                        daysOld(10, VerificationState.UNVERIFIED),
                        daysOld(1, VerificationState.VERIFIED));

        assertThat(policy.plan(all, NOW).verdicts())
                .extracting(Verdict::kept, Verdict::reason)
                .containsExactly(
                        tuple(false, "failed verification, older than 7d"),
                        tuple(true, "base of the 7d window"),
                        tuple(true, "failed verification, but daily backup (last 4 days)"),
                        tuple(true, "failed verification, but base of the 7d window"),
                        tuple(true, "newest verified backup of its lineage"));
    }

    @Test
    void keepsTheNewestOfEachWeek() {
        var policy = new RetentionPolicy(1, Duration.ofDays(1), 48, 0, 4);
        var all =
                IntStream.rangeClosed(1, 60)
                        .mapToObj(days -> daysOld(days, VerificationState.VERIFIED))
                        .toList();

        assertThat(policy.plan(all, NOW).kept())
                .filteredOn(verdict -> verdict.reason().contains("weekly backup (last 4 weeks)"))
                .extracting(Verdict::backup)
                .as("three Sundays; this week's newest backup is retained by another rule")
                .containsExactly(
                        daysOld(21, VerificationState.VERIFIED),
                        daysOld(14, VerificationState.VERIFIED),
                        daysOld(7, VerificationState.VERIFIED));
    }

    @Test
    void removesNothingWhileTheNewestIsSuspect() {
        var all =
                List.of(
                        daysOld(50, VerificationState.VERIFIED),
                        daysOld(40, VerificationState.VERIFIED),
                        daysOld(30, VerificationState.VERIFIED),
                        daysOld(1, VerificationState.SUSPECT));

        assertThat(POLICY.plan(all, NOW).removed()).isEmpty();
    }

    /// The clock is either corrected before the next backup or still wrong.
    @ParameterizedTest
    @ValueSource(ints = {1, 24})
    void backupWithFutureTimestampExpiresNothing(int hours) {
        var policy = new RetentionPolicy(1, Duration.ofDays(14));
        var all = new ArrayList<RetentionCandidate>();
        for (int age = 13 * 24; age >= 0; age -= hours) {
            all.add(taken(NOW.minus(Duration.ofHours(age)), 1000 - age));
        }
        var first = all.getFirst().id().takenAt();

        for (int jumped : List.of(20, 5)) {
            var ahead = NOW.plus(Duration.ofDays(jumped));
            all.add(taken(ahead, 1000 + jumped));
            assertThat(policy.plan(all, ahead).removed()).isEmpty();
            assertThat(policy.windowStart(all, ahead)).isBeforeOrEqualTo(first);
            all.removeLast();
        }
        // Backups still expire as real time passes.
        for (int day = 1; day <= 14; day++) {
            all.add(taken(NOW.plus(Duration.ofDays(day)), 1000 + day));
        }
        assertThat(policy.windowStart(all, NOW.plus(Duration.ofDays(14)))).isEqualTo(NOW);
    }

    /// The machine booted with its clock a month behind. Archiving restarted with the first of
    /// these backups, and the changes after it are only days old.
    @Test
    void backdatedBackupIsNoOlderThanItsPredecessor() {
        var policy = new RetentionPolicy(1, Duration.ofDays(14));
        var all = new ArrayList<RetentionCandidate>();
        for (int day = 40; day >= 4; day--) {
            all.add(taken(NOW.minus(Duration.ofDays(day)), 1000 - day * 10));
        }
        var behind = NOW.minus(Duration.ofDays(33));
        for (int hour = 0; hour < 24; hour++) {
            all.add(taken(behind.plus(Duration.ofHours(hour)), 965 + hour));
        }
        all.add(taken(NOW.minus(Duration.ofDays(1)), 995));

        var removed = policy.plan(all, NOW).removed();

        assertThat(removed).isNotEmpty();
        assertThat(removed).allMatch(verdict -> verdict.backup().id().revision() < 1000 - 14 * 10);
        assertThat(policy.windowBase(FIRST, all, NOW.minus(Duration.ofDays(14)), NOW))
                .get()
                .returns(860L, base -> base.id().revision());
    }

    private static RetentionCandidate taken(Instant at, long revision) {
        return new RetentionCandidate(
                new BackupId(at, revision), FIRST, VerificationState.VERIFIED, false);
    }

    @Test
    void keepsHeldBackup() {
        var held =
                new RetentionCandidate(
                        new BackupId(Instant.EPOCH, 5), FIRST, VerificationState.VERIFIED, true);
        var all = new ArrayList<>(List.of(held));
        IntStream.rangeClosed(1, 5)
                .forEach(days -> all.add(daysOld(days + 10, VerificationState.VERIFIED)));

        assertThat(POLICY.plan(all, NOW).kept()).extracting(Verdict::backup).contains(held);
    }

    @Test
    void keepsLastBackupOfEndedLineage() {
        var old =
                new RetentionCandidate(
                        new BackupId(Instant.EPOCH, 5), SECOND, VerificationState.VERIFIED, false);
        var all = new ArrayList<>(List.of(old));
        IntStream.rangeClosed(1, 5)
                .forEach(days -> all.add(daysOld(days, VerificationState.VERIFIED)));

        assertThat(POLICY.plan(all, NOW).kept()).extracting(Verdict::backup).contains(old);
    }

    @Test
    void detectsRemovalOfMoreThanHalf() {
        var all =
                IntStream.rangeClosed(1, 5)
                        .mapToObj(tens -> daysOld(10 * tens, VerificationState.VERIFIED))
                        .toList();

        assertThat(POLICY.plan(all, NOW).removesMoreThanHalf()).isTrue();
        assertThat(POLICY.plan(all.subList(0, 4), NOW).removesMoreThanHalf()).isFalse();
    }

    /// Snapshots are hourly, and pruning is daily.
    @ParameterizedTest
    @ValueSource(ints = {1, 18, 14 * 24})
    void scheduledPruningKeepsUpForAnyWindow(int hours) {
        var policy = new RetentionPolicy(1, Duration.ofHours(hours));
        var all = new ArrayList<RetentionCandidate>();
        for (int hour = 0; hour < 40 * 24; hour++) {
            var now = NOW.plus(Duration.ofHours(hour));
            all.add(taken(now, 1000 + hour));
            if (hour % 24 == 0) {
                var plan = policy.plan(all, now);
                assertThat(plan.postponedFrom()).isEmpty();
                all.removeAll(plan.removed().stream().map(Verdict::backup).toList());
            }
        }
        assertThat(all).hasSizeLessThanOrEqualTo(hours + 24);
    }

    @Test
    void clearsBacklogGradually() {
        var policy = new RetentionPolicy(1, Duration.ofDays(14));
        var all = new ArrayList<RetentionCandidate>();
        for (int hour = 60 * 24; hour >= 0; hour--) {
            all.add(taken(NOW.minus(Duration.ofHours(hour)), 10_000 - hour));
        }
        int nights = 0;
        for (var waits = true; waits; nights++) {
            var whole = policy.plan(all, NOW);
            var from = whole.postponedFrom();
            var removed = from.map(whole::upTo).orElse(whole).removed();
            waits = from.isPresent();
            assertThat(removed).hasSizeBetween(1, all.size() / 2);
            all.removeAll(removed.stream().map(Verdict::backup).toList());
        }
        assertThat(nights).isBetween(7, 14);
        assertThat(policy.plan(all, NOW).removed()).isEmpty();
    }

    static LongStream seeds() {
        return LongStream.range(0, 500);
    }

    /// Uses random backups and clocks.
    @ParameterizedTest
    @MethodSource("seeds")
    void neverViolatesRetentionGuarantees(long seed) {
        var random = new Random(seed);
        var policy =
                new RetentionPolicy(
                        1 + random.nextInt(5), Duration.ofHours(random.nextInt(24 * 30)));
        var all = anyBackups(random);
        var now = NOW.plus(Duration.ofDays(random.nextInt(2000) - 1000));

        var plan = policy.plan(all, now);

        assertThat(plan.verdicts())
                .extracting(Verdict::backup)
                .containsExactlyInAnyOrderElementsOf(all);
        assertThat(verified(plan.kept()))
                .isGreaterThanOrEqualTo(Math.min(policy.keep(), verified(plan.verdicts())));
        for (var lineage : List.of(FIRST, SECOND)) {
            all.stream()
                    .filter(one -> one.lineage().equals(lineage))
                    .filter(one -> one.state() == VerificationState.VERIFIED)
                    .max(
                            Comparator.comparingLong(
                                            (RetentionCandidate one) -> one.id().revision())
                                    .thenComparing(RetentionCandidate::id))
                    .ifPresentOrElse(
                            newest ->
                                    assertThat(plan.kept())
                                            .extracting(Verdict::backup)
                                            .contains(newest),
                            () ->
                                    assertThat(plan.removed())
                                            .noneMatch(verdict ->
                                                    verdict.backup().lineage().equals(lineage)));
        }
        assertThat(plan.removed()).noneMatch(verdict -> verdict.backup().held());
        assertThat(plan.removed())
                .noneMatch(verdict ->
                        verdict.backup().id().takenAt().isAfter(now.minus(policy.window())));
        var remaining = plan.kept().stream().map(Verdict::backup).toList();
        assertThat(policy.plan(remaining, now).removed()).isEmpty();
    }

    private static long verified(List<Verdict> verdicts) {
        return verdicts.stream()
                .filter(verdict -> verdict.backup().state() == VerificationState.VERIFIED)
                .count();
    }

    private static List<RetentionCandidate> anyBackups(Random random) {
        var ids = new HashSet<BackupId>();
        var all = new ArrayList<RetentionCandidate>();
        for (int i = random.nextInt(30); i > 0; i--) {
            var id =
                    new BackupId(
                            NOW.minus(Duration.ofHours(random.nextInt(24 * 60))),
                            1 + random.nextInt(50));
            if (ids.add(id)) {
                all.add(
                        new RetentionCandidate(
                                id,
                                random.nextBoolean() ? FIRST : SECOND,
                                VerificationState.values()[random.nextInt(3)],
                                random.nextInt(10) == 0));
            }
        }
        return all;
    }
}
