package dev.quorate.manager.plan;

import static dev.quorate.manager.plan.model.Decisions.first;
import static dev.quorate.manager.plan.model.Decisions.refusal;
import static dev.quorate.manager.plan.model.Decisions.steps;
import static dev.quorate.manager.plan.model.Shape.Condition.DEAD;
import static dev.quorate.manager.plan.model.Shape.Condition.HEALTHY;
import static dev.quorate.manager.plan.model.Shape.Condition.LAGGING;
import static dev.quorate.manager.plan.model.Shape.Condition.LEARNER;
import static dev.quorate.manager.plan.model.Shape.Condition.WIPED;
import static dev.quorate.manager.plan.model.Shape.id;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Membership.Member;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Promote;
import dev.quorate.manager.plan.model.MemberCondition.Kind;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Shape;
import dev.quorate.manager.plan.model.Shape.Condition;
import dev.quorate.manager.plan.model.WatchedCluster;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests when learners are promoted, removed or left to the operator who added them.
class LearnerPlannerTest {
    private static final Intent RECONCILE = new Intent.Reconcile();

    @Test
    void promotesLearnerOnlyWhenVoterIsMissing() {
        assertThat(WatchedCluster.of(HEALTHY, HEALTHY, LEARNER).step())
                .isInstanceOf(PromoteLearner.class);
    }

    @Test
    void promotesLearnerThatHasCaughtUp() {
        assertThat(first(Shape.of(HEALTHY, HEALTHY, LEARNER).decide(RECONCILE, 3)))
                .isInstanceOf(PromoteLearner.class);
    }

    @Test
    void waitsForLaggingLearner() {
        assertThat(Shape.of(HEALTHY, HEALTHY, LAGGING).decide(RECONCILE, 3))
                .isInstanceOf(Wait.class);
    }

    @Test
    void restartsLearnerThatMissedItsPublishEntry() {
        var soon = Shape.NOW.plusSeconds(1);

        assertThat(first(silentLearner("c-3", Shape.INDEX, 1, soon)))
                .isEqualTo(new StopMember("h3", "c-3"));
        assertThat(
                        List.of(
                                silentLearner("", Shape.INDEX, 1, soon),
                                silentLearner("c-3", 10, 1, soon),
                                silentLearner("c-3", Shape.INDEX, 2, soon),
                                silentLearner("c-3", Shape.INDEX, 1, soon.minusMillis(1))))
                .allSatisfy(decision -> assertThat(decision).isInstanceOf(Wait.class));
    }

    /// etcd compares a restarted member with all peers, including one that has diverged.
    @Test
    void doesNotRestartLearnerWhileTheReplacedMemberIsPresent() {
        var replace = new Intent.Replace(id(1), Optional.empty());

        assertThat(silentLearner(replace, "c-3", Shape.INDEX, 1, Shape.NOW.plusSeconds(1)))
                .isInstanceOf(Wait.class);
    }

    private static Decision silentLearner(String name, long logEnd, int starts, Instant now) {
        return silentLearner(RECONCILE, name, logEnd, starts, now);
    }

    /// @param name the name that the learner has published
    /// @param logEnd the last index in its log on disk
    /// @param starts the number of times it was started
    private static Decision silentLearner(
            Intent intent, String name, long logEnd, int starts, Instant now) {
        var shape = Shape.of(HEALTHY, HEALTHY, LEARNER);
        var view = shape.view();
        var list = view.membership().orElseThrow();
        var members = new ArrayList<>(list.members());
        members.set(2, new Member(id(3), name, members.get(2).peerUrls(), List.of(), true));
        var hosts = new ArrayList<>(view.hosts());
        hosts.set(
                2,
                new HostView(
                        Shape.host(3),
                        true,
                        Optional.of(
                                new DataOwner(
                                        true,
                                        "c-3",
                                        new Incarnation("run-1"),
                                        "c-3",
                                        Optional.of(id(3)),
                                        Stage.STARTED)),
                        Optional.of(Shape.NOW),
                        Data.PRESENT,
                        Optional.empty(),
                        new NoResponse("no answer"),
                        new HostView.Diagnostics(OptionalLong.of(logEnd), "", List.of())));
        var asking = shape.history(intent);
        var open = new OpenOperation("op-1", intent, Shape.NOW, Shape.NOW, Map.of("h3", starts));
        return new Planner()
                .decide(
                        shape.spec(3),
                        new ClusterView(
                                now,
                                Optional.of(
                                        new Membership(
                                                list.clusterId(), list.raftTerm(), true, members)),
                                hosts),
                        new ClusterHistory(
                                Optional.of(open),
                                asking.joins(),
                                Map.of(),
                                asking.namesUsed(),
                                asking.incarnation()),
                        now);
    }

