package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.UNKNOWN;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.spec.ClusterSpec.ReplacementSettings;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests the grace periods, limits and safety checks of automatic replacement.
class MemberReplacementPolicyTest {
    private static final Instant NOW = WatchedCluster.NOW;

    /// Returns the remedy while members may be alive. It does not suggest a restore.
    private static List<String> readLogs(String... members) {
        return Stream.of(members)
                .map(member ->
                        "quorate member logs "
                                + member
                                + " -c c  # if the log has stopped, etcd is frozen or its disk"
                                + " hangs")
                .toList();
    }

    private static Duration seconds(long seconds) {
        return Duration.ofSeconds(seconds);
    }

    @Test
    void replacesMemberWithMissingDataOnlyAfterGracePeriod() {
        var cluster = WatchedCluster.of(HEALTHY, WIPED, HEALTHY);

        assertThat(cluster.withCondition(2, Kind.DATA_LOST, seconds(9)).idle().deadline())
                .isEqualTo(NOW.plusSeconds(1));
        assertThat(cluster.withCondition(2, Kind.DATA_LOST, seconds(10)).step())
                .isEqualTo(new RemoveMember(new MemberId(2), "c-2"));
    }

    @Test
    void doesNotCountOtherConditionsTowardGracePeriod() {
        WatchedCluster.of(HEALTHY, WIPED, HEALTHY)
                .withCondition(2, Kind.HOST_INSPECTION_FAILED, Duration.ofDays(9))
                .idle();
    }

    @Test
    void replacesMemberWithCorruptData() {
        var cluster =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .exited(2, new ExitCause(true, false, "corrupt: crc mismatch"))
                        .withCondition(2, Kind.DATA_LOST, seconds(11));

        assertThat(cluster.step()).isInstanceOf(RemoveMember.class);
    }

    /// Two data directories were swapped in the spec, and one member has exited.
    @Test
    void doesNotReplaceMemberWhoseDataIsOnAnotherHost() {
        var shape = Shape.of(DEAD, HEALTHY, HEALTHY, HEALTHY, HEALTHY);
        var cluster = WatchedCluster.of(shape).withSpec(shape.spec(5));
        var hosts = cluster.view().hosts();
        var exchanged =
                cluster.host(1, at -> over(at, hosts.get(1)))
                        .host(2, at -> over(at, hosts.get(0)))
                        .restarted("h2", WatchedCluster.NOW);

        for (var member : List.of(1, 2)) {
            assertThat(
                            exchanged
                                    .withCondition(member, Kind.DATA_LOST, seconds(11))
                                    .refusal()
                                    .code())
                    .isEqualTo(ErrorCode.RECORD_MISMATCH);
        }
    }

    @Test
    void replacesLostMemberDespiteOldCopyOnSpareHost() {
        var cluster = WatchedCluster.of(Shape.of(HEALTHY, WIPED, HEALTHY).with(1));
        var copied = Shape.of(HEALTHY, DEAD, HEALTHY).view().hosts().get(1);

        assertThat(
                        cluster.host(4, at -> over(at, copied))
                                .withCondition(2, Kind.DATA_LOST, seconds(11))
                                .step())
                .isInstanceOf(RemoveMember.class);
    }

    @Test
    void skipsHostWhosePortIsUsedByForeignEtcd() {
        var cluster = WatchedCluster.of(Shape.of(HEALTHY, HEALTHY).with(2)).withForeignEtcd(3);

        assertThat(cluster.step())
                .isInstanceOfSatisfying(
                        AddLearner.class, add -> assertThat(add.host()).isEqualTo("h4"));
    }

    private static HostView over(HostView at, HostView other) {
        return new HostView(
                at.spec(),
                true,
                other.dataOwner(),
                other.runningSince(),
                other.data(),
                other.exitCause(),
                at.probe());
    }

    @Test
    void addsMemberAfterRemoval() {
        assertThat(WatchedCluster.of(Shape.of(HEALTHY, HEALTHY).with(1)).step())
                .isInstanceOf(AddLearner.class);
    }

    @Test
    void reportsUnappliedMemberCountAndKeepsPreviousOne() {
        var three = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(2);
        var two = Shape.of(HEALTHY, HEALTHY).with(3);

        for (var written : List.of(1, 5)) {
            var healthy = WatchedCluster.of(three).withSpec(three.spec(written)).applied(3);
            assertThat(healthy.refusal().code()).isEqualTo(ErrorCode.NOT_APPLIED);
            assertThat(healthy.refusal().remedy().text()).isEqualTo("quorate cluster apply -c c");
            assertThat(WatchedCluster.of(two).withSpec(two.spec(written)).applied(3).step())
                    .isInstanceOf(AddLearner.class);
        }
    }

