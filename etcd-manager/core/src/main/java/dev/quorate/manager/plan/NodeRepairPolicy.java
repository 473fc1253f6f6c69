package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.MemberCondition;
import dev.quorate.manager.plan.model.RejoinProgress;
import dev.quorate.manager.plan.model.RejoinProgress.Stage;
import dev.quorate.manager.plan.model.RemediationState;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Selects the node of an adopted cluster that the daemon repairs: first one whose repair Quorate
/// has begun, and then one whose data has been lost or corrupt for the grace period.
///
/// Everything else is the owner's task, and is only reported: a stopped or crashing member with
/// intact data, a lost node, and the size of the cluster.
record NodeRepairPolicy(PlanContext context) {
    Decision decide() {
        Optional<RemediationState.Pause> pause =
                context.history().remediation().suspensions().pause();
        if (pause.isPresent()) {
            return RemediationPlanner.paused(context.spec().name(), pause.get());
        }
        Optional<Decision> unfinished =
                context.view().host(progress().host()).flatMap(this::resume);
        if (unfinished.isPresent()) {
            return unfinished.get();
        }
        List<Decision> decisions =
                context.view().voters().stream()
                        .filter(voter -> !voter.healthy())
                        .map(this::ofUnhealthy)
                        .toList();
        return decisions.stream()
                .filter(Decision.Proceed.class::isInstance)
                .findFirst()
                .or(() -> decisions.stream().findFirst())
                .or(checks()::incompleteAccess)
                .orElseGet(context::allHealthy);
    }

    private RejoinProgress progress() {
        return context.history().remediation().rejoin();
    }

    private NodeChecks checks() {
        return new NodeChecks(context);
    }

    /// Returns empty if the owner has taken over, by changing the node's member or by unblocking
    /// etcd.
    private Optional<Decision> resume(HostView host) {
        Optional<MemberView> member = context.memberAt(host);
        boolean hasBlock = host.requireNode().hasBlock();
        if (member.isEmpty()) {
            if (progress().stage() == Stage.REMOVED && (hasBlock || progress().open())) {
                return rejoin(host, MemberId.NONE);
            }
            return Optional.empty();
        }
        boolean added = context.history().joinOf(member.get().member()).isPresent();
        if (member.get().member().learner()) {
            return added ? rejoin(host, MemberId.NONE) : Optional.empty();
        }
        if (progress().stage() == Stage.JOINING) {
            return added && member.get().healthy() ? rejoin(host, MemberId.NONE) : Optional.empty();
        }
        boolean sameMember = host.requireNode().contents().recorded();
        return hasBlock && sameMember && !member.get().healthy()
                ? rejoin(host, member.get().member().id())
                : Optional.empty();
    }

    private Optional<Decision> rejoin(HostView host, MemberId old) {
        return new RestartPolicy(context)
                .suspension(host)
                .or(() ->
                        Optional.of(
                                new RejoinPlanner(context, host, old)
                                        .decide("the member is being replaced")));
    }

    private Decision ofUnhealthy(MemberView voter) {
        String name = voter.member().label();
        if (voter.host().isEmpty()) {
            return checks().notInSpec(name);
        }
        HostView host = voter.host().get();
        NodeView node = host.requireNode();
        Optional<Decision> obstacle =
                new RestartPolicy(context)
                        .suspension(host)
                        .or(() -> NodeChecks.uninspected(host))
                        .or(() -> checks().missingMount(host));
        if (obstacle.isPresent()) {
            return obstacle.get();
        }
        if (node.hasBlock() || node.activity() == Activity.STOPPED) {
            return checks().stopped(host);
        }
        if (voter.state() != State.LOST && voter.state() != State.CORRUPT) {
            return notLost(voter, host);
        }
        if (!node.contents().recorded()) {
            return new Refuse(
                    ErrorCode.RECORD_MISMATCH,
                    "%s has no usable data, but Quorate has never seen it serve, and cannot tell whether its volume is mounted"
                            .formatted(name),
                    Subcommand.MEMBER_REPLACE
                            .on(context.spec().name())
                            .with(name)
                            .comment("if the data is lost"));
        }
        return new MemberReplacementPolicy(context)
                .whenDue(
                        voter,
                        MemberCondition.Kind.DATA_LOST,
                        new RejoinPlanner(context, host, voter.member().id())::decide);
    }

    private Decision notLost(MemberView voter, HostView host) {
        String name = voter.member().label();
        MemberCondition condition =
                context.history().remediation().conditions().get(voter.member().id());
        Duration remaining =
                PlanContext.TIMEOUT.minus(condition == null ? Duration.ZERO : condition.duration());
        if (remaining.isPositive()) {
            return new Decision.Wait(
                    "waiting for %s to become healthy".formatted(name),
                    context.now().plus(remaining));
        }
        String cluster = context.spec().name();
        return checks().ahead(host)
                .orElse(
                        new Refuse(
                                ErrorCode.NOT_SERVING,
                                "%s is not healthy, and is not replaced automatically, because its data is not known to be lost or corrupt"
                                        .formatted(name),
                                Subcommand.MEMBER_LOGS
                                        .on(cluster)
                                        .with(name)
                                        .then(
                                                Subcommand.MEMBER_REPLACE
                                                        .on(cluster)
                                                        .with(name)
                                                        .comment("if the member cannot recover"))));
    }
}
