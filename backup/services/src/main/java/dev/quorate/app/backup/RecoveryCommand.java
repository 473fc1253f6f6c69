package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.util.List;

/// The command that an operator saves outside the manager's machine, with the fingerprint of the
/// current signing key.
///
/// @param advice a sentence that introduces the command
public record RecoveryCommand(@JsonValue String command, String advice) {
    /// Returns `dr recover-manager` if the cluster has an escrow, and otherwise [#restore]. Does
    /// not contact the store.
    public static RecoveryCommand of(Cluster cluster) throws IOException {
        if (cluster.spec().backup().escrow().isEmpty()) {
            return restore(cluster);
        }
        Remedy recover =
                fromStore(Subcommand.DR_RECOVER_MANAGER.on(cluster.name()), cluster)
                        .with("--identity", "FILE");
        return new RecoveryCommand(
                recover.text(),
                advice(
                        cluster,
                        "recovers the manager",
                        " (replace FILE with the age identity file of the escrow)"));
    }

    /// Returns the command that restores the latest point to a file.
    public static RecoveryCommand restore(Cluster cluster) throws IOException {
        Remedy restore =
                fromStore(
                        Subcommand.RESTORE_RUN
                                .on(cluster.name())
                                .with("--latest", "--to-file", cluster.name() + ".db"),
                        cluster);
        String hint = "";
        if (!cluster.recipients().isEmpty()) {
            restore = restore.with("--identity", "FILE");
            hint = " (replace FILE with the age identity file)";
        }
        return new RecoveryCommand(
                restore.text(), advice(cluster, "restores the latest point", hint));
    }

    /// Returns the lines to show to the operator.
    public List<String> lines() {
        return List.of(advice, "  " + command);
    }

    private static Remedy fromStore(Remedy command, Cluster cluster) throws IOException {
        return command.withAll(Stores.complete(cluster.backupStore()).arguments())
                .with("--trust", cluster.pki().signer().verifyingKey().fingerprint());
    }

    private static String advice(Cluster cluster, String effect, String hint) throws IOException {
        List<String> needed = Stores.prerequisites(cluster.backupStore());
        String with = needed.isEmpty() ? "" : ", with " + String.join(", ", needed);
        return "Store this command outside this machine. It %s on any machine that can read the store%s%s:"
                .formatted(effect, with, hint);
    }
}
