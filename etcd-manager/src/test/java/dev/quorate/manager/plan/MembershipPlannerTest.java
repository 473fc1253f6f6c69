package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decided.first;
import static dev.quorate.manager.plan.model.Decided.refusal;
import static dev.quorate.manager.plan.model.Decided.steps;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.UNKNOWN;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;
import static dev.quorate.manager.plan.model.Shape.id;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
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
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Voters are replaced, removed and added in an order in which none is missed.
class MembershipPlannerTest {
    private static final Intent CONVERGE = new Intent.Reconcile();

    private static Intent replace(int id) {
        return new Intent.Replace(new MemberId(id), Optional.empty());
    }

    /// One that somebody had removed already, where more voters are left than are wanted.
    @Test
    void toRemoveOneTakesNobodyElse() {
        var decision = Shape.of(HEALTHY, HEALTHY, HEALTHY).decide(new Intent.Remove(id(9)), 2);

        assertThat(decision).isInstanceOf(Converged.class);
    }

    @Test
    void replacesALostMemberOfThreeByRemovingItFirst() {
        var preview = Shape.of(HEALTHY, HEALTHY, WIPED).with(1).preview(replace(3), 3);

        assertThat(steps(preview))
                .containsExactly(
                        "RemoveMember",
                        "SetAside",
                        "AddLearner",
                        "PermitMember",
                        "StartMember",
                        "LatchMember",
                        "PromoteLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void replacesALostMemberOfFiveByAddingFirstWhereEtcdAdmitsIt() {
        var preview =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, WIPED).with(1).preview(replace(5), 5);

        assertThat(steps(preview).getFirst()).isEqualTo("AddLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void replacesALostMemberOfFiveByRemovingFirstOnAnOlderEtcd() {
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
    void removesBothLostMembersOfFiveBeforeItAddsAny() {
        var preview =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, WIPED, WIPED).with(2).preview(CONVERGE, 5);

        var removals = steps(preview).lastIndexOf("RemoveMember");
        assertThat(removals).isLessThan(steps(preview).indexOf("AddLearner"));
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void givesAServingMemberItsSuccessorBeforeItGoes() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1).preview(replace(2), 3);

        var order = steps(preview);
        assertThat(order.indexOf("PromoteLearner")).isLessThan(order.indexOf("RemoveMember"));
        assertThat(preview.steps())
                .allSatisfy(proceed -> assertThat(proceed.after().tolerate()).isNotNegative());
    }

    @Test
    void givesAnOnlyVoterItsSuccessorBeforeItGoes() {
        var preview = Shape.of(HEALTHY).with(1).preview(replace(1), 1);

        assertThat(steps(preview))
                .containsSubsequence("AddLearner", "PromoteLearner", "MoveLeader", "RemoveMember");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void copiesNoDataOfAMemberThatIsBeingReplaced() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(1).preview(replace(1), 3);

        assertThat(steps(preview)).startsWith("MoveLeader", "AddLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void replacesAServingMemberInItsOwnPlaceWhenNoHostIsFree() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).preview(replace(2), 3);

        assertThat(steps(preview))
                .startsWith("RemoveMember", "StopMember", "SetAside", "AddLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void movesTheLeadershipBeforeTheLeaderIsRemoved() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).preview(replace(1), 3);

        assertThat(steps(preview)).startsWith("MoveLeader", "RemoveMember");
    }

    @Test
    void doesNotRemoveAHealthyVoterWhileAnotherIsBad() {
        var decision = Shape.of(HEALTHY, HEALTHY, UNKNOWN).decide(new Intent.Remove(id(2)), 2);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.QUORUM_MARGIN);
    }

    @Test
    void growsOneLearnerAtATime() {
        var preview = Shape.of(HEALTHY).with(4).preview(CONVERGE, 5);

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
    void growsOntoTheHostThatWasNamed() {
        var named = new Intent.Reconcile(Optional.of("h5"));

        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY).with(3).preview(named, 4);

        assertThat(preview.steps().getFirst().step())
                .isInstanceOfSatisfying(
                        AddLearner.class, added -> assertThat(added.host()).isEqualTo("h5"));
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    /// Nothing is left of the second of five, which still is in the member list.
    private static ClusterView emptied(Shape shape) {
        var hosts = new ArrayList<>(shape.view().hosts());
        hosts.set(1, Shape.vacant(2));
        return new ClusterView(Shape.NOW, shape.view().membership(), hosts);
    }

    /// etcd has its peer URL already.
    @Test
    void addsNoMemberOnTheHostOfOneOfWhichNothingIsLeft() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY).with(1);
        var asking = shape.asking(new Intent.Reconcile(Optional.of("h2")));

        var decision = new Planner().decide(shape.spec(6), emptied(shape), asking, Shape.NOW);

        assertThat(first(decision))
                .isInstanceOfSatisfying(
                        AddLearner.class, added -> assertThat(added.host()).isEqualTo("h6"));
    }

