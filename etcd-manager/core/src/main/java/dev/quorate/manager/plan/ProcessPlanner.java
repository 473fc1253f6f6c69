package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.List;
import java.util.Optional;

/// Starts, stops and restarts member processes without changing the member list.
record ProcessPlanner(PlanContext context) {
    /// Starts every intact member before reporting one that cannot start, because the intact
    /// members may form a quorum.
    Decision start(List<String> hosts) {
        var ended = chosen(hosts).stream().filter(ProcessPlanner::isDown).toList();
        var settled = settled(chosen(hosts).stream().filter(host -> !isDown(host)).toList());
        var intact = context.nextToStart(ended.stream(), settled instanceof Wait);
        if (intact.isPresent()) {
            return context.resume(
                    intact.get(), "requested by the operator, and the data is intact");
        }
        return ended.isEmpty() || settled instanceof Wait ? settled : cannotStart(ended.getFirst());
    }

    private Decision settled(List<HostView> requestedMembers) {
        var view = context.view();
        var running =
                view.hosts().stream()
                        .filter(HostView::running)
                        .filter(host -> host.dataOwner().map(DataOwner::ours).orElse(false))
                        .count();
        var need = context.desiredVoters() / 2 + 1;
        // The spec of an adopted cluster need not list every node.
        if (running < need && (!view.adopted() || view.hosts().size() >= context.desiredVoters())) {
            return new Converged(
                    "%d/%d members running; quorum needs %d more"
                            .formatted(running, context.desiredVoters(), need - running));
        }
        var waiting =
                requestedMembers.stream()
                        .filter(host -> !isHealthy(host))
                        .map(PlanContext::memberOf)
                        .toList();
        if (waiting.isEmpty()) {
            return new Converged("the requested members are running");
        }
        return context.waitForStart(
                "waiting for %s to become healthy".formatted(String.join(", ", waiting)),
                context.startTimeout(),
                context.rejectionOn(requestedMembers),
                notServing(waiting));
    }

    Decision stop(List<String> hosts, boolean accepted) {
        for (var host : chosen(hosts)) {
            if (host.mayRun()) {
                return stopMember(host, accepted, "requested by the operator");
            }
        }
        for (var host : chosen(hosts)) {
            if (!host.reachable()) {
                return context.inspectionFailed(
                        host, "cannot confirm that the member on host %s is stopped");
            }
        }
        return new Converged("the requested members are stopped");
    }

    Decision restart(List<String> hosts, boolean accepted) {
        var pending = chosen(hosts).stream().filter(this::notYetRestarted).toList();
        for (var host : chosen(hosts)) {
            if (isDown(host)) {
                return context.startable(host)
                        ? context.resume(host, "the member is being restarted")
                        : cannotStart(host);
            }
        }
        var reason = "members are restarted one at a time";
        var done = new Converged("the requested members were restarted");
        if (!accepted) {
            return new RollingChange(context, "restart a member")
                    .next(
                            pending,
                            host ->
                                    guarded(
                                            new StopMember(host.name(), PlanContext.memberOf(host)),
                                            reason))
                    .orElse(done);
        }
        // Accepting an outage does not mean stopping all members at once.
        var unsettled = notServingBefore(pending, hosts);
        if (!unsettled.isEmpty()) {
            return context.waitForStart(
                    "waiting for %s to become healthy".formatted(String.join(", ", unsettled)),
                    context.startTimeout(),
                    context.rejectionOn(
                            chosen(hosts).stream()
                                    .filter(host -> !pending.contains(host))
                                    .toList()),
                    notServing(unsettled));
        }
        return pending.isEmpty() ? done : stopMember(pending.getFirst(), true, reason);
    }

    /// Lists the restarted members that are not healthy yet. Returns none if no pending member is
    /// healthy either, because quorum may then require restarting all of them.
    private List<String> notServingBefore(List<HostView> pending, List<String> hosts) {
        return pending.stream().noneMatch(ProcessPlanner::isHealthy)
                ? List.of()
                : chosen(hosts).stream()
                        .filter(host -> !notYetRestarted(host) && !isHealthy(host))
                        .map(PlanContext::memberOf)
                        .toList();
    }

    /// Returns whether the member is stopped, or is on an adopted node with unusable data. The
    /// owner of an adopted node keeps restarting etcd, even if its data is lost or corrupt.
    private static boolean isDown(HostView host) {
        boolean unusable =
                host.data() != Data.PRESENT
                        || host.exitCause().filter(HostView.ExitCause::corrupt).isPresent();
        return !host.running() || (host.node().isPresent() && unusable);
    }

    private static boolean isHealthy(HostView host) {
        return host.answered()
                .filter(status -> status.linearizable() || status.learner())
                .isPresent();
    }

    /// Checks the recorded starts as well as the start time. A process's start time is derived from
    /// the boot time in whole seconds, so a new process can appear older than the request.
    private boolean notYetRestarted(HostView host) {
        return !context.operation().starts().containsKey(host.name())
                && host.runningSince()
                        .filter(since -> since.isBefore(context.operation().openedAt()))
                        .isPresent();
    }

