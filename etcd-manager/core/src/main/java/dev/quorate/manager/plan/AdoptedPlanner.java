package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanResult;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.RejoinProgress;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.value.MemberId;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Plans the operations on an adopted cluster. The owner decides its size and restarts its members,
/// so an operation changes only the members that it names.
record AdoptedPlanner(PlanContext context, AdoptedAccess access) {
    PlanResult plan() {
        Decision next =
                checks().otherOwner()
                        .map(Decision.class::cast)
                        .or(checks()::awaitScripts)
                        .orElseGet(this::decide);
        if (next instanceof Decision.Proceed proceed
                && proceed.step() instanceof PlanStep.StartMember start) {
            next = unsafeRelease(start).orElse(next);
        }
        return next instanceof Decision.Proceed
                ? PlanResult.only(next)
                : PlanResult.clearingOthers(next);
    }

    /// Refuses to release a pod among members that may have started empty. It would adopt their
    /// log, or its start script would delete its data.
    private Optional<Decision> unsafeRelease(PlanStep.StartMember start) {
        HostView host = context.view().host(start.host()).orElseThrow();
        if (host.requireNode().pod().isEmpty()) {
            return Optional.empty();
        }
        Optional<Refuse> obstacle = NodeChecks.uninspected(host);
        if (obstacle.isEmpty()
                && context.memberAt(host).filter(seen -> seen.member().learner()).isPresent()) {
            // A learner can become ready, and a rollout would then restart one of the remaining
            // voters.
            obstacle =
                    host.requireNode()
                            .pod()
                            .flatMap(NodeView.PodView::unfit)
                            .map(NodeChecks::refusal);
        }
        if (obstacle.isEmpty() && context.view().quorum().held()) {
            obstacle = checks().ahead(host);
        } else if (obstacle.isEmpty()) {
            obstacle = checks().survivorWithoutQuorum(host);
        }
        return obstacle.map(context::refuseOrWait);
    }

    /// Refuses to start a pod whose writes the responding members lack, whether or not it is
    /// blocked.
    private Optional<Decision> survivor(List<String> hosts) {
        if (access.statefulSet().isEmpty() || !context.view().quorum().held()) {
            return Optional.empty();
        }
        return named(hosts)
                .filter(context.view()::lacksWritesOf)
                .flatMap(host -> checks().ahead(host).stream())
                .findFirst()
                .map(context::refuseOrWait);
    }

    private NodeChecks checks() {
        return new NodeChecks(context);
    }

    private Decision decide() {
        var processes = new ProcessPlanner(context);
        return switch (context.operation().intent()) {
            case Intent.Repair _ -> withQuorum(new NodeRepairPolicy(context)::decide);
            case Intent.Replace replace ->
                    withQuorum(() -> rejoin(replace.target(), "the member is being replaced"));
            case Intent.Reconcile _ ->
                    withQuorum(() ->
                            rejoin(
                                    MemberId.NONE,
                                    access.statefulSet().isPresent()
                                            ? "the pod is not a member"
                                            : "the node is not a member"));
            case Intent.Remove remove -> withQuorum(() -> remove(remove));
            case Intent.Promote(var learner) -> withQuorum(() -> promote(learner));
            case Intent.MoveLeader _ ->
                    withQuorum(() -> new ReconcilePlanner(context).moveLeader().orElseThrow());
            case Intent.Defragment defragment -> new DefragPlanner(context, defragment).decide();
            case Intent.Start(var hosts) -> survivor(hosts).orElseGet(() -> start(hosts));
            case Intent.Stop(var hosts, var accepted) ->
                    unusable(hosts)
                            .or(() -> stopHook(hosts))
                            .orElseGet(() -> processes.stop(hosts, accepted));
            case Intent.Restart(var hosts, var accepted) ->
                    unusable(hosts)
                            .or(() -> stopHook(hosts))
                            .or(() -> survivor(hosts))
                            .or(() -> unblock(hosts))
                            .orElseGet(() -> processes.restart(hosts, accepted));
            case Intent.Create _,
                    Intent.Restore _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Destroy _ ->
                    NodeChecks.refusal(
                            NodeView.NodeProblem.of(
                                    new AdoptedRefusals(context.spec().name(), access)
                                            .notManaged()));
        };
    }

    private Decision withQuorum(Supplier<Decision> next) {
        Optional<Refuse> noQuorum = checks().noQuorum();
        if (noQuorum.isPresent() && context.operation().unattended()) {
            return context.waitOut("waiting for a leader election", noQuorum.get());
        }
        return noQuorum.or(checks()::minority).map(context::refuseOrWait).orElseGet(next);
    }

    private Decision rejoin(MemberId old, String reason) {
        Optional<HostView> host =
                context.operation().intent().joiningHost().flatMap(context.view()::host);
        if (host.isEmpty()) {
            return checks().notInSpec("the new member");
        }
        if (context.operation().unattended() && removedByOwner(host.get(), old)) {
            return new Refuse(
                    ErrorCode.REMOVED_OUTSIDE,
                    "the interrupted repair of node %s is not resumed, because its member was removed outside Quorate"
                            .formatted(host.get().name()),
                    Subcommand.MEMBER_ADD.on(context.spec().name()).with(host.get().name()));
        }
        return new RejoinPlanner(context, host.get(), old).decide(reason);
    }

    private boolean removedByOwner(HostView host, MemberId old) {
        RejoinProgress progress = context.history().remediation().rejoin();
        if (!host.reachable()
                || context.memberAt(host).isPresent()
                || progress.isAt(host.name(), RejoinProgress.Stage.REMOVED)) {
            return false;
        }
        return !old.equals(MemberId.NONE)
                || progress.isAt(host.name(), RejoinProgress.Stage.JOINING);
    }