    @Test
    void removesAMemberFirstWhoseOwnHostIsToCarryTheNext() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY).with(1);
        var asking = shape.asking(new Intent.Replace(id(2), Optional.of("h2")));

        var preview = PlanPreview.of(shape.spec(5), emptied(shape), asking, Shape.NOW);

        assertThat(steps(preview)).startsWith("RemoveMember", "AddLearner");
        assertThat(preview.steps().get(1).step())
                .isInstanceOfSatisfying(
                        AddLearner.class, added -> assertThat(added.host()).isEqualTo("h2"));
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void waitsForAnOnlyVoterThatIsSlowToAnswerBeforeItGrows() {
        var shape = Shape.of(HEALTHY).with(2);
        var hosts =
                shape.view().hosts().stream()
                        .map(at ->
                                new HostView(
                                        at.host(),
                                        at.reachable(),
                                        at.identity(),
                                        at.runningSince(),
                                        at.data(),
                                        at.trouble(),
                                        new ProbeResult.NoResponse("no answer within 2 s")))
                        .toList();
        var silent = new ClusterView(Shape.NOW, Optional.empty(), hosts);

        var decision =
                new Planner().decide(shape.spec(3), silent, shape.asking(CONVERGE), Shape.NOW);

        assertThat(decision).isInstanceOf(Wait.class);
    }

    @Test
    void addsNoMemberOnAnOlderEtcdWhileAVoterIsDown() {
        var decision =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, UNKNOWN)
                        .with(1)
                        .on("3.4.23")
                        .decide(CONVERGE, 5);

        assertThat(decision).isInstanceOf(Wait.class);
    }

    @Test
    void namesTheVoterThatKeepsEtcdFromAddingAnotherForTooLong() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, UNKNOWN).with(1).on("3.4.23");
        var later = Shape.NOW.plus(PlanContext.PATIENCE);

        var decision =
                new Planner().decide(shape.spec(5), shape.view(), shape.asking(CONVERGE), later);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.VOTERS_DOWN);
        assertThat(((Refuse) decision).hazard()).contains("c-4");
    }

    @Test
    void addsNoFourthLearnerWhereThreeDidNotStay() {
        var shape = Shape.of(HEALTHY, HEALTHY).with(1);
        var joins = Map.of("h3", 3);
        var open = new OpenOperation("op-1", CONVERGE, Shape.NOW, Shape.NOW, Map.of(), joins);
        var history = new ClusterHistory(Optional.of(open), List.of(), Map.of(), 5, "run-1");

        var decision = new Planner().decide(shape.spec(3), shape.view(), history, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.JOIN_FAILED);
        assertThat(((Refuse) decision).remedy()).contains("quorate member logs h3 -c c");
    }

    @Test
    void takesTheUnhealthyVoterOutFirstWhenItShrinks() {
        assertThat(first(Shape.of(HEALTHY, UNKNOWN, HEALTHY, HEALTHY, HEALTHY).decide(CONVERGE, 3)))
                .isEqualTo(new RemoveMember(id(2), "c-2"));
    }

    @Test
    void takesTheNewestVoterOutWhenAllAreHealthyAndNeverTheLeader() {
        var shape = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY);

        assertThat(first(shape.decide(CONVERGE, 3))).isEqualTo(new RemoveMember(id(5), "c-5"));
        assertThat(shape.view().leader().orElseThrow().member().id()).isEqualTo(id(1));
    }

    @Test
    void shrinksToOneWithoutEverLosingTheQuorum() {
        var preview = Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY, HEALTHY).preview(CONVERGE, 1);

        assertThat(preview.end()).isInstanceOf(Converged.class);
        assertThat(preview.steps())
                .allSatisfy(proceed -> assertThat(proceed.after().held()).isTrue());
    }

    @Test
    void doesNotRemoveTheOnlyVoter() {
        for (var intent : List.of(new Intent.Remove(id(1)), replace(1))) {
            assertThat(Shape.of(HEALTHY).decide(intent, 1))
                    .isInstanceOfSatisfying(
                            Refuse.class,
                            refuse -> {
                                assertThat(refuse.code()).isEqualTo(ErrorCode.QUORUM_MARGIN);
                                assertThat(refuse.remedy())
                                        .contains(
                                                "quorate cluster scale 3 -c c",
                                                "quorate cluster destroy c");
                            });
        }
    }

    @Test
    void keepsAMemberThatWasSeenAheadOfAllOthers() {
        var shape = Shape.of(HEALTHY, HEALTHY, WIPED);
        var asking = shape.asking(replace(3));
        var ahead =
                new ClusterHistory(
                        asking.open(),
                        List.of(),
                        Map.of(id(3), Shape.INDEX + 1),
                        asking.namesUsed(),
                        "run-1");

        var decision = new Planner().decide(shape.spec(3), shape.view(), ahead, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.MEMBER_AHEAD);
        assertThat(decision)
                .asString()
                .contains(
                        "was seen at index %d, and the members that are left are at %d"
                                .formatted(Shape.INDEX + 1, Shape.INDEX));
    }

    @Test
    void neverUsesAMemberNameTwice() {
        var preview = Shape.of(HEALTHY, HEALTHY, WIPED).preview(replace(3), 3);

        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof AddLearner)
                .extracting(proceed -> ((AddLearner) proceed.step()).member())
                .containsExactly("c-4");
    }

    @Test
    void tellsAJoinerExactlyTheMembersThereAre() {
        var preview = Shape.of(HEALTHY, HEALTHY).with(1).preview(CONVERGE, 3);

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
    void permitsAndLatchesEachNewMember() {
        var preview = Shape.of(HEALTHY).with(2).preview(CONVERGE, 3);

        assertThat(steps(preview)).filteredOn("PermitMember"::equals).hasSize(2);
        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof PrepareHost)
                .allSatisfy(proceed -> assertThat(((PrepareHost) proceed.step()).id()).isPresent());
        assertThat(preview.steps())
                .filteredOn(proceed -> proceed.step() instanceof RecordMemberId)
                .hasSize(2);
    }

    @Test
    void setsTheDataOfARemovedMemberAside() {
        var preview =
                Shape.of(HEALTHY, HEALTHY, HEALTHY, HEALTHY).preview(new Intent.Remove(id(4)), 3);

        assertThat(preview.steps().getLast().step())
                .isEqualTo(new QuarantineData("h4", "c-4", "removed"));
    }

    /// The data there cannot be set aside either.
    @Test
    void aDiskThatIsDeadOrReadOnlyKeepsNobodyFromTheNextHost() {
        var shape = Shape.of(HEALTHY, DEAD, HEALTHY).with(1);
        var cluster = WatchedCluster.of(shape);

        for (var broken :
                List.of(cluster.host(2, MembershipPlannerTest::unreadable), cluster.readOnly(2))) {
            var preview =
                    PlanPreview.of(
                            shape.spec(3), broken.view(), shape.asking(replace(2)), Shape.NOW);

            assertThat(steps(preview))
                    .containsExactly(
                            "RemoveMember",
                            "AddLearner",
                            "PermitMember",
                            "StartMember",
                            "LatchMember",
                            "PromoteLearner");
            assertThat(preview.end()).isInstanceOf(Converged.class);
        }
    }

    @Test
    void takesNobodyOutBeforeThereIsAPlaceForTheNext() {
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
                                    shape.asking(replace(2)),
                                    Shape.NOW);

            assertThat(refusal(decision)).isEqualTo(ErrorCode.NO_FREE_HOST);
            assertThat(((Refuse) decision).remedy())
                    .contains("quorate member remove c-2 -c c", "quorate member add -c c");
        }
    }

    /// Its record lies beside it, and tells whose it is.
    private static HostView unreadable(HostView at) {
        return new HostView(
                at.host(),
                true,
                at.identity(),
                Optional.empty(),
                HostView.Data.UNREADABLE,
                Optional.empty(),
                at.answer());
    }

    @Test
    void saysWhichHostIsMissingWhenThereIsNoneLeft() {
        assertThat(refusal(Shape.of(HEALTHY).decide(CONVERGE, 3)))
                .isEqualTo(ErrorCode.NO_FREE_HOST);
    }
}
