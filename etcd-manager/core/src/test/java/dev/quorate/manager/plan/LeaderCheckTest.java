package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.first;
import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.LEARNER;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;
import static dev.quorate.manager.plan.model.Shape.NOW;
import static dev.quorate.manager.plan.model.Shape.id;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Problem;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.DataComparison;
import dev.quorate.manager.plan.model.DataEvidence;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decisions;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.preview.PlanPreview;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests the rule for a leader in doubt. Member 1 is the leader.
class LeaderCheckTest {
    private static final Shape ONE_LOST = Shape.of(HEALTHY, HEALTHY, WIPED);
    private static final Shape THREE = Shape.of(HEALTHY, HEALTHY, HEALTHY);
    private static final Shape FIVE = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, WIPED);
    private static final Intent REPAIR = new Intent.Repair();
    private static final Intent APPLY = new Intent.Reconcile();

    private static Intent replace(int member) {
        return new Intent.Replace(id(member), Optional.empty());
    }

    private static DataEvidence differing(boolean majority, int... members) {
        var comparison =
                new DataComparison(
                        DataComparison.FORMAT,
                        NOW,
                        16,
                        Arrays.stream(members).mapToObj(Shape::id).toList(),
                        majority);
        return new DataEvidence(
                Optional.of(comparison),
                Optional.of(new DataEvidence.Attempt(id(1), NOW, Optional.empty())));
    }

    private static DataEvidence failed(DataEvidence earlier) {
        return new DataEvidence(
                earlier.comparison(),
                Optional.of(
                        new DataEvidence.Attempt(
                                id(1), NOW, Optional.of(new Problem("permission denied")))));
    }

    private static Decision afterComparison(Shape shape, Intent intent, DataEvidence evidence) {
        return decide(shape, shape.history(intent).with(evidence), NOW);
    }

    private static ClusterHistory newRun(Shape shape, Intent intent) {
        ClusterHistory known = shape.history(intent);
        return new ClusterHistory(
                Optional.of(new OpenOperation("op-1", intent, NOW, NOW, Map.of())),
                known.joins(),
                Map.of(),
                known.namesUsed(),
                known.incarnation(),
                known.remediation());
    }

    private static Decision decide(Shape shape, ClusterHistory history, Instant now) {
        return new Planner().decide(shape.spec(shape.members().size()), shape.view(), history, now);
    }

    @Test
    void comparesOnceBeforeTheFirstChange() {
        var preview =
                PlanPreview.of(ONE_LOST.spec(3), ONE_LOST.view(), newRun(ONE_LOST, APPLY), NOW);

        assertThat(Decisions.steps(preview))
                .startsWith("CompareData", "RemoveMember")
                .containsOnlyOnce("CompareData")
                .contains("PromoteLearner");
    }

    @Test
    void comparesTheSuccessorOfAReplacedLeader() {
        ClusterHistory history = newRun(THREE, replace(1)).with(differing(true, 1));

        var preview = PlanPreview.of(THREE.spec(3), THREE.view(), history, NOW);

        assertThat(Decisions.steps(preview))
                .startsWith("MoveLeader", "CompareData", "RemoveMember");
        assertThat(preview.end()).isInstanceOf(Decision.Converged.class);
    }

    @Test
    void transfersLeadershipToAMemberOfTheMajority() {
        Shape five = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY);

        assertThat(first(afterComparison(five, replace(1), differing(true, 1, 2))))
                .isInstanceOfSatisfying(
                        PlanStep.MoveLeader.class,
                        move -> assertThat(move.to()).isNotEqualTo(id(2)));
    }

    @Test
    void namesNeitherOfTwoVotersThatDisagree() {
        var refusal = (Refuse) afterComparison(ONE_LOST, REPAIR, differing(false, 1, 2));

        assertThat(refusal.code()).isEqualTo(ErrorCode.LEADER_IN_DOUBT);
        assertThat(refusal.problem()).contains("c-1, c-2 differs, and no majority agrees");
        assertThat(refusal.remedy().text())
                .contains("--latest --in-place", "snapshot save", "--from-file")
                .doesNotContain("c-1", "c-2", "member replace");
    }

    @Test
    void advisesReplacingALeaderThatTheMajorityContradicts() {
        var refusal = (Refuse) afterComparison(FIVE, APPLY, differing(true, 1));

        assertThat(refusal.remedy().text()).isEqualTo("quorate member replace c-1 -c c");
    }

    @Test
    void proceedsIfTheMajorityAgreesWithTheLeader() {
        assertThat(first(afterComparison(FIVE, APPLY, differing(true, 2))))
                .isInstanceOf(PlanStep.RemoveMember.class);
        assertThat(first(afterComparison(THREE, replace(2), differing(true, 2))))
                .isInstanceOf(PlanStep.RemoveMember.class);
    }

    @Test
    void keepsAVoterThatTheMajorityNeeds() {
        var refusal = (Refuse) afterComparison(THREE, replace(3), differing(true, 2));

        assertThat(refusal.problem()).startsWith("cannot remove c-3");
        assertThat(refusal.remedy().text()).isEqualTo("quorate member replace c-2 -c c");
    }

    @Test
    void scalingDownRemovesTheMembersThatDiffer() {
        Shape five = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY);
        ClusterHistory history = five.history(APPLY).with(differing(true, 1, 2));

        var preview = PlanPreview.of(five.spec(3), five.view(), history, NOW);

        assertThat(removed(preview)).containsExactly("c-2", "c-1");
    }

    @Test
    void refusesARemovalThatLeavesNoMajority() {
        ClusterHistory history = THREE.history(new Intent.Remove(id(3))).with(differing(true, 2));

        assertThat(refusal(new Planner().decide(THREE.spec(2), THREE.view(), history, NOW)))
                .isEqualTo(ErrorCode.LEADER_IN_DOUBT);
    }

    @Test
    void removesALostVoterBeforeTheWrongLeader() {
        ClusterHistory history = FIVE.history(replace(1)).with(differing(true, 1));

        var preview = PlanPreview.of(FIVE.spec(5), FIVE.view(), history, NOW);

        assertThat(removed(preview)).containsExactly("c-5", "c-1");
        assertThat(preview.steps()).allMatch(next -> next.after().faultTolerance() > 0);
        assertThat(preview.end()).isInstanceOf(Decision.Converged.class);
    }

    private static List<String> removed(PlanPreview preview) {
        return preview.steps().stream()
                .map(Decision.Proceed::step)
                .filter(PlanStep.RemoveMember.class::isInstance)
                .map(step -> ((PlanStep.RemoveMember) step).member())
                .toList();
    }

    @Test
    void aFailedComparisonBlocksOnlyIfDamageIsKnown() {
        assertThat(first(afterComparison(FIVE, APPLY, failed(DataEvidence.NONE))))
                .isInstanceOf(PlanStep.RemoveMember.class);
        assertThat((Refuse) afterComparison(FIVE, APPLY, failed(differing(true, 2))))
                .extracting(Refuse::problem)
                .asString()
                .contains("the data of c-2 differs", "permission denied");
    }

    @Test
    void aMismatchEndsWithTheRemovalOfItsMember() {
        assertThat(first(afterComparison(ONE_LOST, APPLY, failed(differing(false, 1, 9)))))
                .isInstanceOf(PlanStep.RemoveMember.class);
    }

    @Test
    void removesALearnerWhoseLeaderIsInDoubt() {
        Shape joining = Shape.of(HEALTHY, HEALTHY, LEARNER);

        assertThat(first(afterComparison(joining, APPLY, differing(false, 1, 2))))
                .isEqualTo(new PlanStep.RemoveMember(id(3), "c-3"));
    }

    @Test
    void promotesBesideAWrongMemberOnlyWhatWasAddedAfterTheComparison() {
        Shape joining = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, LEARNER);
        ClusterHistory resumed = joining.history(APPLY).with(differing(true, 2));
        var addition = new PlanStep.AddLearner("h5", "c-5", Shape.host(5).peerUrl());
        var added =
                new ClusterHistory(
                        resumed.open().map(open -> open.withDone(List.of(addition))),
                        resumed.joins(),
                        Map.of(),
                        resumed.namesUsed(),
                        resumed.incarnation(),
                        resumed.remediation());

        assertThat(first(decide(joining, resumed, NOW))).isInstanceOf(PlanStep.RemoveMember.class);
        assertThat(first(decide(joining, added.with(resumed.evidence()), NOW)))
                .isInstanceOf(PlanStep.PromoteLearner.class);
    }

    @Test
    void onlyTheDaemonWaitsBeforeItComparesAgain() {
        DataEvidence tie = differing(false, 1, 2);
        ClusterHistory daemon = newRun(ONE_LOST, REPAIR).with(tie);

        assertThat(refusal(decide(ONE_LOST, daemon, NOW))).isEqualTo(ErrorCode.LEADER_IN_DOUBT);
        assertThat(first(decide(ONE_LOST, daemon, NOW.plus(LeaderCheck.REPEAT_AFTER))))
                .matches(PlanStep::comparesLeader);
        assertThat(first(decide(ONE_LOST, newRun(ONE_LOST, APPLY).with(tie), NOW)))
                .matches(PlanStep::comparesLeader);
    }
}
