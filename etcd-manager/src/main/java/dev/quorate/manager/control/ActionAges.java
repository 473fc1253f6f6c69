package dev.quorate.manager.control;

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
import java.util.function.LongSupplier;

/// How long ago the daemon did what it may do only so often.
///
/// The journal has the times of the wall clock, which anybody may set. So that clock is asked once,
/// when a deed is first read; from then on each grows older by a clock that never jumps. What lies
/// in the future was done before the clock was set back: it counts as if it had just been done.
final class ActionAges {
    /// Nothing is counted for longer.
    private static final Duration OLD = Duration.ofDays(1);

    /// A member that has run for so long, and serves, is over what ended it before.
    private static final Duration WELL = Duration.ofMinutes(10);

    private final LongSupplier nanos;
    private final Map<Instant, Long> doneAt = new HashMap<>();
    private final Map<String, Running> running = new HashMap<>();
    private final Map<String, Long> wellAt = new HashMap<>();

    /// @param since when the process started, by which it is told from the next
    private record Running(Instant since, long seenAt) {}

    /// @param nanos a clock that never jumps
    ActionAges(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /// Takes note of who is well: starts before that are not counted any more, or the next accident
    /// would find them used up.
    void see(ClusterView view) {
        var present = nanos.getAsLong();
        for (var at : view.hosts()) {
            var host = at.host().name();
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
            } else if (present - known.seenAt() >= WELL.toNanos()
                    && at.answered().filter(Answered::linearizable).isPresent()) {
                wellAt.put(host, present);
            }
        }
    }

    /// The same deeds, dated so that the wall clock of now tells how old they are.
    RemediationState dated(RemediationState vigil, Instant now) {
        var counted = new HashSet<Instant>();
        var restarts = new HashMap<String, List<Instant>>();
        vigil.restarts()
                .forEach((host, times) ->
                        restarts.put(host, dated(times, now, counted, sinceWell(host))));
        var dated =
                new RemediationState(
                        vigil.ailments(),
                        restarts,
                        vigil.stopped(),
                        vigil.voters(),
                        dated(vigil.replacements(), now, counted, OLD.toNanos()),
                        dated(vigil.additions(), now, counted, OLD.toNanos()),
                        vigil.orders(),
                        vigil.applied());
        doneAt.keySet().retainAll(counted);
        return dated;
    }

    private long sinceWell(String host) {
        var well = wellAt.get(host);
        return well == null ? OLD.toNanos() : Math.min(OLD.toNanos(), nanos.getAsLong() - well);
    }

    private List<Instant> dated(
            List<Instant> times, Instant now, Set<Instant> counted, long ageMax) {
        counted.addAll(times);
        var present = nanos.getAsLong();
        return times.stream()
                .map(at -> present - doneAt.computeIfAbsent(at, _ -> present - age(at, now)))
                .filter(age -> age < ageMax)
                .map(now::minusNanos)
                .toList();
    }

    private static long age(Instant at, Instant now) {
        var age = Duration.between(at, now);
        return age.isNegative() ? 0 : age.compareTo(OLD) > 0 ? OLD.toNanos() : age.toNanos();
    }
}
