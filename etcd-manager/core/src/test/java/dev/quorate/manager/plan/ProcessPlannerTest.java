package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.first;
import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Decisions.steps;
import static dev.quorate.manager.plan.model.Shape.Condition.BEHIND;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests the start, stop and restart operations.
class ProcessPlannerTest {
    @Test
    void restartsFollowersFirstAndTransfersLeadershipBeforeTheLeader() {
        var restart = new Intent.Restart(List.of("h1", "h2", "h3"), false);
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).preview(restart, 3);
        assertThat(started(preview)).containsExactly("h2", "h3", "h1");
        assertThat(steps(preview))
                .containsExactly(
                        "StopMember",
                        "StartMember",
                        "StopMember",
                        "StartMember",
                        "MoveLeader",
                        "StopMember",
                        "StartMember");
    }

    @Test
    void refusesRestartWhileAnotherVoterIsDown() {
        var restart = new Intent.Restart(List.of("h2"), false);
        for (var down : List.of(DEAD, WIPED)) {
            assertThat(
                            refusal(
                                    Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, down)
                                            .decide(restart, 5)))
                    .isEqualTo(ErrorCode.VOTERS_DOWN);
        }
    }

    @Test
    void refusesToRestartOnlyVoterAndSuggestsOverride() {
        var decision = Shape.of(HEALTHY).decide(new Intent.Restart(List.of("h1"), false), 1);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_MARGIN);
        assertThat(((Refuse) decision).remedy().text())
                .startsWith(
                        "check that clients can tolerate an outage, then run:\n"
                            + "quorate member restart c-1 -c c --override quorum-margin --reason"
                            + " REASON");
    }

    @Test
    void restartsOnlyVoterWhenOutageIsAccepted() {
        var restart = new Intent.Restart(List.of("h1"), true);

        assertThat(first(Shape.of(HEALTHY).decide(restart, 1))).isInstanceOf(StopMember.class);
    }

    /// Accepting an outage does not mean stopping all members at once.
    @Test
    void waitsForRestartedMemberEvenWhenOutageIsAccepted() {
        assertThat(afterRestartOfTheFirst(Shape.of(BEHIND, HEALTHY, HEALTHY)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void restartsAllMembersWhenNoneIsHealthyAndOutageIsAccepted() {
        var next = afterRestartOfTheFirst(Shape.of(BEHIND, BEHIND, BEHIND));

        assertThat(first(next)).isEqualTo(new StopMember("h2", "c-2"));
    }

    private static Decision afterRestartOfTheFirst(Shape shape) {
        return afterStart("h1", new Intent.Restart(List.of("h1", "h2", "h3"), true), shape);
    }

    /// Returns the next decision after the member on this host has been restarted.
    private static Decision afterStart(String host, Intent.Restart restart, Shape shape) {
        var asked = shape.history(restart);
        var started = new OpenOperation("op-1", restart, Shape.NOW, Shape.NOW, Map.of(host, 1));
        var history =
                new ClusterHistory(
                        Optional.of(started),
                        asked.joins(),
                        asked.appliedIndexes(),
                        asked.namesUsed(),
                        asked.incarnation(),
                        asked.remediation());
        return new Planner().decide(shape.spec(3), shape.view(), history, Shape.NOW);
    }

    /// The host's member was replaced, and its remains cannot be quarantined.
    @Test
    void failedDiskWithoutMemberDoesNotBlockRestart() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1);
        var view = WatchedCluster.of(shape).hanging(4).view();
        var restart = new Intent.Restart(List.of("h4", "h1", "h2", "h3"), false);

        var decision = new Planner().decide(shape.spec(3), view, shape.history(restart), Shape.NOW);
        assertThat(first(decision)).isEqualTo(new StopMember("h2", "c-2"));
    }

    @Test
    void doesNotRestartMemberTwiceWhenItsStartTimeLooksOld() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);
        var restart = new Intent.Restart(List.of("h2"), false);

        assertThat(first(shape.decide(restart, 3))).isInstanceOf(StopMember.class);
        assertThat(afterStart("h2", restart, shape)).isInstanceOf(Converged.class);
    }

    @Test
    void refusesStopThatWouldLoseQuorum() {
        var stop = new Intent.Stop(List.of("h2"), false);

        assertThat(refusal(Shape.of(HEALTHY, HEALTHY, DEAD).decide(stop, 3)))
                .isEqualTo(ErrorCode.QUORUM_MARGIN);
    }

    @Test
    void refusesStopWithoutMemberList() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);
        var silent = new ClusterView(Shape.NOW, Optional.empty(), shape.view().hosts());
        var hosts = List.of("h1");

        for (var intent :
                List.of(new Intent.Stop(hosts, false), new Intent.Restart(hosts, false))) {
            var decision =
                    new Planner().decide(shape.spec(3), silent, shape.history(intent), Shape.NOW);
            assertThat(refusal(decision)).isEqualTo(ErrorCode.STALE_VIEW);
        }
        var accepted = new Intent.Stop(hosts, true);
        assertThat(
                        first(
                                new Planner()
                                        .decide(
                                                shape.spec(3),
                                                silent,
                                                shape.history(accepted),
                                                Shape.NOW)))
                .isInstanceOf(StopMember.class);
    }

    @Test
    void refusesToStartMemberWhoseDataIsMissing() {
        var decision = Shape.of(HEALTHY, HEALTHY, WIPED).decide(new Intent.Start(List.of("h3")), 3);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.DATA_LOST);
        assertThat(((Refuse) decision).remedy().text())
                .isEqualTo("quorate member replace c-3 -c c");
    }

    @Test
    void reportsUnmountedVolumeInsteadOfDataLoss() {
        var shape = Shape.of(HEALTHY, HEALTHY, WIPED);
        var away = new HostView.Diagnostics(OptionalLong.empty(), "it is on device 7:1", List.of());
        var start = new Intent.Start(List.of("h3"));

        assertThat(refusal(WatchedCluster.of(shape).withDiagnostics(3, away).decide(start)))
                .isEqualTo(ErrorCode.VOLUME_MISSING);
    }

    /// A replacement requires quorum.
    @Test
    void suggestsRestoreWhenDataAndQuorumAreLost() {
        var decision = Shape.of(HEALTHY, WIPED, WIPED).decide(new Intent.Start(List.of("h3")), 3);

        assertThat(((Refuse) decision).remedy().text()).contains("quorate restore plan");
    }

    @Test
    void refusesToStartMemberOfAnotherCluster() {
        var other =
                new DataOwner(
                        false,
                        "member x-1 of cluster x",
                        new Incarnation("r"),
                        "x-1",
                        Optional.empty(),
                        DataOwner.Stage.JOINED);
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1);
        var view =
                WatchedCluster.of(shape)
                        .host(
                                4,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                true,
                                                Optional.of(other),
                                                Optional.empty(),
                                                HostView.Data.PRESENT,
                                                Optional.empty(),
                                                at.probe()))
                        .view();
        var start = shape.history(new Intent.Start(List.of("h4")));

        var decision = new Planner().decide(shape.spec(3), view, start, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.NOT_A_MEMBER);
        assertThat(((Refuse) decision).problem()).endsWith("member x-1 of cluster x");
    }

    @Test
    void startsAllIntactMembersBeforeReportingLostOne() {
        var preview =
                Shape.of(WIPED, DEAD, DEAD).preview(new Intent.Start(List.of("h1", "h2", "h3")), 3);

        assertThat(steps(preview)).containsExactly("StartMember", "StartMember");
        assertThat(refusal(preview.end())).isEqualTo(ErrorCode.DATA_LOST);
    }

    /// Until the others are healthy, it is unknown whether that member still belongs to the
    /// cluster.
    @Test
    void readOnlyDiskDoesNotBlockStartingOtherMembers() {
        var shape = Shape.of(DEAD, DEAD, DEAD, DEAD);
        var view = WatchedCluster.of(shape).readOnly(1).view();
        var start = new Intent.Start(List.of("h1", "h2", "h3", "h4"));

        for (var intent : List.of(start, new Intent.Reconcile())) {
            var preview = PlanPreview.of(shape.spec(3), view, shape.history(intent), Shape.NOW);

            assertThat(started(preview)).containsExactly("h2", "h3", "h4");
            assertThat(preview.end()).isInstanceOf(Converged.class);
        }
    }

    /// Only the parent directory may be read-only, so etcd may still start.
    @Test
    void startsMemberOnReadOnlyDiskWhenQuorumNeedsIt() {
        var shape = Shape.of(DEAD, WIPED, DEAD);
        var view = WatchedCluster.of(shape).readOnly(1).view();
        var start = new Intent.Start(List.of("h1", "h2", "h3"));

        for (var intent : List.of(start, new Intent.Reconcile())) {
            var preview = PlanPreview.of(shape.spec(3), view, shape.history(intent), Shape.NOW);

            assertThat(started(preview)).startsWith("h3", "h1");
        }
    }

    /// Lists the hosts whose members the plan starts, in order.
    private static List<String> started(PlanPreview preview) {
        return preview.steps().stream()
                .map(Decision.Proceed::step)
                .filter(StartMember.class::isInstance)
                .map(step -> ((StartMember) step).host())
                .toList();
    }

    @Test
    void reportsHowManyMoreMembersQuorumNeeds() {
        var preview = Shape.of(DEAD, DEAD, DEAD).preview(new Intent.Start(List.of("h1")), 3);

        assertThat(steps(preview)).containsExactly("StartMember");
        assertThat(((Converged) preview.end()).reason()).contains("needs 1 more");
    }
}
