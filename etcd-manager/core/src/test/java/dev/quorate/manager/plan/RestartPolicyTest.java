package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Tests automatic restarts and their backoff.
class RestartPolicyTest {
    private static final Instant NOW = WatchedCluster.NOW;

    /// One restart per minute, enough to count as a crash loop.
    private static final Instant[] MANY =
            LongStream.of(600, 540, 480, 420, 360, 300)
                    .mapToObj(NOW::minusSeconds)
                    .toArray(Instant[]::new);

    @Test
    void convergesWhenClusterIsHealthy() {
        assertThat(WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY).repair())
                .isInstanceOf(Converged.class);
    }

    @Test
    void restartsExitedMemberImmediately() {
        assertThat(WatchedCluster.of(HEALTHY, DEAD, HEALTHY).step())
                .isInstanceOfSatisfying(
                        StartMember.class,
                        start -> {
                            assertThat(start.host()).isEqualTo("h2");
                            assertThat(start.mode()).isInstanceOf(PlanStep.StartMode.Resume.class);
                        });
    }

    @Test
    void startsAllMembersAfterPowerLoss() {
        assertThat(WatchedCluster.of(DEAD, DEAD, DEAD).step()).isInstanceOf(StartMember.class);
    }

    @Test
    void backsOffExponentially() {
        var cluster = WatchedCluster.of(HEALTHY, DEAD, HEALTHY);
        var justNow = cluster.restarted("h2", NOW.minusSeconds(5), NOW.minusSeconds(1));
        var longAgo = cluster.restarted("h2", NOW.minusSeconds(9), NOW.minusSeconds(3));

        assertThat(justNow.idle().deadline()).isEqualTo(NOW.plusSeconds(1));
        assertThat(longAgo.step()).isInstanceOf(StartMember.class);
    }

    /// The member was stopped and then replaced, and its member record remains.
    @Test
    void ignoresReplacedMemberOnFailedDisk() {
        var replaced =
                new DataOwner(
                        true,
                        "c-9",
                        new Incarnation("run-1"),
                        "c-9",
                        Optional.of(Shape.id(9)),
                        DataOwner.Stage.JOINED);
        var cluster =
                WatchedCluster.of(Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1))
                        .host(
                                4,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                true,
                                                Optional.of(replaced),
                                                Optional.empty(),
                                                HostView.Data.UNREADABLE,
                                                Optional.empty(),
                                                at.probe()))
                        .stopped("c-4");

        assertThat(cluster.repair()).isInstanceOf(Converged.class);
    }

    /// Two processes with one member ID could vote twice.
    @Test
    void neverStartsOldCopyOfMovedMember() {
        var cluster = WatchedCluster.of(HEALTHY, HEALTHY, DEAD);
        var moved = cluster.moved(3, true);

        assertThat(moved.refusal().code()).isEqualTo(ErrorCode.RECORD_MISMATCH);
        assertThat(moved.refusal().remedy().text())
                .contains("member update 0000000000000003 --peer-urls");
        assertThat(moved.stopped("c-3").refusal().code()).isEqualTo(ErrorCode.RECORD_MISMATCH);
        assertThat(cluster.moved(3, false).repair()).isNotInstanceOf(Proceed.class);
        assertThat(moved.decide(new Intent.Reconcile())).isInstanceOf(Wait.class);
        assertThat(refusal(moved.decide(new Intent.Start(List.of("h3")))))
                .isEqualTo(ErrorCode.NOT_A_MEMBER);
    }

    /// This happens after `member update`, which requires a restart.
    @Test
    void startsMemberWhoseOnlyChangeIsItsPeerUrl() {
        assertThat(WatchedCluster.of(HEALTHY, HEALTHY, DEAD).readdressed(3).step())
                .isInstanceOf(StartMember.class);
    }

    @Test
    void neverStartsCopyWhileOriginalHostIsUnreadable() {
        assertThat(withCopy(HEALTHY, HEALTHY, DEAD).hanging(3).repair())
                .isNotInstanceOf(Proceed.class);
    }

    /// Without a member list, as after a power loss, the copy cannot be told from the original.
    @Test
    void startsOnlyOneOfTwoMembersWithSameId() {
        var begun = withCopy(DEAD, DEAD, DEAD).frozen(1).frozen(2);

        assertThat(begun.step())
                .isInstanceOfSatisfying(
                        StartMember.class, start -> assertThat(start.host()).isEqualTo("h3"));
        assertThat(begun.frozen(3).repair()).isNotInstanceOf(Proceed.class);
        assertThat(withCopy(HEALTHY, HEALTHY, DEAD).frozen(4).refusal().problem())
                .contains("cannot start c-3 on host h3", "a copy");
    }

    /// Copies the third member's data to a fourth host.
    private static WatchedCluster withCopy(Shape.Condition... members) {
        var cluster = WatchedCluster.of(Shape.of(members).with(1));
        var original = cluster.view().hosts().get(2);
        return cluster.host(
                4,
                at ->
                        new HostView(
                                at.spec(),
                                true,
                                original.dataOwner(),
                                Optional.empty(),
                                original.data(),
                                Optional.empty(),
                                at.probe()));
    }

    @Test
    void startsOtherMembersWhileOneIsBackingOff() {
        assertThat(WatchedCluster.of(HEALTHY, DEAD, DEAD).restarted("h2", NOW).step())
                .isInstanceOfSatisfying(
                        StartMember.class, start -> assertThat(start.host()).isEqualTo("h3"));
    }

    @Test
    void reportsCrashLoopWithCauseAndStopsRestarting() {
        var refusal =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .exited(2, new ExitCause(false, true, "config: unknown flag: --x"))
                        .restarted("h2", MANY)
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.CRASH_LOOP);
        assertThat(refusal.problem()).contains("unknown flag: --x");
        assertThat(refusal.remedy().text())
                .contains(
                        "quorate member logs c-2 -c c",
                        "quorate member start c-2 -c c",
                        "quorate member replace c-2 -c c");
    }

    @Test
    void startsOthersWithoutQuorumButNotAMemberThatHasExitedAsRemoved() {
        var cluster =
                WatchedCluster.of(HEALTHY, DEAD, DEAD).exited(2, ExitCause.ofRemoval("removed"));

        assertThat(cluster.step())
                .isInstanceOfSatisfying(
                        StartMember.class, start -> assertThat(start.host()).isEqualTo("h3"));
        assertThat(cluster.restarted("h3", MANY).refusal().problem())
                .containsSubsequence("c-3 is crash-looping", "c-2 is not restarted");
    }

    @Test
    void reportsAListedMemberThatHasExitedAsRemoved() {
        var refusal =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .exited(2, ExitCause.ofRemoval("removed"))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.REMOVED_OUTSIDE);
        assertThat(refusal.remedy().text()).contains("quorate member start c-2 -c c");
    }

    @Test
    void doesNotReplaceMemberThatIsKilledRepeatedly() {
        var cluster =
                WatchedCluster.of(Shape.of(HEALTHY, DEAD, HEALTHY).with(1))
                        .restarted("h2", MANY)
                        .withCondition(2, Kind.DOWN, Duration.ofDays(3));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.CRASH_LOOP);
    }

    @Test
    void doesNotTreatFrozenMemberAsLost() {
        var frozen = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY).frozen(2);
        var soon = frozen.withCondition(2, Kind.UNRESPONSIVE, Duration.ofSeconds(5));
        var days = frozen.withCondition(2, Kind.UNRESPONSIVE, Duration.ofDays(3));

        assertThat(soon.repair())
                .isInstanceOfSatisfying(Wait.class, wait -> assertThat(wait.idle()).isFalse());
        assertThat(days.refusal().code()).isEqualTo(ErrorCode.NOT_SERVING);
    }

    @Test
    void retriesPersistentCrashLoopAFewTimesADay() {
        var cluster = WatchedCluster.of(HEALTHY, DEAD, HEALTHY);

        assertThat(cluster.restarted("h2", bursts(Duration.ofMinutes(61))).refusal().code())
                .isEqualTo(ErrorCode.CRASH_LOOP);
        assertThat(cluster.restarted("h2", bursts(Duration.ofHours(6))).step())
                .isInstanceOf(StartMember.class);
    }

    /// Returns three hours of restarts, six per hour and one second apart.
    ///
    /// @param ago the age of the last restart
    private static Instant[] bursts(Duration ago) {
        return IntStream.range(0, 18)
                .mapToObj(i ->
                        NOW.minus(ago).minus(Duration.ofHours(2 - i / 6)).minusSeconds(5 - i % 6))
                .toArray(Instant[]::new);
    }

    @Test
    void alwaysRestartsMemberThatIsKilledOccasionally() {
        var everyHour =
                LongStream.rangeClosed(1, 20)
                        .mapToObj(i -> NOW.minus(Duration.ofHours(21 - i)))
                        .toArray(Instant[]::new);

        assertThat(WatchedCluster.of(HEALTHY, DEAD, HEALTHY).restarted("h2", everyHour).step())
                .isInstanceOf(StartMember.class);
    }

    @Test
    void restartsMemberOnceDiskSpaceIsAvailable() {
        var full =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .exited(2, ExitCause.ofFullDisk("disk full: no space left"))
                        .restarted("h2", MANY);

        var refusal = full.withDiagnostics(2, free(3 << 20)).refusal();
        assertThat(refusal.problem()).contains("less than 4 MiB free in /data/2");
        assertThat(refusal.remedy().text()).contains("quorate member quarantine list");
        assertThat(full.withDiagnostics(2, free(1 << 30)).step()).isInstanceOf(StartMember.class);
    }

    private static Diagnostics free(long bytes) {
        return new Diagnostics(OptionalLong.empty(), "", List.of(), OptionalLong.of(bytes), false);
    }

    @Test
    void suggestsDmesgWhenLogShowsNoCause() {
        var refusal = WatchedCluster.of(HEALTHY, DEAD, HEALTHY).restarted("h2", MANY).refusal();

        assertThat(refusal.problem()).contains("out-of-memory", "dmesg");
    }

    @Test
    void namesForeignClusterThatUsesThePort() {
        var refusal =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .exited(2, new ExitCause(false, true, "port taken: address in use"))
                        .withForeignEtcd(2)
                        .restarted("h2", MANY)
                        .refusal();

        assertThat(refusal.problem())
                .contains("port taken", "belongs to cluster 0000000000000bad, expected");
    }
}
