package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Shape.Condition.BEHIND;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.LEARNER;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberSettings;
import dev.quorate.manager.plan.model.RolloutTurn;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;

/// Tests the decisions of an upgrade from etcd 3.6.18.
class RolloutPlannerTest {
    private static final Shape THREE = Shape.of(HEALTHY, HEALTHY, HEALTHY);
    private static final Shape ONE_DOWN = Shape.of(HEALTHY, HEALTHY, DEAD);

    @Test
    void upgradesFollowersFirstAndTransfersLeadership() {
        var preview = preview(THREE, "3.7.5", 6);

        assertThat(steps(preview))
                .containsExactly(
                        "stop c-2 on h2",
                        "start c-2 on h2 with etcd 3.7.5",
                        "stop c-3 on h3",
                        "start c-3 on h3 with etcd 3.7.5",
                        "transfer leadership to c-2",
                        "stop c-1 on h1",
                        "start c-1 on h1 with etcd 3.7.5");
        assertThat(preview.end()).isEqualTo(new Decision.Converged("3/3 members run etcd 3.7.5"));
    }

    @Test
    void enablesDowngradeOnlyIfClusterVersionWasRaised() {
        assertThat(steps(preview(THREE, "3.5.37", 6)))
                .hasSize(8)
                .startsWith("enable the downgrade to etcd 3.5.37");
        assertThat(steps(preview(THREE, "3.5.37", 5))).hasSize(7).startsWith("stop c-2 on h2");
    }

    @Test
    void waitsUntilEveryMemberReportsTheClusterVersion() {
        var history = history(THREE, "3.6.18");

        assertThat(decide(THREE, history, new ClusterVersion(5, 6, false), 0))
                .isInstanceOf(Wait.class);
        assertThat(((Refuse) decide(THREE, history, ClusterVersion.of(5), 61)).code())
                .isEqualTo(ErrorCode.ROLLOUT_FAILED);
        assertThat(step(decide(THREE, history, new ClusterVersion(5, 5, true), 0)))
                .isEqualTo("cancel the downgrade");
    }

    @Test
    void refusesToBeginWithMemberDownOrLearnerOrSingleVoter() {
        assertThat(((Refuse) preview(ONE_DOWN, "3.7.5", 6).end()).remedy().text())
                .isEqualTo("quorate member start c-3 -c c");
        assertThat(
                        ((Refuse)
                                        preview(
                                                        Shape.of(
                                                                HEALTHY, HEALTHY, HEALTHY, LEARNER),
                                                        "3.7.5",
                                                        6)
                                                .end())
                                .problem())
                .endsWith("c-4 is a learner");
        assertThat(((Refuse) preview(Shape.of(HEALTHY), "3.7.5", 6).end()).remedy().text())
                .startsWith(
                        "check that clients can tolerate an outage, then run:\n"
                            + "quorate cluster upgrade 3.7.5 -c c --override quorum-margin --reason"
                            + " REASON");
    }

    @Test
    void startsMemberWhoseTurnWasInterrupted() {
        assertThat(step(decide(ONE_DOWN, inTurn(ONE_DOWN, 0), ClusterVersion.of(6), 0)))
                .isEqualTo("start c-3 on h3 with etcd 3.7.5");
    }

    @Test
    void rollsBackOnlyWhileClusterVersionIsNotRaised() {
        var history = inTurn(ONE_DOWN, 1);

        assertThat(step(decide(ONE_DOWN, history, ClusterVersion.of(6), 0)))
                .isEqualTo("start c-3 on h3 with etcd 3.6.18");
        assertThat(step(decide(ONE_DOWN, history, new ClusterVersion(6, 7, false), 0)))
                .isEqualTo("start c-3 on h3");
        assertThat(new Planner().decide(ONE_DOWN.spec(3), ONE_DOWN.view(), history, Shape.NOW))
                .as("the cluster version is unknown")
                .isInstanceOf(Wait.class);
    }

    @Test
    void stopsMemberThatHangsOnlyIfItCanBeRolledBack() {
        var shape = Shape.of(HEALTHY, HEALTHY, BEHIND);
        var history = inTurn(shape, 1);

        assertThat(decide(shape, history, ClusterVersion.of(6), 59)).isInstanceOf(Wait.class);
        assertThat(step(decide(shape, history, ClusterVersion.of(6), 61)))
                .isEqualTo("stop c-3 on h3");
        assertThat(((Refuse) decide(shape, history, ClusterVersion.of(7), 61)).problem())
                .contains("cannot be rolled back");
    }

    private static ClusterHistory history(Shape shape, String target) {
        var from = TestMemberSettings.of(shape.spec(3));
        return shape.history(
                new Intent.Rollout(
                        from,
                        new MemberSettings(EtcdVersion.parse(target), from.etcd()),
                        true,
                        false));
    }

    private static ClusterHistory inTurn(Shape shape, int starts) {
        return history(shape, "3.7.5").withTurn(Optional.of(new RolloutTurn("h3", starts, "")));
    }

    private static Decision decide(
            Shape shape, ClusterHistory history, ClusterVersion version, int seconds) {
        return new Planner()
                .decide(
                        shape.spec(3),
                        shape.view().withVersion(Optional.of(version)),
                        history,
                        Shape.NOW.plusSeconds(seconds));
    }

    private static PlanPreview preview(Shape shape, String target, int clusterMinor) {
        return PlanPreview.of(
                shape.spec(3),
                shape.view().withVersion(Optional.of(ClusterVersion.of(clusterMinor))),
                history(shape, target),
                Shape.NOW);
    }

    private static List<String> steps(PlanPreview preview) {
        return preview.steps().stream().map(RolloutPlannerTest::step).toList();
    }

    private static String step(Decision decision) {
        return ((Proceed) decision).step().summary();
    }
}
