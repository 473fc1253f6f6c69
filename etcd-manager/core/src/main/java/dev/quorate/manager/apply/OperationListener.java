package dev.quorate.manager.apply;

import dev.quorate.Problem;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.state.JournalEntry.Outcome;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Receives an operation's progress.
public interface OperationListener {
    void began(Proceed step);

    /// @param problem why the step failed or is unverified; empty if it is done
    void ended(Proceed step, Outcome outcome, String problem, Duration took);

    /// Reports a wait. Called again when the reason changes.
    void waiting(String reason);

    /// Reports a run of the `endpointsChanged` hook.
    ///
    /// @param problem empty if the hook succeeded
    default void hookRan(List<String> endpoints, Optional<Problem> problem) {}

    /// Reports, at the end of a run, that a voter has moved and that the spec has no hook.
    default void moved(EndpointsHook.Move move) {}

    static OperationListener none() {
        return new OperationListener() {
            @Override
            public void began(Proceed step) {}

            @Override
            public void ended(Proceed step, Outcome outcome, String problem, Duration took) {}

            @Override
            public void waiting(String reason) {}
        };
    }

    /// Reports that the last step or wait is over, however the operation has ended.
    default void finished() {}
}
