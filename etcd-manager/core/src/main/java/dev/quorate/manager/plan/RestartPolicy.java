package dev.quorate.manager.plan;

import dev.quorate.Backoff;
import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.RemediationState;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Restarts exited members automatically: immediately at first, then with exponential backoff, and
/// only a few times a day after hours of failures. A crash-looping member is reported with its
/// cause. A member that ran out of disk space is restarted once space is available.
///
/// A member that has exited because it was removed is never restarted. Only its own exit message
/// counts, because a member list without quorum may be outdated.
record RestartPolicy(PlanContext context) {
    private static final int STARTS_MAX = 6;
    private static final Duration WINDOW = Duration.ofHours(1);
    private static final Duration BACKOFF_FIRST = Duration.ofSeconds(1);
    private static final Duration BACKOFF_MAX = Duration.ofMinutes(5);

    /// A restart counts as failed if another one follows within this time.
    private static final Duration FAILED_RESTART_WINDOW = Duration.ofMinutes(10);

    private static final int FAILED_RESTARTS_MAX = 12;
    private static final Duration DAY = Duration.ofDays(1);
    private static final Duration CRASH_LOOP_RETRY = Duration.ofHours(6);

    private static final Duration BACKOFF_MAX_WITH_SPACE = Duration.ofSeconds(30);

    /// Returns the restart that is due, if any.
    Optional<Decision> next() {
        return exited().stream()
                .filter(this::mayTouch)
                .filter(host -> !exhausted(host) && !context.now().isBefore(dueAt(host)))
                .findFirst()
                .map(host ->
                        context.guard()
                                .check(
                                        new StartMember(
                                                host.name(),
                                                PlanContext.memberOf(host),
                                                new StartMode.Resume()),
                                        "the process exited and its data is intact"));
    }

    /// Reports the members that are down and are not restarted now.
    List<Decision> concerns() {
        var concerns = new ArrayList<Decision>();
        for (var host : context.view().hosts()) {
            var carries =
                    host.dataOwner().map(DataOwner::ours).orElse(false)
                            || context.memberAt(host).isPresent();
            if (carries
                    && !serves(host)
                    && !context.abandoned(host)
                    && (host.running() || !context.livesElsewhere(host))) {
                suspension(host).ifPresent(concerns::add);
            }
        }
        for (var host : exited()) {
            if (mayTouch(host)) {
                concerns.add(exhausted(host) ? crashLoop(host) : backingOff(host));
            }
        }
        return concerns;
    }

    /// Reports the members that stay down because they have exited as removed. Once a quorum
    /// confirms the removal, their hosts are cleaned up instead.
    List<Refuse> removed() {
        return context.view().hosts().stream()
                .filter(context::startable)
                .filter(HostView::exitedAsRemoved)
                .map(this::notRestarted)
                .toList();
    }

    private Refuse notRestarted(HostView host) {
        String member = PlanContext.memberOf(host);
        return new Refuse(
                ErrorCode.REMOVED_OUTSIDE,
                "%s is not restarted, because its log says that it was removed from the cluster"
                        .formatted(member),
                Subcommand.MEMBER_START
                        .on(context.spec().name())
                        .with(member)
                        .comment("only if it is still a member; its log says that it was removed"));
    }

    /// Returns whether automatic repair may act on this host's member.
    boolean mayTouch(HostView host) {
        return suspension(host).isEmpty();
    }

    /// Returns the reason why automatic repair is suspended for this host's member. Suspensions
    /// follow the member, even if its host was renamed in the spec.
    Optional<Decision> suspension(HostView host) {
        var remediation = context.history().remediation();
        var maintenance =
                remediation.suspensions().maintenance().entrySet().stream()
                        .filter(each -> each.getValue().activeAt(context.now()))
                        .filter(each ->
                                hostOf(each.getValue().member())
                                        .orElse(each.getKey())
                                        .equals(host.name()))
                        .map(Map.Entry::getValue)
                        .findFirst();
        if (maintenance.isPresent()) {
            return Optional.of(
                    new Wait(
                            "%s is in maintenance until %s (set by %s)"
                                    .formatted(
                                            maintenance.get().member(),
                                            Text.time(maintenance.get().until()),
                                            maintenance.get().user()),
                            maintenance.get().until(),
                            Wait.Kind.IDLE));
        }
        return remediation.stopped().contains(named(host)) && !host.running()
                ? Optional.of(stopped(host))
                : Optional.empty();
    }

    private Optional<String> hostOf(String member) {
        return context.view().hosts().stream()
                .filter(host -> named(host).equals(member))
                .map(host -> host.name())
                .findFirst();
    }

    /// Returns the name of the host's member, even if the host is unreachable.
    private String named(HostView host) {
        return host.dataOwner()
                .map(DataOwner::member)
                .or(() -> context.memberAt(host).map(seen -> seen.member().name()))
                .orElse("");
    }

    /// Reports a member that an operator stopped. If its data has been lost since, it must be
    /// replaced.
    private Refuse stopped(HostView host) {
        var seen = context.memberAt(host);
        var member = seen.map(known -> known.member().label()).orElse(PlanContext.memberOf(host));
        var start = Subcommand.MEMBER_START.on(context.spec().name()).with(member);
        var replace = Subcommand.MEMBER_REPLACE.on(context.spec().name()).with(member);
        var what = member + " was stopped by an operator";
        if (!host.reachable()) {
            return new Refuse(
                    ErrorCode.STOPPED,
                    what + ", and its host is unreachable",
                    start.then(replace.comment("if the host is lost")));
        }
        return seen.filter(known -> !known.canRecover()).isPresent()
                ? new Refuse(
                        ErrorCode.STOPPED, what + ", and its data has since been lost", replace)
                : new Refuse(ErrorCode.STOPPED, what, start);
    }

