package dev.quorate.manager.control;

import dev.quorate.manager.plan.model.Decision.Proceed;

import java.time.Duration;

/// Receives an operation's progress.
public interface OperationListener {
    void began(Proceed step);

    void ended(Proceed step, String result, Duration took);

    /// Reports a wait. Called again when the reason changes.
    void waiting(String reason);

    static OperationListener none() {
        return new OperationListener() {
            @Override
            public void began(Proceed step) {}

            @Override
            public void ended(Proceed step, String result, Duration took) {}

            @Override
            public void waiting(String reason) {}
        };
    }
}
