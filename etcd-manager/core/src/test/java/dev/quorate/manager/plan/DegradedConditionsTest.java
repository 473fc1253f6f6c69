package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Diagnostics;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests that problems which need an operator are reported with a remedy and not repaired
/// automatically.
class DegradedConditionsTest {
    @Test
    void waitsForUnmountedVolume() {
        var away = new Diagnostics(OptionalLong.empty(), "it lay on device 8:17", List.of());
        var refusal =
                WatchedCluster.of(HEALTHY, WIPED, HEALTHY)
                        .withDiagnostics(2, away)
                        .withCondition(2, Kind.DATA_LOST, Duration.ofDays(9))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.VOLUME_MISSING);
        assertThat(refusal.problem()).contains("c-2", "8:17");
    }

    /// Device numbers can change after a reboot. All other steps take precedence.
    @Test
    void recordsNewDeviceNumberOfVolume() {
        var renumbered = new Diagnostics(OptionalLong.empty(), "it lay on device 8:17", List.of());
        var healthy = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY).withDiagnostics(1, renumbered);
        var lacking =
                WatchedCluster.of(HEALTHY, HEALTHY, WIPED)
                        .withDiagnostics(1, renumbered)
                        .withCondition(3, Kind.DATA_LOST, Duration.ofDays(9));

        assertThat(healthy.step()).isInstanceOf(RecordMemberId.class);
        assertThat(healthy.preview().end()).isInstanceOf(Converged.class);
        assertThat(lacking.step()).isInstanceOf(RemoveMember.class);
    }

    @Test
    void waitsWhenMemberRecordAndDataAreBothMissing() {
        var refusal =
                WatchedCluster.of(HEALTHY, WIPED, HEALTHY)
                        .host(2, _ -> Shape.vacant(2))
                        .withCondition(2, Kind.DATA_LOST, Duration.ofDays(9))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.RECORD_MISMATCH);
        assertThat(refusal.remedy().text()).contains("member replace c-2");
    }

    @Test
    void leavesUnreadableDirectoryToOperator() {
        var refusal =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .host(
                                2,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                true,
                                                at.dataOwner(),
                                                Optional.empty(),
                                                HostView.Data.UNREADABLE,
                                                Optional.empty(),
                                                at.probe()))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.NOT_STARTED);
        assertThat(refusal.remedy().text()).contains("chown -R USER /data/2", "member replace c-2");
    }

    @Test
    void reconcileDoesNotReplaceMemberWhoseDiskMayBeUnmounted() {
        var shape = Shape.of(HEALTHY, WIPED, HEALTHY);
        var away = WatchedCluster.of(shape).host(2, _ -> Shape.vacant(2)).view();
        var converging = shape.history(new Intent.Reconcile());

        assertThat(refusal(new Planner().decide(shape.spec(3), away, converging, Shape.NOW)))
                .isEqualTo(ErrorCode.RECORD_MISMATCH);
    }

    @Test
    void leavesVoterAddedOutsideQuorateToOperator() {
        var refusal = WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY).refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.TOO_MANY_VOTERS);
        assertThat(refusal.remedy().text()).isEqualTo("quorate cluster apply -c c");
    }

    @Test
    void reportsFlagDrift() {
        var drift =
                new Diagnostics(
                        OptionalLong.empty(), "", List.of("--debug=true is not in the spec"));
        var refusal =
                WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY).withDiagnostics(2, drift).refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.DRIFT);
        assertThat(refusal.problem()).contains("c-2", "--debug=true");
        assertThat(refusal.remedy().text()).contains("member restart c-2");
    }

    @Test
    void reportsVersionDriftWithoutAdvisingADowngrade() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);
        var refusal = WatchedCluster.of(shape).withSpec(shape.on("3.6.11").spec(3)).refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.DRIFT);
        assertThat(refusal.problem()).contains("etcd version is 3.6.18, expected 3.6.11");
        assertThat(refusal.remedy().text()).isEqualTo("quorate cluster upgrade 3.6.18 -c c");
    }

    @Test
    void reportsHealthyMemberWithoutMemberRecord() {
        var refusal =
                WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY)
                        .host(
                                2,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                true,
                                                Optional.empty(),
                                                at.runningSince(),
                                                at.data(),
                                                Optional.empty(),
                                                at.probe()))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.RECORD_MISMATCH);
        assertThat(refusal.problem()).startsWith("c-2 is healthy");
        assertThat(refusal.remedy().text()).isEqualTo("quorate member replace c-2 -c c");
    }

    @Test
    void reportsDuplicateMember() {
        var copy =
                new HostView.ExitCause(true, false, "the directory contains the data of member 7");
        var refusal =
                WatchedCluster.of(HEALTHY, HEALTHY, HEALTHY)
                        .frozen(2)
                        .host(2, at -> at.withExitCause(copy))
                        .withCondition(2, Kind.UNRESPONSIVE, Duration.ofDays(1))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.DUPLICATE_MEMBER);
        assertThat(refusal.problem()).contains("c-2", "the data of member 7");
        assertThat(refusal.remedy().text())
                .startsWith("quorate member stop c-2 -c c\nquorate member replace");
    }

    @Test
    void reportsForeignMemberRecordOnMembersHost() {
        var others =
                new DataOwner(
                        false,
                        "an unreadable member record",
                        Incarnation.NONE,
                        "",
                        Optional.empty(),
                        Stage.JOINED);
        var refusal =
                WatchedCluster.of(HEALTHY, DEAD, HEALTHY)
                        .host(
                                2,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                true,
                                                Optional.of(others),
                                                Optional.empty(),
                                                at.data(),
                                                Optional.empty(),
                                                at.probe()))
                        .refusal();

        assertThat(refusal.code()).isEqualTo(ErrorCode.RECORD_MISMATCH);
        assertThat(refusal.problem()).contains("an unreadable member record");
    }
}
