package dev.quorate.app.recovery;

import dev.quorate.app.backup.NodeFileSource;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.restore.drill.RestoreReadiness.Missing;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/// A way in which the owner of an adopted cluster runs etcd, such as static pods, systemd units or
/// a StatefulSet. Everything that Quorate does to the members of such a cluster goes through this
/// interface.
///
/// An implementation is a plug-in that [Installations#PLUG_INS] finds, and keeps no state. Each
/// `variables` is the environment of the process, which may name a kubeconfig.
public interface Installation extends NodeFileSource {
    /// Returns whether this is the installation of a cluster. Exactly one plug-in handles each
    /// spec.
    boolean handles(AdoptedAccess access);

    /// Creates the access to single members, for their repair. Contacts nothing.
    NodeHosts hosts(
            SshHost.Owner owner,
            AdoptedAccess access,
            Map<String, String> variables,
            InstantSource clock);

    /// Updates the cluster's record with a restore that the installation shows. Another machine may
    /// have run it. What cannot be inspected changes nothing.
    void catchUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException;

    /// Returns what the owner has withheld from Quorate, so that it only backs up.
    default Optional<Missing> missingSetUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        return Optional.empty();
    }

    /// Inspects the cluster for a replacement of its data. The caller closes the target's driver.
    ///
    /// @throws dev.quorate.OperatorException if the data cannot be replaced in place
    InPlaceTarget open(AdoptedCluster cluster, InPlaceContext context)
            throws IOException, InterruptedException;
}
