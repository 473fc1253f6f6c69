package dev.quorate.app.kit;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;

/// Writes recovery kits.
public final class RecoveryKits {
    private RecoveryKits() {}

    /// Returns the command that writes a cluster's kit, or updates it if the file is one.
    public static Remedy issue(String cluster) {
        return issue(cluster, cluster + ".kit");
    }

    static Remedy issue(String cluster, String file) {
        return Subcommand.CLUSTER_APPLY.on(cluster).with("--recovery-kit", file);
    }
}
