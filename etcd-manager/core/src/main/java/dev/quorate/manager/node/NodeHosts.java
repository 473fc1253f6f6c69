package dev.quorate.manager.node;

import dev.quorate.manager.claim.HostClaims;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Inspects and changes etcd on the nodes or pods of an adopted cluster. No call changes the
/// content of a file of the owner, and each can be interrupted and repeated.
///
/// Every method throws [dev.quorate.OperatorException] if the node is unreachable or refuses, or if
/// Quorate does not fully understand its installation.
public interface NodeHosts extends HostClaims.Tokens, DataDiagnosis.Source, AutoCloseable {
    /// The hosts of one observation, and the way to inspect each of them.
    record Survey(List<HostSpec> hosts, Inspector inspector) {}

    /// Reads the facts of one host.
    interface Inspector {
        /// Returns within seconds, even if the node's disk hangs. Only a change waits longer, for
        /// the volume of a pod.
        NodeFacts inspect(HostSpec host) throws IOException, InterruptedException;
    }

    /// Begins an observation. The hosts of a StatefulSet are its pods.
    ///
    /// @param api the cluster according to etcd's API, just observed
    /// @param toStop the hosts on which a command has yet to stop etcd. The volume of such a pod is
    ///   read while it still serves, so that an obstacle costs no member.
    Survey survey(
            AdoptedAccess access, ClusterView api, Observer.Purpose purpose, Set<String> toStop)
            throws IOException, InterruptedException;

    /// Stops etcd, and keeps systemd or the kubelet from starting it, also after a reboot.
    void stop(HostSpec host) throws IOException, InterruptedException;

    /// Like [#stop], but counts a pod as stopped if its node does not confirm that in time.
    default void stopOrAbandon(HostSpec host) throws IOException, InterruptedException {
        stop(host);
    }

    /// Moves the member's data and its log out of the way. Refused unless etcd is blocked.
    ///
    /// @return the directory, or empty if there was no data
    Optional<String> quarantine(HostSpec host, String reason)
            throws IOException, InterruptedException;

    /// Restarts any Kubernetes components on the node, and creates a log. Refused unless etcd is
    /// blocked and has no data.
    void writeLogHeader(HostSpec host, LogHeader header) throws IOException, InterruptedException;

    /// Unblocks and starts etcd, and does not wait. Refused if there is no log.
    void start(HostSpec host) throws IOException, InterruptedException;

    /// Returns the last lines of etcd's output, newest last.
    List<String> log(HostSpec host, int linesMax) throws IOException, InterruptedException;

    /// Removes anything that was started in order to reach the data. Blocks remain.
    @Override
    default void close() {}
}
