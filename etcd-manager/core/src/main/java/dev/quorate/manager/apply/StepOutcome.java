package dev.quorate.manager.apply;

import dev.quorate.Problem;
import dev.quorate.manager.state.JournalEntry.Outcome;

import java.util.Map;
import java.util.Optional;

/// The outcome of executing a step.
public sealed interface StepOutcome {
    /// @param evidence the resulting IDs and paths, for the journal
    record Applied(Map<String, String> evidence) implements StepOutcome {
        public Applied {
            evidence = Map.copyOf(evidence);
        }
    }

    /// The step took effect, and its result was checked.
    ///
    /// @param obstacle why the result could not be verified
    record Checked(Optional<Problem> obstacle) implements StepOutcome {}

    /// The step failed or its outcome is unknown. The next observation shows which.
    record Failed(Outcome outcome, String message) implements StepOutcome {
        public Failed(String message) {
            this(Outcome.FAILED, message);
        }
    }
}
