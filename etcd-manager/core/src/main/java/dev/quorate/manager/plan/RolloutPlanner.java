package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.MemberSettings;
import dev.quorate.manager.plan.model.PlanStep.SetDowngrade;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Rejection;
import dev.quorate.manager.plan.model.RolloutTurn;
import dev.quorate.manager.plan.model.UpgradePath;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.ClusterVersion;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Restarts the members with another etcd version or other flags, as a [RollingChange]. A member
/// that does not come back is started with the previous settings, unless the cluster version rules
/// that out, and the operation ends.
record RolloutPlanner(PlanContext context, ManagedSpec spec, Intent.Rollout rollout) {
    Decision decide() {
        var rolling = new RollingChange(context, action());
        return startExited()
                .or(() -> context.history().turn().flatMap(this::continueTurn))
                .or(rolling::awaitVoters)
                .or(this::obstacle)
                .or(() -> withVersion(this::alignDowngrade))
                .or(() -> rolling.next(pending(), host -> stop(host, difference(host))))
                .or(() -> withVersion(this::awaitClusterVersion))
                .orElseGet(() ->
                        rollout.upgrade()
                                ? new Converged(
                                        "%1$d/%1$d members run etcd %2$s"
                                                .formatted(
                                                        context.view().voters().size(),
                                                        rollout.to().version()))
                                : context.allHealthy());
    }

    /// Starts a member that exited during another member's turn. The daemon cannot, because this
    /// operation holds the lock.
    private Optional<Decision> startExited() {
        if (context.operation().starts().isEmpty()) {
            return Optional.empty();
        }
        var inTurn = context.history().turn().map(RolloutTurn::host).orElse("");
        var others =
                context.view().hosts().stream()
                        .filter(host -> !host.name().equals(inTurn))
                        .filter(ReconcilePlanner::joinedOrStarted);
        return context.nextToStart(others, false)
                .map(host -> context.resume(host, "the member is down and its data is intact"));
    }

    /// Returns empty once the member needs no more attention.
    private Optional<Decision> continueTurn(RolloutTurn turn) {
        var member =
                context.view()
                        .host(turn.host())
                        .filter(HostView::reachable)
                        .filter(host ->
                                context.memberAt(host)
                                                .filter(seen -> seen.member().learner())
                                                .isEmpty()
                                        && context.belongs(host));
        if (member.isEmpty()) {
            return Optional.empty();
        }
        var host = member.get();
        var healthy = context.memberAt(host).filter(MemberView::healthy).isPresent();
        var deadline = context.operation().lastEffectAt().plus(context.transferTimeout());
        boolean starting =
                host.running() && !healthy && !context.endsWait(Rejection.by(host, context.view()));
        if (starting && context.now().isBefore(deadline)) {
            return Optional.of(
                    new Wait(
                            "waiting for %s to become healthy"
                                    .formatted(PlanContext.memberOf(host)),
                            deadline));
        }
        if (turn.rolledBack()) {
            return Optional.of(rolledBack(host, turn.reason(), healthy));
        }
        if (host.running()
                ? healthy && (turn.starts() == 0 || !differs(host))
                : !context.startable(host)) {
            return Optional.empty();
        }
        if (turn.starts() == 1) {
            return Optional.of(rollBack(host, whyRolledBack(host, turn)));
        }
        if (host.running()) {
            return Optional.of(stop(host, "the member is not healthy"));
        }
        return Optional.of(
                above(rollout.to())
                        ? context.resume(host, "the member is down and its data is intact")
                        : start(host, rollout.to(), "it is the member's turn"));
    }

    private String whyRolledBack(HostView host, RolloutTurn turn) {
        // A stopped member no longer shows why it had to be stopped.
        if (!turn.reason().isEmpty()) {
            return turn.reason();
        }
        Optional<String> cause =
                Rejection.by(host, context.view())
                        .map(Rejection::problem)
                        .or(() -> host.exitCause().map(HostView.ExitCause::text));
        return "%s did not come back with %s%s"
                .formatted(
                        PlanContext.memberOf(host),
                        describe(rollout.to(), "new"),
                        cause.map(text -> ": " + text).orElse(""));
    }