    @Test
    void removesLearnerThatDoesNotCatchUpInTime() {
        var shape = Shape.of(HEALTHY, HEALTHY, LAGGING);
        var late = Shape.NOW.plus(Duration.ofHours(2));

        var decision =
                new Planner().decide(shape.spec(3), shape.view(), shape.history(RECONCILE), late);

        assertThat(first(decision)).isInstanceOf(RemoveMember.class);
    }

    @Test
    void reportsUnexpectedLearnerAndNeverPromotesIt() {
        var shape = Shape.of(HEALTHY, HEALTHY, LEARNER);
        var asking = shape.history(RECONCILE);
        var unexplained =
                new ClusterHistory(
                        asking.open(),
                        List.of(),
                        Map.of(),
                        asking.namesUsed(),
                        new Incarnation("run-1"));

        var decision = new Planner().decide(shape.spec(3), shape.view(), unexplained, Shape.NOW);

        assertThat(refusal(decision)).isEqualTo(ErrorCode.STRAY_LEARNER);
        assertThat(((Refuse) decision).problem()).contains("c-3");
        assertThat(((Refuse) decision).remedy().text()).contains("quorate member remove");
    }

    @Test
    void promotesUnexpectedLearnerOnRequest() {
        var shape = Shape.of(HEALTHY, HEALTHY, LEARNER);
        var asking = shape.history(new Intent.Promote(id(3)));
        var unexplained =
                new ClusterHistory(
                        asking.open(),
                        List.of(),
                        Map.of(),
                        asking.namesUsed(),
                        new Incarnation("run-1"));

        var decision = new Planner().decide(shape.spec(3), shape.view(), unexplained, Shape.NOW);

        assertThat(first(decision)).isInstanceOf(PromoteLearner.class);
    }

    @Test
    void removesLearnerOfCanceledScaleUp() {
        var decision = Shape.of(HEALTHY, HEALTHY, HEALTHY, LEARNER).decide(RECONCILE, 1);

        assertThat(first(decision)).isEqualTo(new RemoveMember(id(4), "c-4"));
    }

    @Test
    void promotesLearnerBeforeAddingTheNext() {
        var preview = Shape.of(HEALTHY, HEALTHY, LEARNER).with(4).preview(RECONCILE, 5);

        assertThat(steps(preview).getFirst()).isEqualTo("PromoteLearner");
        assertThat(preview.end()).isInstanceOf(Converged.class);
    }

    @Test
    void removesLearnerWhoseHostHasOlderData() {
        var permit =
                new DataOwner(
                        true,
                        "c-3",
                        new Incarnation("run-1"),
                        "c-3",
                        Optional.of(id(3)),
                        Stage.PERMITTED);
        var cluster =
                WatchedCluster.of(HEALTHY, HEALTHY, LEARNER)
                        .host(
                                3,
                                at ->
                                        new HostView(
                                                at.spec(),
                                                true,
                                                Optional.of(permit),
                                                Optional.empty(),
                                                at.data(),
                                                Optional.empty(),
                                                new NoResponse("nothing runs")));

        assertThat(cluster.step()).isEqualTo(new RemoveMember(id(3), "c-3"));
    }

    @Test
    void removesUnexpectedLearnerThatNeverStarted() {
        var cluster = withUnexpectedLearner("");

        assertThat(cluster.withCondition(9, Kind.UNSTARTED, Duration.ofSeconds(5)).idle().reason())
                .contains("0000000000000009", "unexpected learner");
        assertThat(cluster.withCondition(9, Kind.UNSTARTED, Duration.ofSeconds(61)).step())
                .isEqualTo(new RemoveMember(id(9), "0000000000000009"));
    }

    /// The previous member was also removed outside Quorate.
    @Test
    void doesNotTreatPreviousMembersDataAsLearnerStart() {
        var left = Shape.of(HEALTHY, HEALTHY, HEALTHY, DEAD).view().hosts().get(3);
        var cluster = withUnexpectedLearner("").host(4, _ -> left);

        assertThat(cluster.withCondition(9, Kind.UNSTARTED, Duration.ofSeconds(61)).step())
                .isEqualTo(new RemoveMember(id(9), "0000000000000009"));
    }