    private static boolean serves(HostView host) {
        return host.answered()
                .filter(status -> status.linearizable() || status.learner())
                .isPresent();
    }

    /// Lists the hosts whose members have exited and may run again. While there is quorum,
    /// [LearnerPlanner] handles learners.
    private List<HostView> exited() {
        var quorum = context.view().quorum().held();
        return context.view().hosts().stream()
                .filter(context::startable)
                .filter(host -> !host.exitedAsRemoved())
                .filter(ReconcilePlanner::joinedOrStarted)
                .filter(host ->
                        !quorum
                                || context.memberAt(host)
                                        .filter(seen -> seen.member().learner())
                                        .isEmpty())
                .toList();
    }

    private List<Instant> starts(HostView host) {
        return context.history().remediation().restarts().getOrDefault(host.name(), List.of());
    }

    private long recent(HostView host) {
        return RemediationState.countWithin(starts(host), WINDOW, context.now());
    }

    private boolean exhausted(HostView host) {
        var factor = hasFreeSpace(host) ? 2L : 1L;
        return recent(host) >= STARTS_MAX * factor
                || (failedRestarts(host) >= FAILED_RESTARTS_MAX * factor
                        && context.now().isBefore(starts(host).getLast().plus(CRASH_LOOP_RETRY)));
    }

    /// Counts the restarts in the last day that were soon followed by another.
    private long failedRestarts(HostView host) {
        var starts = starts(host);
        return IntStream.range(1, starts.size())
                .filter(i -> starts.get(i - 1).isAfter(context.now().minus(DAY)))
                .filter(i -> starts.get(i).isBefore(starts.get(i - 1).plus(FAILED_RESTART_WINDOW)))
                .count();
    }

    /// Returns whether the member exited on a full disk that now has space.
    private static boolean hasFreeSpace(HostView host) {
        return host.exitCause().filter(HostView.ExitCause::diskFull).isPresent()
                && !host.diskFull();
    }

    private Instant dueAt(HostView host) {
        var recent = recent(host);
        if (recent == 0) {
            return context.now();
        }

        var longest = hasFreeSpace(host) ? BACKOFF_MAX_WITH_SPACE : BACKOFF_MAX;
        return starts(host).getLast().plus(Backoff.doubled(BACKOFF_FIRST, recent - 1, longest));
    }

    private Wait backingOff(HostView host) {
        return Wait.before(
                "Restarting " + PlanContext.memberOf(host),
                "restarting %s after a backoff: it exited again%s"
                        .formatted(PlanContext.memberOf(host), cause(host)),
                dueAt(host));
    }

    private Refuse crashLoop(HostView host) {
        var member = PlanContext.memberOf(host);
        var name = context.spec().name();
        var why = cause(host);
        return crashLoop(
                member,
                "%s is crash-looping%s"
                        .formatted(
                                member,
                                why.isEmpty()
                                        ? ": its log shows no cause; check dmesg for an"
                                                + " out-of-memory kill or kill -9"
                                        : why),
                space(host).isPresent()
                        ? Remedy.check("free disk space; the daemon then restarts the member")
                                .then(
                                        Subcommand.MEMBER_QUARANTINE_LIST
                                                .on(name)
                                                .comment("quarantined data uses space"))
                                .then(
                                        Subcommand.MEMBER_START
                                                .on(name)
                                                .with(member)
                                                .comment("to start it immediately"))
                        : Subcommand.MEMBER_LOGS
                                .on(name)
                                .with(member)
                                .then(
                                        Subcommand.MEMBER_START
                                                .on(name)
                                                .with(member)
                                                .comment("after fixing the cause")));
    }

    /// Reports a crash loop. Replacement is offered whatever the cause, because not all damage can
    /// be diagnosed.
    Refuse crashLoop(String member, String problem, Remedy first) {
        Intent intent = context.operation().intent();
        // No member can be replaced until these operations have finished.
        if (intent instanceof Intent.Create || intent instanceof Intent.Restore) {
            return new Refuse(ErrorCode.CRASH_LOOP, problem, first);
        }
        String when =
                context.view().quorum().held()
                        ? "if the member cannot recover"
                        : "if it cannot recover, once the others have quorum";
        return new Refuse(
                ErrorCode.CRASH_LOOP,
                problem,
                first.or(
                        Subcommand.MEMBER_REPLACE
                                .on(context.spec().name())
                                .with(member)
                                .comment(when)));
    }

    private static String cause(HostView host) {
        var why =
                Stream.of(
                                host.exitCause().map(HostView.ExitCause::text),
                                space(host),
                                host.foreignCluster().map(ProbeResult.ForeignCluster::describe))
                        .flatMap(Optional::stream)
                        .collect(Collectors.joining("; "));
        return why.isEmpty() ? "" : ": " + why;
    }

    /// Describes low disk space, rounded up to a power of two so that the message stays stable
    /// between polls.
    private static Optional<String> space(HostView host) {
        var free = host.diagnostics().freeBytes();
        if (!host.diskFull()) {
            return Optional.empty();
        }
        var mebibytes = Math.max(1, 2 * Long.highestOneBit(free.getAsLong() >> 20));
        return Optional.of(
                "less than %s free in %s"
                        .formatted(Text.size(mebibytes << 20), host.spec().dataDir()));
    }
}
