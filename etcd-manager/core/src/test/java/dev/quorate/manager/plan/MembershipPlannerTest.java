package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.first;
import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Decisions.steps;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.UNKNOWN;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;
import static dev.quorate.manager.plan.model.Shape.id;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests that voters are replaced, removed and added in an order that preserves quorum.
class MembershipPlannerTest {
    private static final Intent RECONCILE = new Intent.Reconcile();

    @Test
    void doesNotMoveAHealthyVoterWhileAnotherIsDown() {
        var shape = Shape.of(UNKNOWN, HEALTHY, HEALTHY, HEALTHY, HEALTHY).with(1);
        var seen = shape.view();
        var hosts = new ArrayList<>(seen.hosts());
        var last = hosts.get(4);
        hosts.set(
                4,
                new HostView(
                        last.spec().asDraining(),
                        true,
                        last.dataOwner(),
                        last.runningSince(),
                        last.data(),
                        last.exitCause(),
                        last.probe()));
        var view = new ClusterView(Shape.NOW, seen.membership(), hosts);
        var spec = shape.spec(5).withHosts(hosts.stream().map(HostView::spec).toList());

        assertThat(
                        new Planner()
                                .decide(
                                        spec,
                                        view,
                                        shape.history(RECONCILE),
                                        Shape.NOW.plusSeconds(3600)))
                .isInstanceOfSatisfying(
                        Decision.Refuse.class,
                        refuse -> assertThat(refuse.problem()).startsWith("cannot move c-5"));
    }

    private static Intent replace(int id) {
        return new Intent.Replace(new MemberId(id), Optional.empty());
    }

    /// The named member is already gone, and there are still more voters than desired.
    @Test
    void removesOnlyTheNamedMember() {
        var decision = Shape.of(HEALTHY, HEALTHY, HEALTHY).decide(new Intent.Remove(id(9)), 2);

        assertThat(decision).isInstanceOf(Converged.class);
    }

    @Test
    void replacesLostMemberOfThreeByRemovingFirst() {
        var preview = Shape.of(HEALTHY, HEALTHY, WIPED).with(1).preview(replace(3), 3);

        assertThat(steps(preview))
                .containsExactly(
                        "RemoveMember",
                        "QuarantineData",
                        "AddLearner",
                        "PrepareHost",
                        "StartMember",
                        "RecordMemberId",
                        "PromoteLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void replacesLostMemberOfFiveByAddingFirstIfEtcdAllows() {
        var preview =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, WIPED).with(1).preview(replace(5), 5);

        assertThat(steps(preview).getFirst()).isEqualTo("AddLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void replacesLostMemberOfFiveByRemovingFirstOnOlderEtcd() {
        for (var version : List.of("3.4.23", "3.5.29", "3.6.10")) {
            var preview =
                    Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, WIPED)
                            .with(1)
                            .on(version)
                            .preview(replace(5), 5);

            assertThat(steps(preview).getFirst()).as(version).isEqualTo("RemoveMember");
        }
    }

    @Test
    void removesBothLostMembersOfFiveBeforeAddingAny() {
        var preview =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, WIPED, WIPED).with(2).preview(RECONCILE, 5);

