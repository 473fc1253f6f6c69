package dev.quorate.app.automation;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.app.status.model.Condition;
import dev.quorate.app.status.rules.StoreRules;

import java.time.Duration;
import java.util.Optional;

/// The result of probing a cluster's backup store.
///
/// @param clockAhead how far the local clock is ahead of the store's; empty if that is unknown or
///   the store has no clock
/// @param problem why the store is unreachable; empty if it is reachable
/// @param remedy present if checking the store again does not show the remedy
/// @param silent whether the store has not responded
public record StoreProbeResult(
        Optional<Problem> problem,
        Optional<Duration> clockAhead,
        Optional<Remedy> remedy,
        boolean silent) {
    public StoreProbeResult(Optional<Problem> problem, Optional<Duration> clockAhead) {
        this(problem, clockAhead, Optional.empty(), false);
    }

    public static StoreProbeResult unreachable(String problem) {
        return new StoreProbeResult(
                Optional.of(new Problem(problem)), Optional.empty(), Optional.empty(), true);
    }

    public boolean reachable() {
        return problem.isEmpty();
    }

    /// Returns the condition that this result raises, if any.
    public Optional<Condition> condition(String cluster) {
        if (problem.isPresent()) {
            return Optional.of(StoreRules.unreachable(cluster, problem.get().text(), remedy));
        }
        return clockAhead.flatMap(StoreRules::clockSkew);
    }
}