    private Stream<HostView> named(List<String> hosts) {
        return hosts.stream().flatMap(name -> context.view().host(name).stream());
    }

    private Optional<Decision> unusable(List<String> hosts) {
        for (HostView host : named(hosts).toList()) {
            Optional<Refuse> problem = NodeChecks.uninspected(host);
            if (problem.isPresent()
                    && context.operation().intent() instanceof Intent.Stop
                    && access.statefulSet().isEmpty()) {
                return Optional.of(
                        new Refuse(
                                problem.get().code(),
                                problem.get().problem(),
                                problem.get().remedy().or(stopCommand("node " + host.name()))));
            }
            if (problem.isPresent()) {
                return problem.map(context::refuseOrWait);
            }
        }
        return Optional.empty();
    }

    private Optional<Decision> stopHook(List<String> hosts) {
        return named(hosts)
                .flatMap(host ->
                        checks().stopHook(host).or(() -> NodeChecks.unreadable(host)).stream())
                .findFirst()
                .map(Decision.class::cast);
    }

    /// Plans the start of these nodes. A lost node must not keep the others down, so it is reported
    /// last.
    private Decision start(List<String> hosts) {
        Decision next = unblock(hosts).orElseGet(() -> new ProcessPlanner(context).start(hosts));
        boolean nothingToStart =
                !(next instanceof Decision.Proceed || next instanceof Refuse)
                        && context.operation().done().isEmpty();
        if (nothingToStart) {
            next =
                    named(hosts)
                            .flatMap(host -> checks().crashLoops(host).stream())
                            .findFirst()
                            .map(Decision.class::cast)
                            .orElse(next);
        }
        return next instanceof Refuse
                ? named(hosts)
                        .flatMap(host -> NodeChecks.uninspected(host).stream())
                        .findFirst()
                        .map(Decision.class::cast)
                        .orElse(next)
                : next;
    }

    /// Completes an interrupted start or stop. The member runs, but might not after its next exit.
    private Optional<Decision> unblock(List<String> hosts) {
        return named(hosts)
                .filter(host -> host.requireNode().hasBlock() && host.answered().isPresent())
                .findFirst()
                .map(host -> context.resume(host, "an earlier stop is still in effect"));
    }

    private Decision promote(MemberId id) {
        Optional<MemberView> member = context.view().member(id);
        if (member.isEmpty()) {
            return new Refuse(
                    ErrorCode.NO_SUCH_MEMBER,
                    "learner %s was removed".formatted(id),
                    Subcommand.MEMBER_LIST.on(context.spec().name()));
        }
        if (!member.get().member().learner()) {
            return new Converged(
                    "the cluster has " + Text.count(context.view().voters().size(), "voter"));
        }
        var learners = new LearnerPlanner(context);
        if (member.get().answered().isEmpty()) {
            return learners.remove(member.get(), "it does not respond");
        }
        return learners.promote(member.get());
    }

    /// Plans the removal of a member, and leaves its data in place. Without a log, etcd could
    /// bootstrap a cluster if it is ever unblocked.
    private Decision remove(Intent.Remove request) {
        Optional<MemberView> found = context.view().member(request.target());
        if (found.isEmpty()) {
            return new Converged(context.healthyVoters());
        }
        MemberView member = found.get();
        var step = new PlanStep.RemoveMember(request.target(), member.member().label());
        String reason = "requested by the operator";
        if (member.isUnstartedLearner()) {
            return context.guard().check(step, reason);
        }
        Optional<Decision> needed = new LeaderCheck(context).neededForMajority(member);
        if (needed.isPresent()) {
            return needed.get();
        }
        Optional<HostView> host = member.host().filter(HostView::reachable);
        if (host.isPresent()) {
            // The volume of a dead node cannot be read, and a removal leaves it as it is.
            boolean withoutVolume =
                    request.unstoppedOverride().isPresent()
                            && !context.view().hasUnservedMemberAt(host.get().peerUrl());
            Optional<Refuse> unread =
                    withoutVolume ? Optional.empty() : NodeChecks.uninspected(host.get());
            return unread.or(() -> checks().mismatch(host.get()))
                    .or(() -> checks().ahead(host.get()))
                    .map(context::refuseOrWait)
                    .or(() -> context.yieldLeadership(member, reason))
                    .orElseGet(() -> context.guard().check(step, reason));
        }
        Decision removal =
                context.guard()
                        .checkQuorum(
                                step,
                                "the operator has confirmed that etcd cannot start on its node");
        if (removal instanceof Refuse) {
            return removal;
        }
        if (request.unstoppedOverride().isEmpty()) {
            return cannotStop(member);
        }
        return context.yieldLeadership(member, reason).orElse(removal);
    }

    private Refuse cannotStop(MemberView member) {
        String name = member.member().label();
        String cause =
                member.host()
                        .map(HostView::inspectionError)
                        .orElse("Quorate has no access to its node");
        Remedy override =
                Subcommand.MEMBER_REMOVE
                        .on(context.spec().name())
                        .with(name)
                        .overriding(SafetyCheck.UNREACHABLE_HOSTS)
                        .comment("once etcd is stopped there, or the node is off for good");
        return new Refuse(
                ErrorCode.UNSAFE,
                "cannot stop %s before its removal: %s; a crash-looping member looks dead, and can start an empty cluster once it is removed"
                        .formatted(name, cause),
                stopCommand("the node of " + name).then(override));
    }

    private Remedy stopCommand(String place) {

        if (!access.restorableOnHosts()) {
            return Remedy.check("stop etcd on %s, and keep it from starting".formatted(place));
        }
        return OutageAdvice.stopMember(access).comment("on " + place);
    }
}