    private Decision rollBack(HostView host, String failure) {
        if (above(rollout.from())) {
            var decision =
                    host.running()
                            ? Optional.<Decision>empty()
                            : Optional.of(context.resume(host, failure))
                                    .filter(Decision.Proceed.class::isInstance);
            return decision.orElseGet(() ->
                    new Refuse(
                            ErrorCode.ROLLOUT_FAILED,
                            failure
                                    + "; it cannot be rolled back, because etcd has raised the"
                                    + " cluster version",
                            logs(host)
                                    .then(
                                            Subcommand.MEMBER_REPLACE
                                                    .on(context.spec().name())
                                                    .with(PlanContext.memberOf(host))
                                                    .comment("if the member cannot recover"))));
        }
        var decision = host.running() ? stop(host, failure) : start(host, rollout.from(), failure);
        // If no member responds, trying is the only way to find out. An etcd that is too old exits.
        return context.view().answers().isEmpty()
                ? decision
                : withVersion(_ -> Optional.empty()).orElse(decision);
    }

    private Decision rolledBack(HostView host, String failure, boolean healthy) {
        var refusal =
                new Refuse(
                        ErrorCode.ROLLOUT_REVERTED,
                        "%s; it was rolled back to %s%s"
                                .formatted(
                                        failure,
                                        describe(rollout.from(), "previous"),
                                        healthy ? "" : ", but is still not healthy"),
                        logs(host));
        if (!healthy) {
            return refusal;
        }
        return withVersion(version ->
                        version.downgrading() && version.below(rollout.from().version())
                                ? Optional.of(cancelDowngrade())
                                : Optional.empty())
                .orElse(refusal);
    }

    /// Returns whether the cluster version is known to be too high for a member with these
    /// settings.
    private boolean above(MemberSettings settings) {
        return context.view()
                .version()
                .filter(version -> version.above(settings.version()))
                .isPresent();
    }

