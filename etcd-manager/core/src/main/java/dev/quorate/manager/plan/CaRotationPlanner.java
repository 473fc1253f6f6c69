package dev.quorate.manager.plan;

import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Intent.RotateCa;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.EnterCaPhase;
import dev.quorate.manager.plan.model.PlanStep.RenewCertificates;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.List;
import java.util.Optional;

/// Plans the commands of a CA rotation, so that members trust each other's certificates at every
/// moment.
///
/// The CAs that a process has loaded cannot be observed. A member therefore counts as restarted
/// only if this operation has started it, which happens only after its trusted CAs were written.
record CaRotationPlanner(PlanContext context, RotateCa intent) {
    Decision decide() {
        return switch (intent.first()) {
            case STARTING ->
                    enter(
                                    Phase.STARTING,
                                    "members must trust a CA before it signs their peers'"
                                            + " certificates")
                            .or(this::restartIfUp)
                            .or(() ->
                                    enter(
                                            Phase.STARTED,
                                            "`certs issue` signs with the new CA from now on"))
                            .orElse(
                                    new Converged(
                                            intent.outage()
                                                    ? "the new CAs are ready"
                                                    : "members trust the old and the new CAs"));
            case SWITCHING ->
                    enter(Phase.SWITCHING, "the new CAs sign every certificate from now on")
                            .or(this::renew)
                            .or(() ->
                                    enter(
                                            Phase.FINISHING,
                                            "no member uses a certificate from the old CAs"))
                            .or(this::restart)
                            .or(() -> enter(Phase.NONE, "every member was restarted"))
                            .orElse(new Converged("members trust only the new CAs"));
            case ROLLING_BACK ->
                    enter(Phase.ROLLING_BACK, "no member uses a certificate from the new CAs")
                            .or(this::restartIfUp)
                            .or(() -> enter(Phase.NONE, "the new CAs are no longer needed"))
                            .orElse(new Converged("members trust only the old CAs"));
            case NONE, STARTED, FINISHING ->
                    throw new IllegalArgumentException("no command begins with " + intent.first());
        };
    }

    private Optional<Decision> enter(Phase phase, String reason) {
        return once(new EnterCaPhase(phase, intent.caDirectory()), reason);
    }

    private Optional<Decision> once(PlanStep step, String reason) {
        return context.operation().done().contains(step)
                ? Optional.empty()
                : Optional.of(context.guard().check(step, reason));
    }

    private Optional<Decision> renew() {
        if (context.operation()
                .done()
                .contains(new EnterCaPhase(Phase.FINISHING, intent.caDirectory()))) {
            return Optional.empty();
        }
        return unreachableMember()
                .or(() ->
                        members().stream()
                                .flatMap(host ->
                                        once(
                                                new RenewCertificates(
                                                        host.name(), PlanContext.memberOf(host)),
                                                "the old CAs signed them")
                                                .stream())
                                .findFirst());
    }

    /// Returns a decision that holds up the rotation if a member's host is unreachable. A member
    /// that missed a phase would lose its connections in the next one. Without a member list, every
    /// host may have a member.
    private Optional<Decision> unreachableMember() {
        return context.view().hosts().stream()
                .filter(host ->
                        !host.reachable()
                                && (context.memberAt(host).isPresent()
                                        || (context.view().membership().isEmpty()
                                                && !intent.outage())))
                .findFirst()
                .map(host ->
                        context.inspectionFailed(
                                host, "cannot change the certificates on host %s"));
    }

    /// Plans the next restart, unless the rotation is ending an outage. While a CA is invalid, a
    /// restart cannot help before the certificates are replaced.
    private Optional<Decision> restartIfUp() {
        return intent.outage() ? Optional.empty() : restart();
    }

    private Optional<Decision> restart() {
        var reason = "etcd reads its trusted CAs only at startup";
        var members = members();
        var stopped = context.nextToStart(members.stream(), false);
        if (stopped.isPresent()) {
            return Optional.of(context.resume(stopped.get(), reason));
        }
        var pending =
                members.stream()
                        .filter(host ->
                                host.running()
                                        && !context.operation().starts().containsKey(host.name()))
                        .toList();
        var cutOff =
                pending.stream()
                        .filter(host ->
                                intent.outage()
                                        && host.answered()
                                                .filter(status -> status.linearizable())
                                                .isEmpty())
                        .findFirst();
        if (cutOff.isPresent()) {
            return Optional.of(context.guard().allow(stop(cutOff.get()), reason));
        }
        if (!context.view().quorum().held()) {
            return Optional.of(new QuorumLossDiagnosis(context).diagnose());
        }
        var alone = context.view().voters().size() == 1;
        return unreachableMember()
                .or(() ->
                        new RollingChange(context, "restart a member")
                                .next(
                                        pending,
                                        host ->
                                                alone
                                                        ? context.guard().allow(stop(host), reason)
                                                        : context.guard()
                                                                .check(stop(host), reason)));
    }

    private static StopMember stop(HostView host) {
        return new StopMember(host.name(), PlanContext.memberOf(host));
    }

    private List<HostView> members() {
        return context.view().hosts().stream()
                .filter(host ->
                        host.dataOwner().filter(DataOwner::ours).isPresent()
                                && context.belongs(host))
                .toList();
    }
}
