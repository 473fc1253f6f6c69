package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.InstallRestoredData;
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PrepareHostForRestore;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Optional;
import java.util.stream.Stream;

/// The one way from a wish to a step: no step passes that would cost the quorum.
///
/// A step that stops, promotes or removes a voter passes only if, counting unknown as failed, the
/// healthy voters after it are a quorum of the voters after it; where nobody says who the voters
/// are, nothing is stopped. A change of membership passes only on a member list that a linearizable
/// read confirmed. Starting a member on its own intact data always passes.
///
/// @param cluster its name, for what a person is told to type
record QuorumGuard(String cluster, ClusterView view) {
    Decision pass(PlanStep step, String reason) {
        var before = view.quorum();
        var after = after(step);
        var needsQuorum =
                switch (step) {
                    case AddLearner _, PromoteLearner _, RemoveMember _, MoveLeader _ -> true;
                    case StopMember stop -> mayBearQuorum(stop.host());
                    case PrepareHost _,
                            PrepareHostForRestore _,
                            InstallRestoredData _,
                            StartMember _,
                            RecordMemberId _,
                            QuarantineData _ ->
                            false;
                };
        if (step instanceof StopMember && view.membership().isEmpty()) {
            return new Refuse(
                    ErrorCode.QUORUM_UNKNOWN,
                    "to %s could cost the quorum: no member says who belongs to the cluster"
                            .formatted(step.summary()),
                    "see why they do not answer: " + look());
        }
        if (needsQuorum && !(after.held() && before.held())) {
            return new Refuse(
                    ErrorCode.QUORUM_MARGIN,
                    "to %s would leave %s".formatted(step.summary(), after),
                    before.held() && after.voters() == 0
                            ? "add others first: quorate cluster scale 3 -c %1$s; or end the cluster: quorate cluster destroy %1$s"
                                    .formatted(cluster)
                            : "bring the members back that do not serve: " + look());
        }
        if (step.changesMembership() && !confirmed()) {
            return new Refuse(
                    ErrorCode.STALE_VIEW,
                    "no member confirmed its member list by a read through the quorum",
                    "look again: " + look());
        }
        return new Proceed(step, reason, before, after);
    }

    private String look() {
        return "quorate cluster status -c " + cluster;
    }

    /// For the steps that a person has accepted by name or that end a cluster.
    Decision passUnguarded(PlanStep step, String reason) {
        return new Proceed(step, reason, view.quorum(), after(step));
    }

    private boolean confirmed() {
        return view.membership().map(list -> list.confirmed()).orElse(false);
    }

    private Quorum after(PlanStep step) {
        var now = view.quorum();
        return switch (step) {
            case RemoveMember remove -> without(remove.id(), now);
            case PromoteLearner promote ->
                    new Quorum(now.voters() + 1, now.healthy() + (answers(promote.id()) ? 1 : 0));
            case StopMember stop ->
                    new Quorum(now.voters(), now.healthy() - (healthyVoterOn(stop.host()) ? 1 : 0));
            case PrepareHost _,
                    PrepareHostForRestore _,
                    InstallRestoredData _,
                    StartMember _,
                    RecordMemberId _,
                    AddLearner _,
                    MoveLeader _,
                    QuarantineData _ ->
                    now;
        };
    }

    private Quorum without(MemberId id, Quorum now) {
        var victim = view.member(id).filter(seen -> !seen.member().learner());
        if (victim.isEmpty()) {
            return now;
        }
        return new Quorum(now.voters() - 1, now.healthy() - (victim.get().healthy() ? 1 : 0));
    }

    private boolean answers(MemberId id) {
        return view.member(id).flatMap(MemberView::answered).isPresent();
    }

    /// One that runs on data that was deleted serves until it ends. One that does not answer us may
    /// be what the quorum rests on all the same; that nobody reads through it just now may be an
    /// election, or a slow disk.
    private boolean mayBearQuorum(String host) {
        return votersOn(host).findAny().isPresent()
                && view.host(host)
                        .filter(at ->
                                at.running()
                                        || at.answered()
                                                .filter(ProbeResult.Answered::linearizable)
                                                .isPresent())
                        .isPresent();
    }

    private boolean healthyVoterOn(String host) {
        return votersOn(host).anyMatch(MemberView::healthy);
    }

    private Stream<MemberView> votersOn(String host) {
        var at = view.host(host);
        return view.voters().stream()
                .filter(seen ->
                        seen.host().isPresent()
                                ? seen.host().equals(at)
                                : at.filter(own -> runs(own, seen)).isPresent());
    }

    /// Somebody may have given a member another peer URL, which no host of the specification has.
    private static boolean runs(HostView at, MemberView seen) {
        var id = Optional.of(seen.member().id());
        return at.answered().map(ProbeResult.Answered::member).equals(id)
                || at.identity().filter(DataOwner::ours).flatMap(DataOwner::id).equals(id);
    }
}