    /// Checks what must hold before each turn, besides the health of the voters.
    private Optional<Decision> obstacle() {
        var view = context.view();
        if (!view.quorum().held()) {
            return Optional.of(new QuorumLossDiagnosis(context).diagnose());
        }
        if (!view.learners().isEmpty()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.UNFINISHED,
                            "cannot %s while %s is a learner"
                                    .formatted(
                                            action(), view.learners().getFirst().member().label()),
                            Subcommand.CLUSTER_APPLY
                                    .on(context.spec().name())
                                    .comment("finishes the membership change")));
        }
        for (var host : hosts()) {
            if (!host.reachable()) {
                var refusal =
                        context.inspectionFailed(host, "cannot restart the member on host %s");
                return Optional.of(
                        context.operation().starts().isEmpty()
                                ? refusal
                                : context.waitOut("waiting for host " + host.name(), refusal));
            }
            // A member without its record or its data could be stopped, but not started again.
            if (!host.running()
                    || host.data() != HostView.Data.PRESENT
                    || host.dataOwner().filter(DataOwner::ours).isEmpty()
                    || !context.belongs(host)) {
                return Optional.of(
                        new Refuse(
                                ErrorCode.RECORD_MISMATCH,
                                "cannot %s: the member on host %s was not started by Quorate from its data directory"
                                        .formatted(action(), host.name()),
                                Subcommand.MEMBER_REPLACE
                                        .on(context.spec().name())
                                        .with(
                                                context.memberAt(host)
                                                        .orElseThrow()
                                                        .member()
                                                        .label())));
            }
        }
        // A higher quota is one way to resolve an alarm, so only an upgrade is refused.
        if (!rollout.upgrade()) {
            return Optional.empty();
        }
        return new AlarmDiagnosis(context, spec)
                .concerns().stream()
                        .findFirst()
                        .map(alarm ->
                                new Refuse(
                                        alarm.code(),
                                        "cannot %s: %s".formatted(action(), alarm.problem()),
                                        alarm.remedy()));
    }

    /// Lowers the cluster version before an older etcd is started, and cancels an earlier downgrade
    /// that would keep it below the target.
    private Optional<Decision> alignDowngrade(ClusterVersion version) {
        var target = rollout.to().version();
        if (!version.above(target)) {
            return version.downgrading() && version.below(target)
                    ? Optional.of(cancelDowngrade())
                    : Optional.empty();
        }
        return Optional.of(
                version.downgrading()
                        ? waitForVersion()
                        : context.guard()
                                .check(
                                        new SetDowngrade(Optional.of(target)),
                                        "an older etcd starts only after the cluster version is"
                                                + " lowered"));
    }

    private Decision cancelDowngrade() {
        return context.guard()
                .check(
                        new SetDowngrade(Optional.empty()),
                        "the cluster stays on the newer version");
    }

    private Optional<Decision> awaitClusterVersion(ClusterVersion version) {
        return version.equals(ClusterVersion.of(rollout.to().version()))
                ? Optional.empty()
                : Optional.of(waitForVersion());
    }

    /// Applies a rule about the cluster version, and waits while that is unknown.
    private Optional<Decision> withVersion(Function<ClusterVersion, Optional<Decision>> rule) {
        return rollout.upgrade()
                ? context.view().version().map(rule).orElseGet(() -> Optional.of(waitForVersion()))
                : Optional.empty();
    }

    private Decision waitForVersion() {
        var wanted = rollout.to().version().line();
        return context.waitFor(
                "waiting for etcd to report the cluster version " + wanted,
                PlanContext.TIMEOUT,
                new Refuse(
                        ErrorCode.ROLLOUT_FAILED,
                        "not every member reports the cluster version %s after %s"
                                .formatted(wanted, Text.duration(PlanContext.TIMEOUT)),
                        Subcommand.CLUSTER_STATUS
                                .on(context.spec().name())
                                .then(upgradeCommand().comment("to try again"))));
    }

    private List<HostView> hosts() {
        return context.view().voters().stream().flatMap(voter -> voter.host().stream()).toList();
    }

    private List<HostView> pending() {
        var hosts = hosts();
        return context.view().hosts().stream()
                .filter(hosts::contains)
                .filter(this::differs)
                .toList();
    }

    private boolean differs(HostView host) {
        return rollout.upgrade()
                ? host.version()
                        .filter(version -> !version.equals(rollout.to().version()))
                        .isPresent()
                : !host.flagDrift().isEmpty();
    }

    private String difference(HostView host) {
        return rollout.upgrade()
                ? PlanContext.memberOf(host) + " runs etcd " + host.version().orElseThrow()
                : String.join("; ", host.flagDrift());
    }

    private Decision stop(HostView host, String reason) {
        var step = new StopMember(host.name(), PlanContext.memberOf(host));
        var decision =
                rollout.outageAccepted()
                        ? context.guard().allow(step, reason)
                        : context.guard().check(step, reason);
        return decision instanceof Refuse refuse
                        && rollout.upgrade()
                        && context.unhealthyVoters().isEmpty()
                ? new Refuse(
                        refuse.code(),
                        refuse.problem(),
                        PlanContext.OUTAGE.then(
                                upgradeCommand().overriding(SafetyCheck.QUORUM_MARGIN)))
                : decision;
    }

    private Decision start(HostView host, MemberSettings settings, String reason) {
        return context.guard()
                .check(
                        new StartMember(
                                host.name(),
                                PlanContext.memberOf(host),
                                new StartMode.Change(settings)),
                        reason);
    }

    private String action() {
        return rollout.upgrade() ? "change the etcd version" : "change etcd flags";
    }

    private String describe(MemberSettings settings, String which) {
        return rollout.upgrade() ? "etcd " + settings.version() : "the %s flags".formatted(which);
    }

    private Remedy upgradeCommand() {
        return UpgradePath.command(context.spec().name(), rollout.to().version());
    }

    private Remedy logs(HostView host) {
        return Subcommand.MEMBER_LOGS.on(context.spec().name()).with(PlanContext.memberOf(host));
    }
}
