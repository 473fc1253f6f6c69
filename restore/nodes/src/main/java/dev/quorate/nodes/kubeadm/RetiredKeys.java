package dev.quorate.nodes.kubeadm;

import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// The saved encryption keys that the Secrets of a restored point may need.
///
/// @param needed the versions of the control plane files around that point
/// @param allListed false if the store has not returned every version
record RetiredKeys(List<Version> needed, boolean allListed, AgeIdentities identities) {
    /// Finds out when an API server's encryption configuration was last changed.
    interface LastChange {
        Instant read() throws IOException, InterruptedException;
    }

    /// Returns the encryption configurations that can be read.
    List<String> configs() throws IOException {
        var configs = new ArrayList<String>();
        for (var version : needed) {
            if (version.opensWith(identities)) {
                configs.addAll(version.open(identities).encryptionConfigs());
            }
        }
        return configs;
    }

    /// Returns whether a key may have been retired since the point, and not be among the
    /// [#configs]. A configuration that has not changed since then still has every key.
    boolean mayBeMissing(Instant point, LastChange change)
            throws IOException, InterruptedException {
        if (allListed && needed.stream().allMatch(version -> version.opensWith(identities))) {
            return false;
        }
        return !change.read().isBefore(point);
    }
}
