package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Orders a change that interrupts each member in turn: one member at a time, followers first, and
/// only while every voter is healthy. A healthy voter has caught up, because it serves a
/// linearizable read only after applying everything that was committed before.
///
/// @param action the change, for refusals, such as `restart a member`
record RollingChange(PlanContext context, String action) {
    /// Returns the next decision, or empty once no member is pending and every voter is healthy. A
    /// caller that stops members must start them again before it asks.
    ///
    /// @param pending the hosts whose members still need a turn, in the preferred order
    /// @param turn decides the step that interrupts a member
    Optional<Decision> next(List<HostView> pending, Function<HostView, Decision> turn) {
        return awaitVoters()
                .or(() ->
                        pending.stream()
                                .min(Comparator.comparing(this::leads))
                                .map(host -> withoutLeadership(host, turn.apply(host))));
    }

    /// Refuses to begin while a voter is down, and otherwise waits until all are healthy.
    Optional<Decision> awaitVoters() {
        var unhealthy = context.unhealthyVoters();
        if (unhealthy.isEmpty()) {
            return Optional.empty();
        }
        var names = String.join(", ", unhealthy);
        var status = Subcommand.CLUSTER_STATUS.on(context.spec().name());
        var down =
                context.view().voters().stream()
                        .filter(seen -> !seen.healthy() && seen.state() != State.UNRESPONSIVE)
                        .toList();
        if (!down.isEmpty() && context.operation().starts().isEmpty()) {
            var labels = down.stream().map(seen -> seen.member().label()).toList();
            return Optional.of(
                    new Refuse(
                            ErrorCode.VOTERS_DOWN,
                            "cannot %s while voters are down: %s".formatted(action, names),
                            down.stream().map(MemberView::state).allMatch(State.CRASHED::equals)
                                    ? Subcommand.MEMBER_START
                                            .on(context.spec().name())
                                            .withAll(labels)
                                    : status.comment(
                                            "then start or replace the unhealthy voters")));
        }
        return Optional.of(
                context.waitForStart(
                        "waiting for %s to become healthy".formatted(names),
                        context.startTimeout(),
                        context.rejectionByVoter(),
                        new Refuse(
                                ErrorCode.NOT_SERVING,
                                "members are not healthy after %s: %s"
                                        .formatted(Text.duration(context.startTimeout()), names),
                                status)));
    }

    private boolean leads(HostView host) {
        return context.memberAt(host).filter(context::leads).isPresent();
    }

    /// Transfers leadership first, unless the turn is refused anyway.
    private Decision withoutLeadership(HostView host, Decision turn) {
        return turn instanceof Proceed proceed
                ? context.memberAt(host)
                        .flatMap(member -> context.yieldLeadership(member, proceed.reason()))
                        .orElse(turn)
                : turn;
    }
}
