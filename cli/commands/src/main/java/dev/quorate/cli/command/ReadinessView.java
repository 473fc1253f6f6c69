package dev.quorate.cli.command;

import dev.quorate.Remedy;
import dev.quorate.restore.drill.RestoreReadiness;

import java.util.Optional;

/// Prints the result of the preflight after an adoption or a drill.
public final class ReadinessView {
    private ReadinessView() {}

    /// Prints the verdict, and returns the steps that supply the missing prerequisites.
    public static Remedy print(Optional<RestoreReadiness> result, Terminal terminal) {
        if (result.isEmpty()) {
            terminal.note(
                    "Restore in place: not checked, because the cluster is being changed or no"
                            + " longer exists");
            return Remedy.NONE;
        }
        RestoreReadiness readiness = result.get();
        terminal.note("Restore in place: " + readiness.verdict() + readiness.details());
        return readiness.missing().stream()
                .map(RestoreReadiness.Missing::next)
                .collect(Remedy.inOrder());
    }
}
