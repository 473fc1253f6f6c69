package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

/// Tests that etcd's alarms are explained and never cause a replacement.
class AlarmDiagnosisTest {
    private static final String STOP_WRITER_FIRST =
            """
            quorate cluster top -c c  # shows who fills the database; stop that writer first
            quorate cluster defrag -c c\
            """;

    private static final MemberId REMOVED = new MemberId(9);

    private static final String COMPARE_FIRST =
            """
            quorate etcdctl -c c -- endpoint hashkv --cluster  # the alarm may name a healthy member
            quorate member replace MEMBER -c c  # each member whose hash differs from the majority
            quorate etcdctl -c c -- alarm disarm  # once all hashes are equal
            quorate restore plan -c c --latest --as c-new --local %d  # or if no majority agrees\
            """;

    @Test
    void explainsFullDatabaseWithoutReplacingMembers() {
        var refusal =
                alarmed(WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY), "NOSPACE", 1, 2, 3).refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.NOSPACE);
        assertThat(refusal.problem()).contains("2 GiB", "no data is lost");
        assertThat(refusal.remedy().text()).isEqualTo(STOP_WRITER_FIRST);
    }

    @Test
    void refusesUpgradeButNotAChangeOfTheQuota() {
        var full = alarmed(WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY), "NOSPACE", 1, 2, 3);
        var settings = TestMemberSettings.of(full.spec());
        assertThat(full.decide(new Intent.Rollout(settings, settings, true, false)))
                .isInstanceOfSatisfying(
                        Decision.Refuse.class,
                        refuse -> assertThat(refuse.code()).isEqualTo(ErrorCode.NOSPACE));
        assertThat(full.decide(new Intent.Rollout(settings, settings, false, false)))
                .isInstanceOf(Decision.Converged.class);
    }

    /// etcd's periodic check names a healthy follower if the leader's data is wrong.
    @Test
    void comparesTheMembersEvenIfTheAlarmNamesOne() {
        var refusal = alarmed(WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY), "CORRUPT", 2).refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.CORRUPT);
        assertThat(refusal.remedy().text()).isEqualTo(COMPARE_FIRST.formatted(3));
    }

    @Test
    void keepsAllCopiesWhenTheCorrectOneIsUnknown() {
        var two = Shape.of(HEALTHY, HEALTHY);
        var ofTwo = WatchedCluster.of(two).withSpec(two.spec(2));
        var ofThree = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY);

        for (var cluster :
                List.of(alarmed(ofTwo, "CORRUPT", 2), alarmed(ofThree, "CORRUPT", 2, 3))) {
            var refusal = cluster.refusal();
            assertThat(refusal.code()).isEqualTo(ErrorCode.CORRUPT);
            assertThat(refusal.problem()).contains("does not show which copy is correct");
            assertThat(refusal.remedy().text())
                    .isEqualTo(COMPARE_FIRST.formatted(cluster.spec().membersForNewCluster()));
        }
    }

    /// The alarm names no member if no majority agrees, and never names one in etcd 3.5.
    @Test
    void keepsAllCopiesWhenAlarmNamesNoMember() {
        var healthy = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY);
        var noMember = "alarm:CORRUPT ";

        for (var errors :
                List.of(List.of(noMember), List.of(noMember, "memberID:2 alarm:CORRUPT "))) {
            var refusal = healthy.host(1, at -> withErrors(at, errors)).refusal();
            assertThat(refusal.code()).isEqualTo(ErrorCode.CORRUPT);
            assertThat(refusal.problem())
                    .contains("rejects writes", "does not show which copy is correct");
            assertThat(refusal.remedy().text())
                    .startsWith("quorate etcdctl -c c -- endpoint hashkv --cluster");
        }
    }

    /// Otherwise the cluster would be reported as healthy while it rejects every write.
    @Test
    void reportsAlarmOfRemovedMember() {
        var healthy = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY);

        for (var alarm : List.of("NOSPACE", "CORRUPT")) {
            var refusal = healthy.host(1, at -> withAlarm(at, alarm, REMOVED)).refusal();
            assertThat(refusal.code().name()).isEqualTo(alarm);
            assertThat(refusal.problem()).contains("rejects writes", "removed member");
            assertThat(refusal.remedy().text())
                    .isEqualTo(
                            alarm.equals("NOSPACE")
                                    ? STOP_WRITER_FIRST
                                    : COMPARE_FIRST.formatted(3));
        }
    }

    /// A partitioned member does not learn that an alarm was disarmed.
    @Test
    void ignoresAlarmReportedByMemberWithoutQuorum() {
        var cluster =
                WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY)
                        .host(3, at -> answering(at, cutOff(at.answered().orElseThrow())))
                        .host(3, at -> withAlarm(at, "NOSPACE", new MemberId(1)));

        assertThat(cluster.repair().toString()).doesNotContain("NOSPACE");
    }

    @Test
    void reportsAlarmWhileMemberIsStopped() {
        var stopped = WatchedCluster.of(HEALTHY, DEAD, HEALTHY).stopped("c-2");

        for (var alarm : List.of("NOSPACE", "CORRUPT")) {
            assertThat(alarmed(stopped, alarm, 1, 3).refusal().code().name()).isEqualTo(alarm);
        }
    }

    @Test
    void alarmDoesNotBlockReplacementOfLostMember() {
        var lost =
                WatchedCluster.of(HEALTHY, WIPED, HEALTHY)
                        .withCondition(2, Kind.DATA_LOST, Duration.ofSeconds(10));

        assertThat(alarmed(lost, "NOSPACE", 1, 3).step()).isInstanceOf(RemoveMember.class);
    }

    private static WatchedCluster alarmed(WatchedCluster cluster, String alarm, int... hosts) {
        var changed = cluster;
        for (var host : hosts) {
            changed =
                    changed.host(
                            host, at -> withAlarm(at, alarm, at.answered().orElseThrow().member()));
        }
        return changed;
    }

    private static HostView withAlarm(HostView at, String alarm, MemberId raisedBy) {
        return answering(at, withAlarm(at.answered().orElseThrow(), alarm, raisedBy));
    }

    private static HostView withErrors(HostView at, List<String> errors) {
        return answering(at, withStatus(at.answered().orElseThrow(), true, errors));
    }

    private static HostView answering(HostView at, Answered said) {
        return new HostView(
                at.spec(),
                true,
                at.dataOwner(),
                at.runningSince(),
                at.data(),
                at.exitCause(),
                said);
    }

    private static Answered cutOff(Answered said) {
        return withStatus(said, false, List.of());
    }

    private static Answered withAlarm(Answered said, String alarm, MemberId raisedBy) {
        var id = Long.toUnsignedString(raisedBy.value());
        return withStatus(
                said, said.linearizable(), List.of("memberID:%s alarm:%s ".formatted(id, alarm)));
    }

    private static Answered withStatus(Answered said, boolean linearizable, List<String> errors) {
        return new Answered(
                said.member(),
                said.clusterId(),
                said.leader(),
                said.learner(),
                said.raftTerm(),
                said.raftIndex(),
                said.appliedIndex(),
                said.revision(),
                said.version(),
                said.storageVersion(),
                said.dbSize(),
                said.dbSizeInUse(),
                linearizable,
                said.serializable(),
                said.alarms(),
                errors);
    }
}
