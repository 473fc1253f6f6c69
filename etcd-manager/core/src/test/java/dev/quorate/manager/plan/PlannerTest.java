package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.first;
import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Decisions.steps;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.LEARNER;
import static dev.quorate.manager.plan.model.Shape.Condition.UNKNOWN;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;
import static dev.quorate.manager.plan.model.Shape.id;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the planner's general rules. Learners, membership changes and process control have their
/// own tests.
class PlannerTest {
    private static final Intent RECONCILE = new Intent.Reconcile();

    @Test
    void doesNothingWithoutOperation() {
        var shape = Shape.of(HEALTHY, DEAD, WIPED);
        var idle =
                new ClusterHistory(
                        Optional.empty(), List.of(), Map.of(), 3, new Incarnation("run-1"));

        var decision = new Planner().decide(shape.spec(3), shape.view(), idle, Shape.NOW);

        assertThat(decision).isInstanceOf(Converged.class);
    }

    @Test
    void convergesWhenClusterIsHealthyAndMatchesSpec() {
        assertThat(Shape.of(HEALTHY, HEALTHY, HEALTHY).decide(RECONCILE, 3))
                .isInstanceOf(Converged.class);
    }

    @Test
    void startsIntactMemberFirst() {
        assertThat(first(Shape.of(HEALTHY, HEALTHY, DEAD).decide(RECONCILE, 5)))
                .isInstanceOfSatisfying(
                        StartMember.class, start -> assertThat(start.host()).isEqualTo("h3"));
    }

    @Test
    void startsIntactMembersWithoutQuorum() {
        assertThat(first(Shape.of(HEALTHY, DEAD, WIPED).decide(RECONCILE, 3)))
                .isInstanceOfSatisfying(
                        StartMember.class, start -> assertThat(start.host()).isEqualTo("h2"));
    }

    @Test
    void startsAllMembersAfterPowerLossWithoutBootstrapping() {
        var preview = Shape.of(DEAD, DEAD, DEAD).preview(RECONCILE, 3);

        assertThat(steps(preview)).startsWith("StartMember", "StartMember", "StartMember");
        assertThat(preview.steps())
                .noneMatch(proceed ->
                        proceed.step() instanceof StartMember start
                                && start.mode() instanceof PlanStep.StartMode.Bootstrap);
    }

    @Test
    void neverStartsMemberWhoseDataIsMissing() {
        for (var wanted : List.of(1, 3, 5)) {
            var preview = Shape.of(HEALTHY, HEALTHY, WIPED).with(3).preview(RECONCILE, wanted);

            assertThat(preview.steps())
                    .noneMatch(proceed ->
                            proceed.step() instanceof StartMember start
                                    && start.member().equals("c-3"));
        }
    }

