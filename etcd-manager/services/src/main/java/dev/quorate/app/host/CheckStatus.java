package dev.quorate.app.host;

import java.util.Collection;
import java.util.Comparator;

/// The outcome of a check, ordered from best to worst.
public enum CheckStatus {
    OK,
    /// Worth knowing, but no part of the verdict.
    NOTE,
    /// Clusters can run, but with reduced performance or safety.
    WARNING,
    /// Clusters cannot run safely on this machine.
    FAILED;

    /// Returns the worst status among the results, which is never [#NOTE].
    public static CheckStatus worst(Collection<CheckResult> results) {
        return results.stream()
                .map(CheckResult::verdict)
                .filter(status -> status != NOTE)
                .max(Comparator.naturalOrder())
                .orElse(OK);
    }
}
