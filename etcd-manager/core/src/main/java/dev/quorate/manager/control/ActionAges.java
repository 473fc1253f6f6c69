package dev.quorate.manager.control;

import dev.quorate.MonotonicClock;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.RemediationState;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Tracks the age of the daemon's rate-limited actions on a monotonic clock.
///
/// The journal has wall clock times, which can jump. An action's age is computed from the wall
/// clock once, when it is first read, and then grows monotonically. An action dated in the future
/// counts as having just happened.
final class ActionAges {
    /// Older actions are not counted.
    private static final Duration OLD = Duration.ofDays(1);

    /// A healthy member that has run this long counts as recovered.
    private static final Duration RECOVERY_TIME = Duration.ofMinutes(10);

    private final MonotonicClock monotonic;
    private final Map<Instant, Long> doneAt = new HashMap<>();
    private final Map<String, Running> running = new HashMap<>();
    private final Map<String, Long> recoveredAt = new HashMap<>();

    /// @param since the process's start time, which identifies it
    private record Running(Instant since, long seenAt) {}

    ActionAges(MonotonicClock monotonic) {
        this.monotonic = monotonic;
    }

    /// Records which members have recovered. Their earlier restarts no longer count toward the
    /// limit.
    void observe(ClusterView view) {
        var present = monotonic.nanos();
        for (var at : view.hosts()) {
            var host = at.name();
            if (at.runningSince().isEmpty()) {
                if (at.reachable()) {
                    running.remove(host);
                }
                continue;
            }
            var since = at.runningSince().get();
            var known = running.get(host);
            if (known == null || !known.since().equals(since)) {
                running.put(host, new Running(since, present));
            } else if (present - known.seenAt() >= RECOVERY_TIME.toNanos()
                    && at.answered().filter(Answered::linearizable).isPresent()) {
                recoveredAt.put(host, present);
            }
        }
    }

    /// Returns the state with each action dated relative to the current wall clock time.
    RemediationState dated(RemediationState remediation, Instant now) {
        var counted = new HashSet<Instant>();
        var restarts = new HashMap<String, List<Instant>>();
        remediation
                .restarts()
                .forEach((host, times) ->
                        restarts.put(host, dated(times, now, counted, sinceRecovery(host))));
        var dated =
                new RemediationState(
                        remediation.conditions(),
                        restarts,
                        remediation.stopped(),
                        remediation.voters(),
                        dated(remediation.replacements(), now, counted, OLD.toNanos()),
                        dated(remediation.additions(), now, counted, OLD.toNanos()),
                        remediation.suspensions(),
                        remediation.appliedMembers(),
                        remediation.rejoin());
        doneAt.keySet().retainAll(counted);
        return dated;
    }

    private long sinceRecovery(String host) {
        var well = recoveredAt.get(host);
        return well == null ? OLD.toNanos() : Math.min(OLD.toNanos(), monotonic.nanos() - well);
    }

    private List<Instant> dated(
            List<Instant> times, Instant now, Set<Instant> counted, long ageMax) {
        counted.addAll(times);
        var present = monotonic.nanos();
        return times.stream()
                .map(at -> present - doneAt.computeIfAbsent(at, _ -> present - age(at, now)))
                .filter(age -> age < ageMax)
                .map(now::minusNanos)
                .toList();
    }

    private static long age(Instant at, Instant now) {
        var age = Duration.between(at, now);
        if (age.isNegative()) {
            return 0;
        }
        return age.compareTo(OLD) > 0 ? OLD.toNanos() : age.toNanos();
    }
}
