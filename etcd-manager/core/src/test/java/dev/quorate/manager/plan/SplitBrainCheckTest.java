package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.first;
import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.id;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView.ExitCause;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests a cluster whose member `c-1` was started with `--force-new-cluster` and lists only itself.
class SplitBrainCheckTest {
    private static final Shape SHAPE = Shape.of(HEALTHY, HEALTHY, HEALTHY);
    private static final String CONFLICT = "c-1 and c-2 list different members";

    @Test
    void neverStopsRemovedMemberThatStillHasQuorum() {
        var forced = WatchedCluster.of(SHAPE).withView(alone(""));

        assertThat(forced.repair()).isInstanceOf(Wait.class);
        assertThat(forced.repair(Shape.NOW.minusSeconds(900))).isInstanceOf(Wait.class);
        assertThat(decide(new Intent.Reconcile(), alone(""))).isInstanceOf(Wait.class);
    }

    static Stream<Intent> unchosen() {
        return Stream.of(
                new Intent.Repair(),
                new Intent.Reconcile(),
                new Intent.Replace(id(1), Optional.empty()),
                new Intent.Restart(List.of("h1"), true),
                new Intent.Stop(List.of("h2"), false));
    }

    @ParameterizedTest
    @MethodSource("unchosen")
    void refusesOperationsDuringSplitBrain(Intent intent) {
        var decision = decide(intent, alone(CONFLICT));

        assertThat(refusal(decision)).isEqualTo(ErrorCode.SPLIT_BRAIN);
        assertThat(decision.toString()).contains(CONFLICT, "quorate member stop MEMBER -c c");
    }

    @Test
    void allowsOperatorToStopOneSide() {
        var stop = new Intent.Stop(List.of("h1"), true);

        assertThat(first(decide(stop, alone(CONFLICT)))).isEqualTo(new StopMember("h1", "c-1"));
    }

    @Test
    void doesNotAutomaticallyQuarantinePossiblyUniqueData() {
        var shape = Shape.of(HEALTHY, HEALTHY, DEAD);
        var removed = WatchedCluster.of(shape).withView(listing(shape, 2, ""));

        var newer = removed.withAppliedIndexes(Map.of(id(3), Shape.INDEX + 1));
        assertThat(newer.refusal().code()).isEqualTo(ErrorCode.MEMBER_AHEAD);
        assertThat(newer.refusal().remedy().text()).contains("quorate cluster apply -c c");

        // An operator may be about to add another member on this host.
        var older = removed.withAppliedIndexes(Map.of(id(3), Shape.INDEX));
        assertThat(older.refusal().code()).isEqualTo(ErrorCode.REMOVED_OUTSIDE);
        assertThat(older.withSpec(shape.spec(2)).step())
                .isEqualTo(new QuarantineData("h3", "c-3", "removed"));
    }

    private static Decision decide(Intent intent, ClusterView view) {
        return new Planner().decide(SHAPE.spec(3), view, SHAPE.history(intent), Shape.NOW);
    }

    /// The other members exit when `c-1` tells them that they were removed.
    @Test
    void doesNotAutomaticallyQuarantineMajorityRemovedOutsideQuorate() {
        var removed = ExitCause.ofRemoval("removed: the member has been removed");
        var forced =
                WatchedCluster.of(SHAPE)
                        .withView(alone(""))
                        .exited(2, removed)
                        .exited(3, removed)
                        .withAppliedIndexes(Map.of(id(2), 1L));

        assertThat(forced.refusal().code()).isEqualTo(ErrorCode.REMOVED_OUTSIDE);
        assertThat(forced.refusal().problem()).contains("c-2 may have");
        var asked = decide(new Intent.Reconcile(), forced.view());
        assertThat(first(asked)).isEqualTo(new QuarantineData("h2", "c-2", "removed"));
        assertThat(asked.toString()).contains("c-2 may have");
        var adopted =
                new Planner()
                        .decide(
                                SHAPE.spec(3),
                                forced.view(),
                                SHAPE.history(new Intent.Reconcile()).unattended(),
                                Shape.NOW);
        assertThat(refusal(adopted))
                .as("an interrupted command that the daemon resumes")
                .isEqualTo(ErrorCode.REMOVED_OUTSIDE);
    }

    /// An election or a slow disk can briefly fail the other members' linearizable reads.
    @Test
    void doesNotAutomaticallyStopMajorityRemovedOutsideQuorate() {
        var forced = WatchedCluster.of(SHAPE).withView(alone("")).frozen(2).frozen(3);

        assertThat(forced.refusal().code()).isEqualTo(ErrorCode.REMOVED_OUTSIDE);
        assertThat(first(decide(new Intent.Reconcile(), forced.view())))
                .isEqualTo(new StopMember("h2", "c-2"));
    }

    /// Returns the cluster as `c-1` reports it.
    private static ClusterView alone(String split) {
        return listing(SHAPE, 1, split);
    }

    private static ClusterView listing(Shape shape, int members, String split) {
        var view = shape.view();
        var list = view.membership().orElseThrow();
        return new ClusterView(
                view.at(),
                Optional.of(
                        new Membership(
                                list.clusterId(),
                                list.raftTerm(),
                                true,
                                list.members().subList(0, members),
                                split)),
                view.hosts());
    }
}
