package dev.quorate.manager.simulation;

import java.util.List;

/// The result of a run without violations.
///
/// @param end `healthy`, or the reason why no safe repair exists
/// @param remedies the refusals that the operator answered with a command
/// @param changes the number of requested membership changes
/// @param quarantines the number of quarantines
/// @param replacements the number of voters that the daemon removed within the last day
/// @param effectiveFaults the number of faults that had an effect
/// @param events the number of simulation events
record Outcome(
        String end,
        List<String> remedies,
        int changes,
        int quarantines,
        int replacements,
        int effectiveFaults,
        long events) {
    Outcome {
        remedies = List.copyOf(remedies);
    }

    /// Checks whether the cluster became healthy without an operator.
    boolean recoveredAutomatically() {
        return end.equals("healthy") && remedies.isEmpty();
    }
}
