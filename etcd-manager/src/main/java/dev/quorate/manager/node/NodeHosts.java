package dev.quorate.manager.node;

import dev.quorate.manager.apply.HostClaims;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Inspects and changes etcd on the nodes of an adopted cluster. No call changes the content of a
/// file of the owner, and each can be interrupted and repeated.
///
/// Every method throws [dev.quorate.OperatorException] if the node is unreachable or refuses, or if
/// Quorate does not fully understand its installation.
public interface NodeHosts extends HostClaims.Tokens, DataDiagnosis.Source {
    /// Returns within seconds, even if the node's disk hangs.
    NodeFacts inspect(HostSpec host) throws IOException, InterruptedException;

    /// Stops etcd, and keeps systemd or the kubelet from starting it, also after a reboot.
    void stop(HostSpec host) throws IOException, InterruptedException;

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
}
