package dev.quorate.manager.simulation;

import java.util.List;

/// The result of a run without violations.
///
/// @param end `healthy`, or the reason why no safe repair exists
/// @param typed the refusals that the operator answered with a command
/// @param changes the number of requested membership changes
/// @param asides the number of quarantines
/// @param replacements the number of voters that the daemon removed within the last day
/// @param disturbances the number of faults that had an effect
/// @param events the number of simulation events
record Outcome(
        String end,
        List<String> typed,
        int changes,
        int asides,
        int replacements,
        int disturbances,
        long events) {
    Outcome {
        typed = List.copyOf(typed);
    }

    /// Checks whether the cluster became healthy without an operator.
    boolean unaided() {
        return end.equals("healthy") && typed.isEmpty();
    }
}
