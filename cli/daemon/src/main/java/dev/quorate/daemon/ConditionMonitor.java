package dev.quorate.daemon;

import dev.quorate.OperatorException;
import dev.quorate.app.activity.ConditionPeriod;
import dev.quorate.app.notify.PlannedWork;
import dev.quorate.app.status.ActiveConditions;
import dev.quorate.app.status.Observation;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.rules.StatusRules;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/// Reports each condition of one cluster once when it begins and once when it ends. A condition
/// begins when two consecutive checks find it, so that one late probe is not reported.
final class ConditionMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(ConditionMonitor.class);

    private final StoredClusterState state;
    private final Consumer<Transition> listener;
    private List<Condition> active;
    private ActiveConditions stored;
    private List<Condition> previous = List.of();

    /// The active conditions that maintenance explained when they began.
    private final List<Condition> planned = new ArrayList<>();

    /// One for each active condition that needs attention.
    private List<Observation> observations = new ArrayList<>();

    /// The observations of an earlier daemon that this one has not continued yet.
    private final Set<Observation> inherited = new HashSet<>();

    /// The conditions that are not yet in the log. They wait here while the state is unavailable.
    private final List<Ended> ended = new ArrayList<>();

    /// @param seen includes the first check that found the condition gone
    private record Ended(Condition condition, Observation seen) {}

    /// The beginning or the end of a condition.
    record Transition(String cluster, Condition condition, boolean ended) {}

    ConditionMonitor(StoredClusterState state, Consumer<Transition> listener) throws IOException {
        this.state = state;
        this.listener = listener;
        this.stored = ActiveConditions.load(state);
        this.active = stored.conditions();
        for (Condition condition : active) {
            Optional<Observation> known = stored.observationOf(condition);
            if (known.isPresent()) {
                observations.add(known.get());
            } else if (condition.needsAttention() && condition.since().isPresent()) {
                // Up to 0.2.0, only the beginning was recorded.
                observations.add(Observation.of(condition, condition.since().get()));
            }
        }
        inherited.addAll(observations);
    }

    /// Reports the differences from the last check, even if they cannot be stored.
    ///
    /// @return the conditions that have begun and not ended
    synchronized List<Condition> check(List<Condition> found, Instant now) {
        List<Condition> earlier = active;
        report(found, now);
        observe(earlier, found, now);
        try {
            if (!active.equals(stored.conditions()) || !ended.isEmpty() || observationIsDue(now)) {
                var next = ActiveConditions.of(active, observations);
                next.save(state);
                List<Condition> before = stored.conditions();
                stored = next;
                recordIncidents(before, now);
            }
        } catch (IOException | OperatorException failed) {
            LOG.debug("cannot store the conditions of {}", state.name(), failed);
        }
        return active;
    }

    /// Adds this check to the observation of each condition that it has found, or found gone.
    private void observe(List<Condition> earlier, List<Condition> found, Instant now) {
        var next = new ArrayList<Observation>();
        for (Condition condition : active) {
            Optional<Observation> known = observationOf(condition);
            if (known.isEmpty()) {
                if (condition.needsAttention()) {
                    next.add(Observation.of(condition, now));
                }
            } else if (isUnchecked(condition, found)) {
                next.add(known.get());
            } else {
                next.add(known.get().checked(condition, now, inherited.remove(known.get())));
            }
        }
        for (Condition condition : earlier) {
            Optional<Observation> known = observationOf(condition);
            if (known.isPresent() && find(condition, active).isEmpty()) {
                ended.add(
                        new Ended(
                                condition,
                                known.get()
                                        .checked(condition, now, inherited.remove(known.get()))));
            }
        }
        observations = next;
    }

    /// Returns whether a condition has only stayed, because the daemon cannot probe the members.
    private static boolean isUnchecked(Condition condition, List<Condition> found) {
        boolean probed =
                StatusRules.observed(found)
                        && found.stream()
                                .noneMatch(each -> each.reason() == Condition.Reason.NOT_MONITORED);
        return !probed && condition.needsProbe();
    }

    private Optional<Observation> observationOf(Condition condition) {
        return observations.stream().filter(each -> each.isAbout(condition)).findFirst();
    }

    private boolean observationIsDue(Instant now) {
        for (Condition condition : active) {
            Optional<Observation> written = stored.observationOf(condition);
            if (!written.equals(observationOf(condition))
                    && written.map(each -> each.isDue(condition.since().orElse(now), now))
                            .orElse(true)) {
                return true;
            }
        }
        return false;
    }

    /// Records the conditions that have ended. A condition that maintenance has explained from its
    /// beginning to its end was no incident.
    private void recordIncidents(List<Condition> before, Instant now) throws IOException {
        var work = new PlannedWork(state, now);
        List<Ended> incidents =
                ended.stream()
                        .filter(each ->
                                find(each.condition, planned).isEmpty()
                                        || !work.explains(each.condition))
                        .toList();
        ended.clear();
        planned.removeIf(each -> find(each, active).isEmpty());
        active.stream()
                .filter(each -> find(each, before).isEmpty())
                .filter(work::explains)
                .forEach(planned::add);
        for (Ended each : incidents) {
            ConditionPeriod.recordEnded(state, each.condition.since().orElse(now), each.seen);
        }
    }

    synchronized List<Condition> active() {
        return active;
    }

    /// Like [#check], but does not write to the state directory.
    synchronized void report(List<Condition> found, Instant now) {
        active.stream()
                .filter(old -> find(old, found).isEmpty())
                .forEach(old -> listener.accept(new Transition(state.name(), old, true)));
        var next = new ArrayList<Condition>();
        for (var condition : found) {
            var known = find(condition, active);
            if (known.isPresent() || find(condition, previous).isPresent()) {
                next.add(condition.withSince(known.orElse(condition).since().orElse(now)));
                if (known.isEmpty()) {
                    listener.accept(new Transition(state.name(), next.getLast(), false));
                }
            }
        }
        active = next;
        previous = found;
    }

    private static Optional<Condition> find(Condition wanted, List<Condition> all) {
        return all.stream().filter(wanted::isSameFinding).findFirst();
    }

    static void log(Transition transition) {
        var condition = transition.condition();
        if (condition.reason() == Condition.Reason.STATE_UNAVAILABLE) {
            // The supervisor logs the outage once for all clusters.
            return;
        }
        var event =
                (transition.ended() || !condition.needsAttention() ? LOG.atInfo() : LOG.atWarn())
                        .addKeyValue("cluster", transition.cluster())
                        .addKeyValue("condition", condition.reason().text())
                        .addKeyValue("severity", condition.severity().text());
        if (!transition.ended() && condition.remedy().isPresent()) {
            event = event.addKeyValue("next", condition.remedy().get());
        }
        event.log("condition {}: {}", transition.ended() ? "ended" : "began", condition.message());
    }
}