    @Test
    void doesNotReplaceMemberRemovedOutsideQuorate() {
        var cluster = WatchedCluster.of(Shape.of(HEALTHY, HEALTHY).with(1));
        var three = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY).remediation();

        assertThat(cluster.withRemediation(three).refusal().code())
                .isEqualTo(ErrorCode.REMOVED_OUTSIDE);
        assertThat(cluster.withRemediation(RemediationState.NONE).refusal().code())
                .isEqualTo(ErrorCode.REMOVED_OUTSIDE);
    }

    @Test
    void completesOwnReplacementAfterOlderJournalWasLost() {
        var lost =
                WatchedCluster.of(Shape.of(HEALTHY, HEALTHY).with(1))
                        .withRemediation(RemediationState.NONE);

        assertThat(lost.refusal().code()).isEqualTo(ErrorCode.REMOVED_OUTSIDE);
        assertThat(lost.replaced(NOW.minusSeconds(3)).step()).isInstanceOf(AddLearner.class);
    }

    @Test
    void replacesLostHostWithSpareOnlyAfterGracePeriod() {
        var cluster = WatchedCluster.of(Shape.of(HEALTHY, UNKNOWN, HEALTHY).with(1));

        cluster.withCondition(2, Kind.HOST_INSPECTION_FAILED, seconds(3_599)).idle();
        assertThat(cluster.withCondition(2, Kind.HOST_INSPECTION_FAILED, seconds(3_600)).step())
                .isInstanceOf(RemoveMember.class);
    }

    @Test
    void doesNotTreatHungDiskAsLostHost() {
        var cluster =
                WatchedCluster.of(Shape.of(HEALTHY, UNKNOWN, HEALTHY).with(1))
                        .hanging(2)
                        .withCondition(2, Kind.UNRESPONSIVE, Duration.ofDays(30));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.NOT_SERVING);
        assertThat(cluster.refusal().problem())
                .contains("c-2", "the inspection did not finish in time");
        assertThat(cluster.refusal().remedy().text())
                .endsWith("quorate member replace c-2 -c c  # if the disk is lost")
                .doesNotContain("member logs");
        assertThat(
                        cluster.withCondition(2, Kind.HOST_INSPECTION_FAILED, Duration.ofDays(30))
                                .repair())
                .isNotInstanceOf(Decision.Proceed.class);
    }

    @Test
    void reportsUnreadableHostInsteadOfReplacingIt() {
        var why = "/data/2.quorate.json: permission denied";
        var month = Duration.ofDays(30);
        var serving =
                WatchedCluster.of(Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1)).unreadable(2, why);
        var silent =
                WatchedCluster.of(Shape.of(HEALTHY, DEAD, HEALTHY).with(1))
                        .unreadable(2, why)
                        .withCondition(2, Kind.UNRESPONSIVE, month);

        assertThat(serving.withCondition(2, Kind.HOST_INSPECTION_FAILED, month).refusal().code())
                .isEqualTo(ErrorCode.HOST_INSPECTION_FAILED);
        assertThat(serving.refusal().problem()).contains("c-2 is healthy", why);
        assertThat(silent.refusal().code()).isEqualTo(ErrorCode.NOT_SERVING);
        assertThat(silent.refusal().problem()).contains("c-2 is unresponsive", why);
    }

    @Test
    void keepsMemberOfLostHostWithoutSpare() {
        var cluster =
                WatchedCluster.of(HEALTHY, UNKNOWN, HEALTHY)
                        .withCondition(2, Kind.HOST_INSPECTION_FAILED, seconds(9_999));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.NO_FREE_HOST);
    }

    @Test
    void doesNotReplaceLostHostWhileOthersAreUnreachable() {
        var two = Shape.of(HEALTHY, HEALTHY, HEALTHY, UNKNOWN, UNKNOWN).with(1);
        var cluster =
                WatchedCluster.of(two)
                        .withSpec(two.spec(5))
                        .withCondition(4, Kind.HOST_INSPECTION_FAILED, seconds(9_999))
                        .withCondition(5, Kind.HOST_INSPECTION_FAILED, seconds(9_999));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.POSSIBLE_PARTITION);
    }

    @Test
    void enforcesDailyReplacementLimit() {
        var lost =
                WatchedCluster.of(HEALTHY, WIPED, HEALTHY)
                        .withCondition(2, Kind.DATA_LOST, seconds(60));
        var today = lost.replaced(NOW.minusSeconds(80_000), NOW.minusSeconds(40_000));
        var yesterday = lost.replaced(NOW.minusSeconds(90_000), NOW.minusSeconds(40_000));

        assertThat(today.refusal().code()).isEqualTo(ErrorCode.REPLACEMENT_LIMIT);
        assertThat(yesterday.step()).isInstanceOf(RemoveMember.class);
    }

    @Test
    void limitsFailedJoins() {
        var cluster =
                WatchedCluster.of(Shape.of(HEALTHY, HEALTHY).with(1))
                        .joined(
                                NOW.minusSeconds(900),
                                NOW.minusSeconds(600),
                                NOW.minusSeconds(300));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.JOIN_FAILED);
    }

    @Test
    void doesNotReplaceWhenAutomaticReplacementIsDisabled() {
        var cluster = WatchedCluster.of(HEALTHY, WIPED, HEALTHY);
        var off = new ReplacementSettings(false, seconds(10), seconds(60), 2);

        assertThat(
                        cluster.withSpec(replacing(cluster.spec(), off))
                                .withCondition(2, Kind.DATA_LOST, Duration.ofDays(1))
                                .refusal()
                                .code())
                .isEqualTo(ErrorCode.AUTO_REPLACEMENT_DISABLED);
    }

    private static ManagedSpec replacing(ManagedSpec spec, ReplacementSettings settings) {
        return new ManagedSpec(
                spec.name(),
                spec.version(),
                spec.members(),
                spec.hosts(),
                spec.etcd(),
                spec.tls(),
                List.of(),
                settings,
                spec.policies());
    }

    @Test
    void takesNoActionWhenMajorityIsLost() {
        var refusal =
                WatchedCluster.of(Shape.of(HEALTHY, WIPED, WIPED).with(2))
                        .withCondition(2, Kind.DATA_LOST, Duration.ofDays(1))
                        .withCondition(3, Kind.DATA_LOST, Duration.ofDays(1))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.QUORUM_LOST);
        assertThat(refusal.remedy().text()).contains("quorate restore plan");
    }

    @Test
    void takesNoActionOnUnconfirmedMemberList() {
        var remedies =
                Map.of(
                        Shape.of(HEALTHY, UNKNOWN, UNKNOWN).with(2),
                        readLogs("c-2", "c-3"),
                        Shape.of(HEALTHY, WIPED, UNKNOWN).with(2),
                        readLogs("c-3"),
                        Shape.of(UNKNOWN, UNKNOWN, UNKNOWN).with(3),
                        readLogs("h1", "h2", "h3"));
        for (var shape : remedies.keySet()) {
            var cluster = WatchedCluster.of(shape);
            for (var member = 1; member <= 3; member++) {
                cluster =
                        cluster.withCondition(
                                member, Kind.HOST_INSPECTION_FAILED, Duration.ofDays(3));
            }

            assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.QUORUM_UNCONFIRMED);
            assertThat(cluster.refusal().remedy().lines()).isEqualTo(remedies.get(shape));
        }
    }

    @Test
    void blamesThisMachineForProbesThatItsOverloadHasDelayed() {
        var cluster = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY);
        for (var member = 1; member <= 3; member++) {
            cluster = cluster.timedOut(member, "timed out, while " + EtcdException.OVERLOADED);
        }

        var refusal = (Refuse) cluster.repair(Instant.EPOCH);
        assertThat(refusal.error().problem())
                .contains("cannot confirm quorum, because this machine was overloaded")
                .doesNotContain("partition");
    }

    @Test
    void doesNotTreatFrozenMajorityAsLost() {
        var cluster = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY).frozen(2).frozen(3);

        assertThat(cluster.repair()).isInstanceOf(Wait.class);
        assertThat(cluster.repair(NOW.minusSeconds(60)))
                .isInstanceOfSatisfying(
                        Refuse.class,
                        refusal -> {
                            assertThat(refusal.code()).isEqualTo(ErrorCode.QUORUM_UNCONFIRMED);
                            assertThat(refusal.problem()).contains("h2, h3").doesNotContain("h1");
                            assertThat(refusal.remedy().lines()).isEqualTo(readLogs("c-2", "c-3"));
                        });
    }

    @Test
    void keepsMemberAheadMessageStableAsOthersAdvance() {
        var refusal =
                WatchedCluster.of(HEALTHY, WIPED, HEALTHY)
                        .withCondition(2, Kind.DATA_LOST, seconds(60))
                        .withAppliedIndexes(Map.of(new MemberId(2), Shape.INDEX + 7))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.MEMBER_AHEAD);
        assertThat(refusal.problem())
                .contains(Long.toString(Shape.INDEX + 7))
                .doesNotContain(Long.toString(Shape.INDEX));
    }
}
