package dev.quorate.manager.control;

import java.time.Duration;
import java.util.List;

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
                .filter(step -> step.step().startsWith("install "))
                .map(StepReport::took)
                .reduce(Duration.ZERO, Duration::plus);
    }

    /// @param step the step's summary
    /// @param result `done`, [#UNVERIFIED] with the cause, or the error message
    public record StepReport(String step, String reason, String result, Duration took) {
        public static final String UNVERIFIED = "done, not verified: ";
    }
}
