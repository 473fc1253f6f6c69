package dev.quorate.restore.adopted;

import dev.quorate.Deadline;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.manager.host.ssh.AdoptedNode;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// A node of an adopted cluster, and the way in which its owner runs etcd. Its settings come from
/// files, so they are known while etcd is down.
public interface EtcdNode {
    /// The flags that name a file without which etcd does not start.
    List<String> TLS_FLAGS =
            List.of(
                    "cert-file",
                    "key-file",
                    "trusted-ca-file",
                    "peer-cert-file",
                    "peer-key-file",
                    "peer-trusted-ca-file");

    /// The settings of a member.
    ///
    /// @param initialCluster the members when this one was added, as `name=url`
    /// @param clusterToken the cluster token with which the node would bootstrap a cluster after
    ///   losing its data; empty if a restore prevents that
    record Member(
            String name,
            String peerUrl,
            List<String> initialCluster,
            Optional<String> clusterToken,
            EtcdVersion version,
            RestartTiming timing) {
        /// @throws IllegalArgumentException if a restore cannot use the settings
        public Member {
            // The name becomes part of file names on this machine.
            if (!name.matches("[A-Za-z0-9][A-Za-z0-9._-]*")) {
                throw new IllegalArgumentException("has an unusable --name");
            }
            if (peerUrl.contains(",")) {
                throw new IllegalArgumentException("has more than one peer URL");
            }
        }

        /// Returns the peer URL that `--initial-cluster` gives this member.
        public Optional<String> initialPeerUrl() {
            return initialCluster.stream()
                    .filter(entry -> entry.startsWith(name + "="))
                    .map(entry -> entry.substring(name.length() + 1))
                    .findFirst();
        }
    }

    AdoptedNode shell();

    Member member();

    /// Returns the client URLs that the member advertises.
    List<String> clientUrls();

    /// Returns the path of the peer certificate on the node, if the settings name one.
    Optional<String> peerCertificate();

    /// Returns the files of [#TLS_FLAGS] that must be on the node before a restore.
    List<String> tlsFiles();

    /// Returns the argument that identifies etcd to the installation's script.
    String etcd();

    /// Returns what must not change between a plan and its execution.
    default Object settings() {
        return this;
    }

    default String name() {
        return shell().host().name();
    }

    /// Returns whether Quorate stops and starts a Kubernetes API server on this node.
    default boolean runsApi() {
        return false;
    }

    default boolean startsAtBoot() {
        return true;
    }

    /// Returns whether Quorate has stopped etcd, as it does before it removes a member.
    default boolean blocked() throws IOException, InterruptedException {
        return shell().call("inspect etcd", "activity", etcd())
                .equals(NodeView.Activity.BLOCKED.name());
    }

    /// Stops any Kubernetes components, also across reboots.
    default void stopApi() throws IOException, InterruptedException {}

    /// Stops etcd, also across reboots.
    default void stopEtcd() throws IOException, InterruptedException {
        shell().call("stop etcd", "stop_etcd", etcd());
    }

    /// Starts etcd on the restored data, and does not wait.
    ///
    /// @param initialCluster every restored member, as `name=url,...`
    void startEtcd(String initialCluster) throws IOException, InterruptedException;

    /// Starts any Kubernetes components, and returns why they are not ready by the deadline.
    default Optional<Problem> startApi(Deadline deadline) throws IOException, InterruptedException {
        return Optional.empty();
    }

    /// Returns the command that shows the log of `etcd` or `kube-apiserver` on this node.
    Remedy logCommand(String component);
}
