package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decided.first;
import static dev.quorate.manager.plan.model.Decided.refusal;
import static dev.quorate.manager.plan.model.Decided.steps;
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
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// What a person starts, stops and restarts.
class ProcessPlannerTest {
    @Test
    void restartsOneMemberAfterTheOtherTheLeaderAfterItsHandOver() {
        var hosts = List.of("h1", "h2", "h3");
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);

        var decision = shape.decide(new Intent.Restart(hosts, false), 3);

        assertThat(first(decision)).isInstanceOf(MoveLeader.class);
    }

    @Test
    void doesNotRestartTheOnlyVoterUnaskedAndSaysHowToAsk() {
        var decision = Shape.of(HEALTHY).decide(new Intent.Restart(List.of("h1"), false), 1);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_MARGIN);
        assertThat(((Refuse) decision).remedy())
                .startsWith("if that outage is meant: quorate member restart c-1 -c c --override");
    }

    @Test
    void restartsTheOnlyVoterWhenItsOutageIsAccepted() {
        var restart = new Intent.Restart(List.of("h1"), true);

        assertThat(first(Shape.of(HEALTHY).decide(restart, 1))).isInstanceOf(StopMember.class);
    }

    /// To accept the outage of one is not to accept that of all at once.
    @Test
    void theNextIsNotStoppedBeforeTheFirstServesAgainWhateverIsAccepted() {
        assertThat(afterRestartOfTheFirst(Shape.of(BEHIND, HEALTHY, HEALTHY)))
                .isInstanceOf(Wait.class);
    }

    @Test
    void whereNobodyServesAllAreRestartedWhenThatIsAccepted() {
        var next = afterRestartOfTheFirst(Shape.of(BEHIND, BEHIND, BEHIND));

        assertThat(first(next)).isEqualTo(new StopMember("h2", "c-2"));
    }

    private static Decision afterRestartOfTheFirst(Shape shape) {
        return afterStart("h1", new Intent.Restart(List.of("h1", "h2", "h3"), true), shape);
    }

    /// What comes next once the restart has started the member on this host again.
    private static Decision afterStart(String host, Intent.Restart restart, Shape shape) {
        var asked = shape.asking(restart);
        var started = new OpenOperation("op-1", restart, Shape.NOW, Shape.NOW, Map.of(host, 1));
        var history =
                new ClusterHistory(
                        Optional.of(started),
                        asked.joins(),
                        asked.appliedIndexes(),
                        asked.namesUsed(),
                        asked.incarnation(),
                        asked.vigil());
        return new Planner().decide(shape.spec(3), shape.view(), history, Shape.NOW);
    }

    /// Its member has been replaced, and what is left there cannot be set aside.
    @Test
    void aDeadDiskWithoutAMemberKeepsNobodyFromBeingRestarted() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1);
        var view = WatchedCluster.of(shape).hanging(4).view();
        var restart = new Intent.Restart(List.of("h4", "h1", "h2", "h3"), false);

        var decision = new Planner().decide(shape.spec(3), view, shape.asking(restart), Shape.NOW);

        assertThat(first(decision)).isInstanceOf(MoveLeader.class);
    }

    @Test
    void restartsNobodyTwiceWhoSeemsToHaveStartedBeforeItWasAsked() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);
        var restart = new Intent.Restart(List.of("h2"), false);

        assertThat(first(shape.decide(restart, 3))).isInstanceOf(StopMember.class);
        assertThat(afterStart("h2", restart, shape)).isInstanceOf(Converged.class);
    }

    @Test
    void doesNotStopAMemberThatTheQuorumNeeds() {
        var stop = new Intent.Stop(List.of("h2"), false);

        assertThat(refusal(Shape.of(HEALTHY, HEALTHY, DEAD).decide(stop, 3)))
                .isEqualTo(ErrorCode.QUORUM_MARGIN);
    }

    @Test
    void stopsNobodyWhileNoMemberSaysWhoTheVotersAre() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);
        var silent = new ClusterView(Shape.NOW, Optional.empty(), shape.view().hosts());
        var hosts = List.of("h1");

        for (var intent :
                List.of(new Intent.Stop(hosts, false), new Intent.Restart(hosts, false))) {
            var decision =
                    new Planner().decide(shape.spec(3), silent, shape.asking(intent), Shape.NOW);
            assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_UNKNOWN);
        }
        var accepted = new Intent.Stop(hosts, true);
        assertThat(
                        first(
                                new Planner()
                                        .decide(
                                                shape.spec(3),
                                                silent,
                                                shape.asking(accepted),
                                                Shape.NOW)))
                .isInstanceOf(StopMember.class);
    }

    @Test
    void refusesToStartAMemberWhoseDataIsGone() {
        var decision = Shape.of(HEALTHY, HEALTHY, WIPED).decide(new Intent.Start(List.of("h3")), 3);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.DATA_LOST);
        assertThat(((Refuse) decision).remedy()).isEqualTo("quorate member replace c-3 -c c");
    }

    @Test
    void callsNoDataLostWhoseVolumeIsNotMounted() {
        var shape = Shape.of(HEALTHY, HEALTHY, WIPED);
        var away = new HostView.Signs(OptionalLong.empty(), "it is on device 7:1", List.of());
        var start = new Intent.Start(List.of("h3"));

        assertThat(refusal(WatchedCluster.of(shape).showing(3, away).asked(start)))
                .isEqualTo(ErrorCode.VOLUME_MISSING);
    }

    /// Nobody is replaced without one.
    @Test
    void leadsToARestoreWhereTheQuorumIsGoneWithTheData() {
        var decision = Shape.of(HEALTHY, WIPED, WIPED).decide(new Intent.Start(List.of("h3")), 3);

        assertThat(((Refuse) decision).remedy()).contains("quorate restore plan");
    }

    @Test
    void startsNoMemberOfAnotherCluster() {
        var other =
                new DataOwner(
                        false,
                        "member x-1 of cluster x",
                        "r",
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
                                                at.host(),
                                                true,
                                                Optional.of(other),
                                                Optional.empty(),
                                                HostView.Data.PRESENT,
                                                Optional.empty(),
                                                at.answer()))
                        .view();
        var start = shape.asking(new Intent.Start(List.of("h4")));

        var decision = new Planner().decide(shape.spec(3), view, start, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.NOT_A_MEMBER);
        assertThat(((Refuse) decision).hazard()).endsWith("member x-1 of cluster x");
    }

    @Test
    void startsAllThatIsIntactBeforeItSaysWhatIsNot() {
        var preview =
                Shape.of(WIPED, DEAD, DEAD).preview(new Intent.Start(List.of("h1", "h2", "h3")), 3);

        assertThat(steps(preview)).containsExactly("StartMember", "StartMember");
        assertThat(refusal(preview.end())).isEqualTo(ErrorCode.DATA_LOST);
    }

    /// Nobody tells before the others serve whether the cluster still has the member there.
    @Test
    void aReadOnlyDiskKeepsNobodyElseFromBeingStarted() {
        var shape = Shape.of(DEAD, DEAD, DEAD, DEAD);
        var view = WatchedCluster.of(shape).readOnly(1).view();
        var start = new Intent.Start(List.of("h1", "h2", "h3", "h4"));

        for (var intent : List.of(start, new Intent.Reconcile())) {
            var preview = PlanPreview.of(shape.spec(3), view, shape.asking(intent), Shape.NOW);

            assertThat(started(preview)).containsExactly("h2", "h3", "h4");
            assertThat(preview.end()).isInstanceOf(Converged.class);
        }
    }

    /// Its directory alone may be closed to changes: etcd may start there.
    @Test
    void startsAMemberOnAReadOnlyDiskWhereTheQuorumNeedsIt() {
        var shape = Shape.of(DEAD, WIPED, DEAD);
        var view = WatchedCluster.of(shape).readOnly(1).view();
        var start = new Intent.Start(List.of("h1", "h2", "h3"));

        for (var intent : List.of(start, new Intent.Reconcile())) {
            var preview = PlanPreview.of(shape.spec(3), view, shape.asking(intent), Shape.NOW);

            assertThat(started(preview)).startsWith("h3", "h1");
        }
    }

    /// The hosts whose members a plan starts, in its order.
    private static List<String> started(PlanPreview preview) {
        return preview.steps().stream()
                .map(Decision.Proceed::step)
                .filter(StartMember.class::isInstance)
                .map(step -> ((StartMember) step).host())
                .toList();
    }

    @Test
    void startsOneOfManyDeadMembersAndSaysHowManyTheQuorumStillNeeds() {
        var preview = Shape.of(DEAD, DEAD, DEAD).preview(new Intent.Start(List.of("h1")), 3);

        assertThat(steps(preview)).containsExactly("StartMember");
        assertThat(((Converged) preview.end()).reason()).contains("needs 1 more");
    }
}
