package dev.quorate.manager.host.ssh;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;

import java.util.List;

/// Builds the command that replaces changed SSH host keys. Servers are often reinstalled together,
/// so one command names all of them.
public final class ChangedHostKeys {
    private static final String REPLACE = "--replace";

    private ChangedHostKeys() {}

    /// Returns the remedy for hosts whose key has changed.
    ///
    /// @param trust the `host trust` command that selects the hosts
    public static Remedy remedy(Remedy trust, List<String> hosts) {
        Remedy command = trust;
        for (String host : hosts) {
            command = command.with(REPLACE, host);
        }
        return command.comment(
                "only after a reinstallation; otherwise the connection may be intercepted");
    }

    /// Returns whether a remedy is that of a changed key.
    public static boolean isRemedy(Remedy remedy) {
        return remedy.steps().stream()
                .anyMatch(step ->
                        step.runs(Subcommand.HOST_TRUST) && step.arguments().contains(REPLACE));
    }

    /// Joins the remedies of single hosts of one cluster into one command.
    public static Remedy joined(List<Remedy> remedies) {
        Remedy command = remedies.getFirst();
        for (Remedy other : remedies.subList(1, remedies.size())) {
            command = command.with(REPLACE, other.steps().getFirst().arguments().getLast());
        }
        return command;
    }
}
