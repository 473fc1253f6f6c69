package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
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

/// Refuses steps that would lose quorum. Every planned step passes through this guard.
///
/// A step that stops, promotes or removes a voter is allowed only if the healthy voters still form
/// a quorum afterward; members in an unknown state count as failed. Without a member list, no
/// member is stopped. A membership change requires a member list confirmed by a linearizable read.
/// Starting a member from its own intact data is always allowed.
///
/// @param cluster the cluster name, for remedies
record QuorumGuard(String cluster, ClusterView view) {
    /// Checks that a step keeps quorum. On an adopted cluster, it returns the stop of a member in
    /// place of its removal, until the member is blocked. The owner restarts etcd with fixed flags,
    /// and after a removal nothing keeps an emptied node from serving a cluster of its own.
    Decision check(PlanStep step, String reason) {
        Decision decision = checkQuorum(step, reason);
        if (view.adopted() && decision instanceof Proceed && step instanceof RemoveMember removal) {
            return stopBefore(removal, reason).orElse(decision);
        }
        return decision;
    }

    private Optional<Decision> stopBefore(RemoveMember removal, String reason) {
        MemberView member = view.member(removal.id()).orElseThrow();
        // The start script of a pod may answer any removal by deleting the data and adding a voter.
        boolean inPod = member.host().flatMap(HostView::node).flatMap(NodeView::pod).isPresent();
        if (member.isUnstartedLearner() && !inPod) {
            return Optional.empty();
        }
        Optional<HostView> host = member.host().filter(HostView::reachable);
        if (host.isEmpty()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.UNSAFE,
                            "cannot %s: etcd cannot be stopped on its node"
                                    .formatted(removal.summary()),
                            statusCommand()));
        }
        if (!host.get().mayRun()) {
            return Optional.empty();
        }
        return Optional.of(
                checkQuorum(
                        new StopMember(host.get().name(), PlanContext.memberOf(host.get())),
                        reason));
    }

    /// Adds what the operator should know about a stop or a start on a node of an adopted cluster.
    private String withSideEffects(PlanStep step, String reason) {
        if (view.adopted() && step instanceof StopMember stop) {
            return reason + view.host(stop.host()).orElseThrow().requireNode().notesOnStop();
        }
        if (view.adopted() && step instanceof StartMember start) {
            return reason + view.host(start.host()).orElseThrow().requireNode().notesOnStart();
        }
        return reason;
    }

    /// Like [#check], but leaves the stop before a removal to the operator.
    Decision checkQuorum(PlanStep step, String reason) {
        var before = view.quorum();
        var after = after(step);
        var needsQuorum =
                switch (step) {
                    case AddLearner _,
                            PromoteLearner _,
                            RemoveMember _,
                            PlanStep.SetDowngrade _,
                            MoveLeader _ ->
                            true;
                    case StopMember stop -> quorumMayDependOn(stop.host());
                    case PrepareHost _,
                            PrepareHostForRestore _,
                            InstallRestoredData _,
                            StartMember _,
                            RecordMemberId _,
                            PlanStep.CertificateStep _,
                            PlanStep.DatabaseStep _,
                            QuarantineData _ ->
                            false;
                };
        if (step instanceof StopMember && view.membership().isEmpty()) {
            return new Refuse(
                    ErrorCode.STALE_VIEW,
                    "cannot %s: quorum is unknown because no member returned the member list"
                            .formatted(step.summary()),
                    statusCommand());
        }
        if (needsQuorum && !(after.held() && before.held())) {
            return new Refuse(
                    ErrorCode.QUORUM_MARGIN,
                    "cannot %s: %s".formatted(step.summary(), risk(before, after)),
                    !view.adopted() && before.held() && after.voters() == 0
                            ? Subcommand.CLUSTER_SCALE
                                    .on(cluster)
                                    .with("3")
                                    .comment("to add other voters first")
                                    .then(
                                            Subcommand.CLUSTER_DESTROY
                                                    .on(cluster)
                                                    .comment("to destroy the cluster instead"))
                            : statusCommand().comment("then recover the unhealthy members"));
        }
        if (step.changesMembership() && !confirmed()) {
            return new Refuse(
                    ErrorCode.STALE_VIEW,
                    "cannot %s: no member confirmed the member list with a linearizable read"
                            .formatted(step.summary()),
                    statusCommand());
        }
        return new Proceed(step, withSideEffects(step, reason), before, after);
    }

    private static String risk(Quorum before, Quorum after) {
        if (!before.held()) {
            return "the cluster has no quorum (%s)".formatted(before);
        }
        return after.voters() == 0
                ? "it is the only voter"
                : "the cluster would lose quorum (%s)".formatted(after);
    }

    private Remedy statusCommand() {
        return Subcommand.CLUSTER_STATUS.on(cluster);
    }

    /// Allows a step without checks, for an explicit override or for destroying a cluster.
    Decision allow(PlanStep step, String reason) {
        return new Proceed(step, withSideEffects(step, reason), view.quorum(), after(step));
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
            case PlanStep.Defragment _ -> new Quorum(now.voters(), now.healthy() - 1);
            case PlanStep.Compact _, PlanStep.DisarmAlarm _, PlanStep.CompareData _ -> now;
            case StopMember stop ->
                    new Quorum(
                            now.voters(),
                            view.provenQuorum().healthy() - (healthyVoterOn(stop.host()) ? 1 : 0));
            case PrepareHost _,
                    PrepareHostForRestore _,
                    InstallRestoredData _,
                    StartMember _,
                    RecordMemberId _,
                    AddLearner _,
                    PlanStep.SetDowngrade _,
                    MoveLeader _,
                    PlanStep.CertificateStep _,
                    QuarantineData _ ->
                    now;
        };
    }

    private Quorum without(MemberId id, Quorum now) {
        var target = view.member(id).filter(seen -> !seen.member().learner());
        if (target.isEmpty()) {
            return now;
        }
        return new Quorum(
                now.voters() - 1, view.provenQuorum().healthy() - (target.get().healthy() ? 1 : 0));
    }

    private boolean answers(MemberId id) {
        return view.member(id).flatMap(MemberView::answered).isPresent();
    }

    /// Returns whether quorum may depend on the host's member. A member whose data was deleted
    /// serves until it exits. A running member that does not respond to Quorate may still be part
    /// of the quorum, and an election or a slow disk can fail its linearizable reads.
    private boolean quorumMayDependOn(String hostName) {
        return votersOn(hostName).findAny().isPresent()
                && view.host(hostName)
                        .filter(host ->
                                host.running()
                                        || host.answered()
                                                .filter(ProbeResult.Answered::linearizable)
                                                .isPresent())
                        .isPresent();
    }

    private boolean healthyVoterOn(String hostName) {
        return votersOn(hostName).anyMatch(MemberView::healthy);
    }

    private Stream<MemberView> votersOn(String hostName) {
        var host = view.host(hostName);
        return view.voters().stream()
                .filter(seen ->
                        seen.host().isPresent()
                                ? seen.host().equals(host)
                                : host.filter(own -> runs(own, seen)).isPresent());
    }

    /// Matches a member by ID, because its peer URL may have been changed to one that is not in the
    /// spec.
    private static boolean runs(HostView host, MemberView seen) {
        var id = Optional.of(seen.member().id());
        return host.answered().map(ProbeResult.Answered::member).equals(id)
                || host.dataOwner().filter(DataOwner::ours).flatMap(DataOwner::id).equals(id);
    }
}