    @Test
    void reportsLostQuorumAndSuggestsRestore() {
        var decision = Shape.of(HEALTHY, WIPED, WIPED).decide(RECONCILE, 3);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_LOST);
        assertThat(((Refuse) decision).problem()).contains("c-2", "c-3");
        assertThat(((Refuse) decision).remedy().text()).contains("quorate restore plan");
    }

    @Test
    void countsUnknownMemberAsFailed() {
        assertThat(Shape.of(HEALTHY, HEALTHY, UNKNOWN).view().quorum().faultTolerance()).isZero();
    }

    @Test
    void doesNotCountLearnersTowardQuorum() {
        assertThat(Shape.of(HEALTHY, LEARNER, LEARNER).view().quorum().voters()).isOne();
    }

    @Test
    void previewHidesPlaceholderIds() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(2).preview(RECONCILE, 5);

        assertThat(preview.steps())
                .extracting(proceed -> PlanPreview.summary(proceed.step()))
                .contains("record the member ID of c-4")
                .noneMatch(summary -> summary.matches("record the member ID of .* \\(.*"));
        assertThat(PlanPreview.summary(new RecordMemberId("h1", "c-1", id(1), Shape.CLUSTER)))
                .isEqualTo("record the member ID of c-1 (0000000000000001)");
    }

    @Test
    void refusesToRestartCrashLoopingMember() {
        var decision = afterStarts(Shape.of(HEALTHY, HEALTHY, DEAD), Map.of("h3", 3));

        assertThat(refusal(decision)).isEqualTo(ErrorCode.CRASH_LOOP);
        assertThat(((Decision.Refuse) decision).remedy().text())
                .contains("quorate member replace c-3 -c c");
    }

    @Test
    void startsOtherMembersWhileOneIsCrashLooping() {
        var decision = afterStarts(Shape.of(DEAD, DEAD, DEAD), Map.of("h1", 3));

        assertThat(first(decision))
                .isEqualTo(new StartMember("h2", "c-2", new PlanStep.StartMode.Resume()));
    }

    /// Returns the next decision after the given numbers of starts in the same operation.
    private static Decision afterStarts(Shape shape, Map<String, Integer> starts) {
        var asked = shape.history(RECONCILE).open().orElseThrow();
        var open =
                new OpenOperation(
                        asked.id(), asked.intent(), asked.openedAt(), asked.lastEffectAt(), starts);
        var history =
                new ClusterHistory(
                        Optional.of(open), List.of(), Map.of(), 3, new Incarnation("run-1"));
        return new Planner().decide(shape.spec(3), shape.view(), history, Shape.NOW);
    }

    @Test
    void transfersLeadershipToNamedMember() {
        var move = new Intent.MoveLeader(id(1), Optional.of(id(3)));

        assertThat(first(Shape.of(HEALTHY, HEALTHY, HEALTHY).decide(move, 3)))
                .isEqualTo(new MoveLeader(id(1), id(3), "c-3"));
    }

    @Test
    void convergesOnceLeaderHasChanged() {
        var move = new Intent.MoveLeader(id(2), Optional.empty());

        assertThat(Shape.of(HEALTHY, HEALTHY, HEALTHY).decide(move, 3))
                .isInstanceOf(Converged.class);
    }

    /// The members still report a leader that was just removed.
    @Test
    void refusesLeadershipTransferWithoutKnownLeader() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY);
        var view = shape.view();
        var list = view.membership().orElseThrow();
        var others = list.members().subList(1, 3);
        var left = new Membership(list.clusterId(), list.raftTerm(), true, others);
        var seen = new ClusterView(view.at(), Optional.of(left), view.hosts().subList(1, 3));
        var move = shape.history(new Intent.MoveLeader(id(1), Optional.empty()));
        var later = Shape.NOW.plus(PlanContext.TIMEOUT);

        assertThat(refusal(new Planner().decide(shape.spec(3), seen, move, later)))
                .isEqualTo(ErrorCode.NO_LEADER);
    }

    @Test
    void refusesLeadershipTransferToUnhealthyMember() {
        var toTheThird = new Intent.MoveLeader(id(1), Optional.of(id(3)));
        var toAnybody = new Intent.MoveLeader(id(1), Optional.empty());

        assertThat(refusal(Shape.of(HEALTHY, HEALTHY, UNKNOWN).decide(toTheThird, 3)))
                .isEqualTo(ErrorCode.NO_SUCCESSOR);
        assertThat(refusal(Shape.of(HEALTHY).decide(toAnybody, 1)))
                .isEqualTo(ErrorCode.NO_SUCCESSOR);
    }

    @Test
    void stopsAllMembersBeforeQuarantiningData() {
        var preview = Shape.of(HEALTHY, HEALTHY, DEAD).preview(new Intent.Destroy(List.of()), 3);

        assertThat(steps(preview))
                .containsExactly(
                        "StopMember",
                        "StopMember",
                        "QuarantineData",
                        "QuarantineData",
                        "QuarantineData");
    }
}