        var removals = steps(preview).lastIndexOf("RemoveMember");
        assertThat(removals).isLessThan(steps(preview).indexOf("AddLearner"));
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void promotesReplacementBeforeRemovingHealthyMember() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1).preview(replace(2), 3);

        var order = steps(preview);
        assertThat(order.indexOf("PromoteLearner")).isLessThan(order.indexOf("RemoveMember"));
        assertThat(preview.steps())
                .allSatisfy(
                        proceed -> assertThat(proceed.after().faultTolerance()).isNotNegative());
    }

    @Test
    void promotesReplacementBeforeRemovingOnlyVoter() {
        var preview = Shape.of(HEALTHY).with(1).preview(replace(1), 1);

        assertThat(steps(preview))
                .containsSubsequence("AddLearner", "PromoteLearner", "MoveLeader", "RemoveMember");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void doesNotCopyDataFromMemberBeingReplaced() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1).preview(replace(1), 3);

        assertThat(steps(preview)).startsWith("MoveLeader", "CompareData", "AddLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void replacesHealthyMemberInPlaceWhenNoHostIsFree() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).preview(replace(2), 3);

        assertThat(steps(preview))
                .startsWith("RemoveMember", "StopMember", "QuarantineData", "AddLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void transfersLeadershipBeforeRemovingLeader() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).preview(replace(1), 3);

        assertThat(steps(preview)).startsWith("MoveLeader", "CompareData", "RemoveMember");
    }

    @Test
    void refusesRemovalThatWouldLoseQuorum() {
        var decision = Shape.of(HEALTHY, HEALTHY, UNKNOWN).decide(new Intent.Remove(id(2)), 2);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_MARGIN);
    }

    @Test
    void scalesUpOneLearnerAtATime() {
        var preview = Shape.of(HEALTHY).with(4).preview(RECONCILE, 5);

        var added = 0;
        for (var step : preview.steps()) {
            if (step.step() instanceof AddLearner) {
                added++;
            }
            if (step.step() instanceof PromoteLearner) {
                added--;
            }
            assertThat(added).isBetween(0, 1);
        }
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void addsMemberOnRequestedHost() {
        var named = new Intent.Reconcile(Optional.of("h5"));

        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(3).preview(named, 4);

        assertThat(preview.steps().getFirst().step())
                .isInstanceOfSatisfying(
                        AddLearner.class, added -> assertThat(added.host()).isEqualTo("h5"));
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    /// Empties the host of the second member, which remains in the member list.
    private static ClusterView emptied(Shape shape) {
        var hosts = new ArrayList<>(shape.view().hosts());
        hosts.set(1, Shape.vacant(2));
        return new ClusterView(Shape.NOW, shape.view().membership(), hosts);
    }

    /// etcd would reject the duplicate peer URL.
    @Test
    void doesNotAddMemberOnEmptyHostOfExistingMember() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY).with(1);
        var asking = shape.history(new Intent.Reconcile(Optional.of("h2")));

        var decision = new Planner().decide(shape.spec(6), emptied(shape), asking, Shape.NOW);

        assertThat(first(decision))
                .isInstanceOfSatisfying(
                        AddLearner.class, added -> assertThat(added.host()).isEqualTo("h6"));
    }

    @Test
    void removesMemberFirstWhenItsHostIsReused() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY).with(1);
        var asking = shape.history(new Intent.Replace(id(2), Optional.of("h2")));

        var preview = PlanPreview.of(shape.spec(5), emptied(shape), asking, Shape.NOW);

        assertThat(steps(preview)).startsWith("RemoveMember", "AddLearner");
        assertThat(preview.steps().get(1).step())
                .isInstanceOfSatisfying(
                        AddLearner.class, added -> assertThat(added.host()).isEqualTo("h2"));
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void waitsForSlowOnlyVoterBeforeScalingUp() {
        var shape = Shape.of(HEALTHY).with(2);
        var hosts =
                shape.view().hosts().stream()
                        .map(at ->
                                new HostView(
                                        at.spec(),
                                        at.reachable(),
                                        at.dataOwner(),
                                        at.runningSince(),
                                        at.data(),
                                        at.exitCause(),
                                        new ProbeResult.NoResponse("no answer within 2 s")))
                        .toList();
        var silent = new ClusterView(Shape.NOW, Optional.empty(), hosts);

        var decision =
                new Planner().decide(shape.spec(3), silent, shape.history(RECONCILE), Shape.NOW);

        assertThat(decision).isInstanceOf(Wait.class);
    }

    @Test
    void doesNotAddMemberOnOlderEtcdWhileVoterIsDown() {
        var decision =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, UNKNOWN)
                        .with(1)
                        .on("3.4.23")
                        .decide(RECONCILE, 5);

        assertThat(decision).isInstanceOf(Wait.class);
    }

    @Test
    void namesVoterThatBlocksAdditionOnTimeout() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, UNKNOWN).with(1).on("3.4.23");
        var later = Shape.NOW.plus(PlanContext.TIMEOUT);

        var decision =
                new Planner().decide(shape.spec(5), shape.view(), shape.history(RECONCILE), later);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.VOTERS_DOWN);
        assertThat(((Refuse) decision).problem()).contains("c-4");
    }

    @Test
    void stopsAddingLearnersAfterThreeFailures() {
        var shape = Shape.of(HEALTHY, HEALTHY).with(1);
        var joins = Map.of("h3", 3);
        var open = new OpenOperation("op-1", RECONCILE, Shape.NOW, Shape.NOW, Map.of(), joins);
        var history =
                new ClusterHistory(
                        Optional.of(open), List.of(), Map.of(), 5, new Incarnation("run-1"));

        var decision = new Planner().decide(shape.spec(3), shape.view(), history, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.JOIN_FAILED);
        assertThat(((Refuse) decision).remedy().text()).contains("quorate member logs h3 -c c");
    }

    @Test
    void removesUnhealthyVoterFirstWhenScalingDown() {
        assertThat(
                        first(
                                Shape.of(HEALTHY, UNKNOWN, HEALTHY, HEALTHY, HEALTHY)
                                        .decide(RECONCILE, 3)))
                .isEqualTo(new RemoveMember(id(2), "c-2"));
    }

    @Test
    void removesNewestFollowerWhenAllAreHealthy() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY);

        assertThat(first(shape.decide(RECONCILE, 3))).isEqualTo(new RemoveMember(id(5), "c-5"));
        assertThat(shape.view().leader().orElseThrow().member().id()).isEqualTo(id(1));
    }

    @Test
    void scalesDownToOneWithoutLosingQuorum() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY).preview(RECONCILE, 1);

        assertThat(preview.end()).isInstanceOf(Converged.class);
        assertThat(preview.steps())
                .allSatisfy(proceed -> assertThat(proceed.after().held()).isTrue());
    }

    @Test
    void refusesToRemoveOnlyVoter() {
        for (var intent : List.of(new Intent.Remove(id(1)), replace(1))) {
            assertThat(Shape.of(HEALTHY).decide(intent, 1))
                    .isInstanceOfSatisfying(
                            Refuse.class,
                            refuse -> {
                                assertThat(refuse.code()).isEqualTo(ErrorCode.QUORUM_MARGIN);
                                assertThat(refuse.remedy().text())
                                        .contains(
                                                "quorate cluster scale 3 -c c",
                                                "quorate cluster destroy -c c");
                            });
        }
    }

    @Test
    void keepsMemberThatWasAheadOfAllOthers() {
        var shape = Shape.of(HEALTHY, HEALTHY, WIPED);
        var asking = shape.history(replace(3));
        var ahead =
                new ClusterHistory(
                        asking.open(),
                        List.of(),
                        Map.of(id(3), Shape.INDEX + 1),
                        asking.namesUsed(),
                        new Incarnation("run-1"));

        var decision = new Planner().decide(shape.spec(3), shape.view(), ahead, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.MEMBER_AHEAD);
        assertThat(decision)
                .asString()
                .contains(
                        "had applied index %d, and the remaining members are at index %d"
                                .formatted(Shape.INDEX + 1, Shape.INDEX));
    }

    @Test
    void neverReusesMemberName() {
        var preview = Shape.of(HEALTHY, HEALTHY, WIPED).preview(replace(3), 3);

        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof AddLearner)
                .extracting(proceed -> ((AddLearner) proceed.step()).member())
                .containsExactly("c-4");
    }

    @Test
    void startsJoiningMemberWithCurrentMemberList() {
        var preview = Shape.of(HEALTHY, HEALTHY).with(1).preview(RECONCILE, 3);

        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof StartMember)
                .extracting(proceed -> ((StartMember) proceed.step()).mode())
                .first()
                .isInstanceOfSatisfying(
                        PlanStep.StartMode.Join.class,
                        join ->
                                assertThat(join.peers())
                                        .extracting(PlanStep.Peer::member)
                                        .containsExactly("c-1", "c-2", "c-3"));
    }

    @Test
    void preparesHostAndRecordsIdForEachNewMember() {
        var preview = Shape.of(HEALTHY).with(2).preview(RECONCILE, 3);

        assertThat(steps(preview)).filteredOn("PrepareHost"::equals).hasSize(2);
        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof PrepareHost)
                .allSatisfy(proceed -> assertThat(((PrepareHost) proceed.step()).id()).isPresent());
        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof RecordMemberId)
                .hasSize(2);
    }

    @Test
    void quarantinesDataOfRemovedMember() {
        var preview =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY).preview(new Intent.Remove(id(4)), 3);

        assertThat(preview.steps().getLast().step())
                .isEqualTo(new QuarantineData("h4", "c-4", "removed"));
    }

    /// The data on such a disk cannot be quarantined.
    @Test
    void failedOrReadOnlyDiskDoesNotBlockReplacementOnSpareHost() {
        var shape = Shape.of(HEALTHY, DEAD, HEALTHY).with(1);
        var cluster = WatchedCluster.of(shape);

        for (var broken :
                List.of(cluster.host(2, MembershipPlannerTest::unreadable), cluster.readOnly(2))) {
            var preview =
                    PlanPreview.of(
                            shape.spec(3), broken.view(), shape.history(replace(2)), Shape.NOW);

            assertThat(steps(preview))
                    .containsExactly(
                            "RemoveMember",
                            "AddLearner",
                            "PrepareHost",
                            "StartMember",
                            "RecordMemberId",
                            "PromoteLearner");
            assertThat(preview.end()).isInstanceOf(Converged.class);
        }
    }

    @Test
    void refusesReplacementWithoutHostForNewMember() {
        var shape = Shape.of(HEALTHY, DEAD, HEALTHY);
        var cluster = WatchedCluster.of(shape);

        for (var dead :
                List.of(
                        cluster.hanging(2),
                        cluster.host(2, MembershipPlannerTest::unreadable),
                        cluster.readOnly(2))) {
            var decision =
                    new Planner()
                            .decide(
                                    shape.spec(3),
                                    dead.view(),
                                    shape.history(replace(2)),
                                    Shape.NOW);

            assertThat(refusal(decision)).isEqualTo(ErrorCode.NO_FREE_HOST);
            assertThat(((Refuse) decision).remedy().text())
                    .contains("quorate member remove c-2 -c c", "quorate member add -c c");
        }
    }

    /// Makes the data unreadable while the member record stays readable.
    private static HostView unreadable(HostView at) {
        return new HostView(
                at.spec(),
                true,
                at.dataOwner(),
                Optional.empty(),
                HostView.Data.UNREADABLE,
                Optional.empty(),
                at.probe());
    }

    @Test
    void namesTheChangedHostKeyOfASpareAndItsCommand() {
        Shape shape = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1);
        Remedy trust = Subcommand.HOST_TRUST.on("c").with("--replace", "h4");
        var changedKey =
                new HostView.ExitCause(
                        false, false, false, false, "the host key has changed", Optional.of(trust));
        WatchedCluster cluster =
                WatchedCluster.of(shape)
                        .host(
                                4,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                false,
                                                Optional.empty(),
                                                Optional.empty(),
                                                HostView.Data.NONE,
                                                Optional.of(changedKey),
                                                at.probe()));
        Decision scale =
                new Planner()
                        .decide(shape.spec(5), cluster.view(), shape.history(RECONCILE), Shape.NOW);
        Decision replace =
                new Planner()
                        .decide(
                                shape.spec(3),
                                cluster.hanging(2).view(),
                                shape.history(replace(2)),
                                Shape.NOW);

        for (Decision decision : List.of(scale, replace)) {
            var refusal = (Refuse) decision;

            assertThat(refusal.problem())
                    .contains("spare h4 cannot be inspected: the host key has changed");
            assertThat(refusal.remedy().first()).isEqualTo(trust);
        }
    }

    @Test
    void refusesToScaleUpWithoutFreeHost() {
        assertThat(refusal(Shape.of(HEALTHY).decide(RECONCILE, 3)))
                .isEqualTo(ErrorCode.NO_FREE_HOST);
    }
}
