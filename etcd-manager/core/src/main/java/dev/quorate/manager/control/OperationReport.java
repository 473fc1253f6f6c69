package dev.quorate.manager.control;

import dev.quorate.Problem;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.JournalEntry.Outcome;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The result of an operation.
///
/// @param operation the operation's ID in the journal
/// @param result the final state, such as `3/3 members healthy`
public record OperationReport(
        String operation, String cluster, List<StepReport> steps, String result, Duration took) {
    public OperationReport {
        steps = List.copyOf(steps);
    }

    /// Returns the time spent building and installing restored data.
    public Duration installTime() {
        return steps.stream()
                .filter(step -> step.step() instanceof PlanStep.InstallRestoredData)
                .map(StepReport::took)
                .reduce(Duration.ZERO, Duration::plus);
    }

    /// @param problem why the step failed or is unverified; empty if it is done
    public record StepReport(
            PlanStep step, String reason, Outcome outcome, String problem, Duration took) {
        private static final String NOT_VERIFIED = "done, not verified: ";

        /// Returns why a journaled step is unverified.
        static Optional<Problem> obstacleIn(JournalEntry entry) {
            if (!entry.is(Outcome.UNVERIFIED)) {
                return Optional.empty();
            }
            return Optional.of(new Problem(entry.reason().replace(NOT_VERIFIED, "")));
        }

        /// Describes the outcome.
        public String result() {
            if (outcome == Outcome.UNVERIFIED) {
                return NOT_VERIFIED + problem;
            }
            return outcome == Outcome.DONE ? "done" : problem;
        }
    }
}