    @Test
    void reportsButKeepsLearnerStartedOutsideQuorate() {
        var cluster =
                withUnexpectedLearner("theirs").withCondition(9, Kind.LEARNING, Duration.ofDays(1));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.STRAY_LEARNER);
    }

    /// A slow learner blocks other membership changes in etcd.
    @Test
    void reportsLostMemberWhileUnexpectedLearnerRuns() {
        var cluster =
                withUnexpectedLearner("theirs", WIPED)
                        .withCondition(2, Kind.DATA_LOST, Duration.ofSeconds(11));

        assertThat(cluster.refusal().code()).isEqualTo(ErrorCode.STRAY_LEARNER);
        assertThat(cluster.outstanding())
                .anySatisfy(said ->
                        assertThat(said)
                                .isInstanceOfSatisfying(
                                        Refuse.class,
                                        refuse ->
                                                assertThat(refuse.problem())
                                                        .contains("remove c-2")));
    }

    /// A learner publishes its name only after the transfer, which takes over a minute for a large
    /// database.
    @Test
    void keepsUnnamedLearnerStartedOutsideQuorate() {
        var started = startedByHand(withUnexpectedLearner(""), Shape.INDEX);

        assertThat(
                        started.withCondition(9, Kind.RECORD_MISMATCH, Duration.ofDays(1))
                                .refusal()
                                .code())
                .isEqualTo(ErrorCode.STRAY_LEARNER);
    }

    @Test
    void promotesManuallyStartedLearnerOnRequestAndNeverRemovesIt() {
        var late = Shape.NOW.plusSeconds(3_600);
        var ready = startedByHand(withUnexpectedLearner("theirs"), Shape.INDEX);
        var behind = startedByHand(withUnexpectedLearner("theirs"), 10);

        assertThat(promoting(ready, late))
                .isInstanceOfSatisfying(
                        Proceed.class,
                        next -> assertThat(next.step()).isInstanceOf(PromoteLearner.class));
        assertThat(promoting(behind, Shape.NOW)).isInstanceOf(Wait.class);
        for (var unready :
                List.of(behind, withUnexpectedLearner("theirs"), withUnexpectedLearner(""))) {
            assertThat(promoting(unready, late))
                    .isInstanceOfSatisfying(
                            Refuse.class,
                            refuse ->
                                    assertThat(refuse.code())
                                            .isEqualTo(ErrorCode.LEARNER_NOT_READY));
        }
    }

    private static Decision promoting(WatchedCluster cluster, Instant now) {
        var asking = Shape.of(HEALTHY, HEALTHY, HEALTHY).history(new Promote(id(9)));
        return new Planner().decide(cluster.spec(), cluster.view(), asking, now);
    }

    /// Gives the learner data but no member record.
    private static WatchedCluster startedByHand(WatchedCluster cluster, long index) {
        var said =
                new Answered(
                        id(9),
                        Shape.CLUSTER,
                        Optional.of(id(1)),
                        true,
                        7,
                        index,
                        index,
                        900,
                        "3.6.18",
                        "",
                        1 << 20,
                        1 << 19,
                        false,
                        true,
                        List.of(),
                        List.of());
        return cluster.host(
                4,
                at ->
                        new HostView(
                                at.spec(),
                                true,
                                Optional.empty(),
                                Optional.of(Shape.NOW),
                                Data.PRESENT,
                                Optional.empty(),
                                said));
    }

    /// Returns three healthy members and a learner that is not in the journal.
    private static WatchedCluster withUnexpectedLearner(String name) {
        return withUnexpectedLearner(name, HEALTHY);
    }

    private static WatchedCluster withUnexpectedLearner(String name, Condition second) {
        var cluster = WatchedCluster.of(Shape.of(HEALTHY, second, HEALTHY).with(1));
        var view = cluster.view();
        var list = view.membership().orElseThrow();
        var members = new ArrayList<>(list.members());
        members.add(new Member(id(9), name, List.of(Shape.host(4).peerUrl()), List.of(), true));
        return cluster.withView(
                new ClusterView(
                        view.at(),
                        Optional.of(
                                new Membership(list.clusterId(), list.raftTerm(), true, members)),
                        view.hosts()));
    }
}