    private Decision stopMember(HostView host, boolean accepted, String reason) {
        var step = new StopMember(host.name(), PlanContext.memberOf(host));
        if (accepted) {
            return context.guard().allow(step, reason);
        }
        Optional<Decision> yielding = Optional.empty();
        if (context.view().quorum().faultTolerance() > 0) {
            yielding =
                    context.memberAt(host)
                            .flatMap(leaving -> context.yieldLeadership(leaving, reason));
        }
        return yielding.orElseGet(() -> guarded(step, reason));
    }

    private Decision guarded(StopMember step, String reason) {
        var decision = context.guard().check(step, reason);
        if (!(decision instanceof Refuse refuse)) {
            return decision;
        }
        Subcommand action =
                context.operation().intent() instanceof Intent.Restart
                        ? Subcommand.MEMBER_RESTART
                        : Subcommand.MEMBER_STOP;
        Remedy meant =
                PlanContext.OUTAGE.then(
                        action.on(context.spec().name())
                                .withAll(requestedMembers(step))
                                .overriding(SafetyCheck.QUORUM_MARGIN));
        return new Refuse(
                refuse.code(),
                refuse.problem(),
                othersHealthy() ? meant : refuse.remedy().then(meant));
    }

    /// Lists all members named in the request, including those already stopped.
    private List<String> requestedMembers(StopMember step) {
        return context.operation().intent() instanceof Intent.Stop(var hosts, _)
                ? chosen(hosts).stream().map(PlanContext::memberOf).toList()
                : List.of(step.member());
    }

    private boolean othersHealthy() {
        var hosts =
                context.operation().intent() instanceof Intent.Stop(var named, _)
                        ? chosen(named)
                        : List.<HostView>of();
        return context.view().voters().stream()
                .filter(seen -> seen.host().filter(hosts::contains).isEmpty())
                .allMatch(MemberView::healthy);
    }

    private Refuse cannotStart(HostView host) {
        var member =
                context.memberAt(host)
                        .map(known -> known.member().label())
                        .orElse(PlanContext.memberOf(host));
        var name = context.spec().name();
        if (!host.reachable()) {
            return new Refuse(
                    ErrorCode.HOST_UNREACHABLE,
                    "cannot start %2$s: host %1$s cannot be inspected: %3$s"
                            .formatted(host.name(), member, host.inspectionError()),
                    Remedy.check(
                                    "run the same command again when the host is back; if the host"
                                            + " is lost:")
                            .then(replaceRemedy(member)));
        }
        var notLost =
                context.memberAt(host)
                        .filter(seen -> !seen.member().learner())
                        .flatMap(new DegradedConditions(context)::ofVoter)
                        .filter(Refuse.class::isInstance)
                        .map(Refuse.class::cast);
        if (host.data() != Data.PRESENT && notLost.isPresent()) {
            return notLost.get();
        }
        if (host.exitCause().map(HostView.ExitCause::corrupt).orElse(false)
                || host.data() != Data.PRESENT) {
            return new Refuse(
                    ErrorCode.DATA_LOST,
                    "cannot start %s on %s: its data is %s, so its ID must not be reused"
                            .formatted(
                                    member,
                                    host.name(),
                                    host.data() == Data.PRESENT ? "corrupt" : "missing"),
                    (host.data() == Data.PRESENT || context.memberAt(host).isPresent()
                                    ? Remedy.NONE
                                    : Remedy.check(
                                            "mount the volume if it is not mounted; otherwise:"))
                            .then(replaceRemedy(member)));
        }
        if (context.livesElsewhere(host)) {
            return new Refuse(
                    ErrorCode.NOT_A_MEMBER,
                    "cannot start %s on host %s: the member has moved, and this copy of its data could vote twice"
                            .formatted(member, host.name()),
                    Subcommand.ETCDCTL
                            .on(name)
                            .with("--", "member", "list")
                            .comment("shows the member's current address")
                            .then(context.peerUrlRemedy(host)));
        }
        return new Refuse(
                ErrorCode.NOT_A_MEMBER,
                "the data on host %s does not belong to a member of cluster %s%s"
                        .formatted(
                                host.name(),
                                name,
                                host.dataOwner()
                                        .map(record -> ": found " + record.owner())
                                        .orElse("")),
                Subcommand.CLUSTER_STATUS.on(name));
    }

    /// Returns the remedy for a lost member. A replacement requires quorum.
    private Remedy replaceRemedy(String member) {
        var replace = Subcommand.MEMBER_REPLACE.on(context.spec().name()).with(member);
        if (context.view().quorum().held()) {
            return replace;
        }
        return new QuorumLossDiagnosis(context).diagnose() instanceof Refuse lost
                ? lost.remedy()
                : replace.comment("once the other members are healthy");
    }

    private Refuse notServing(List<String> members) {
        return new Refuse(
                ErrorCode.NOT_SERVING,
                "members are not healthy after %s: %s"
                        .formatted(
                                Text.duration(context.startTimeout()), String.join(", ", members)),
                Subcommand.CLUSTER_STATUS.on(context.spec().name()));
    }

    private List<HostView> chosen(List<String> hosts) {
        return hosts.stream()
                .map(context.view()::host)
                .flatMap(Optional::stream)
                .filter(host -> host.node().isPresent() || !context.abandoned(host))
                .toList();
    }
}
