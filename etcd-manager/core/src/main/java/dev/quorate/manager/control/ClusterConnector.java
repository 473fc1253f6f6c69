package dev.quorate.manager.control;

import dev.quorate.Clock;
import dev.quorate.Problem;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.host.Hosts;
import dev.quorate.manager.host.RoutedHosts;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/// Opens clusters. Every connection of a [Cluster] to its members and hosts comes from here, so a
/// simulation replaces them all in one place.
public record ClusterConnector(
        EtcdPort etcd,
        HostsPort hosts,
        FanOut fanOut,
        Clock clock,
        Publisher publisher,
        DataPort data,
        NodesPort nodes) {
    private static final int PROBES_MAX = 64;

    /// Creates a connector for clusters that have no backup store, and whose data files are never
    /// read.
    public ClusterConnector(EtcdPort etcd, HostsPort hosts, FanOut fanOut, Clock clock) {
        this(
                etcd,
                hosts,
                fanOut,
                clock,
                _ -> Optional.of(new Problem("no backup store is connected")),
                _ ->
                        (_, _, _) -> {
                            throw new IOException("no data reader is connected");
                        },
                (_, _) -> {
                    throw new IllegalStateException("no access to nodes is connected");
                });
    }

    /// Uploads a cluster's escrow and fencing token within a bounded time.
    public interface Publisher {
        /// Returns the problem if that fails.
        Optional<Problem> publish(Cluster cluster) throws IOException, InterruptedException;
    }

    public ClusterConnector withPublisher(Publisher other) {
        return new ClusterConnector(etcd, hosts, fanOut, clock, other, data, nodes);
    }

    /// Creates the reader for the data files of a cluster's members.
    public interface DataPort {
        DataDiagnosis.DataReader reader(StoredClusterState state);
    }

    public ClusterConnector withData(DataPort other) {
        return new ClusterConnector(etcd, hosts, fanOut, clock, publisher, other, nodes);
    }

    /// Creates the access to the nodes of an adopted cluster without contacting any of them.
    public interface NodesPort {
        NodeHosts connect(SshHost.Owner owner, AdoptedAccess access);

        /// Updates the cluster's record with the progress of a restore on its nodes.
        default void catchUp(AdoptedCluster cluster) throws IOException, InterruptedException {}
    }

    public ClusterConnector withNodes(NodesPort other) {
        return new ClusterConnector(etcd, hosts, fanOut, clock, publisher, data, other);
    }

    /// Creates an etcd client without contacting any member.
    public interface EtcdPort {
        Etcd connect(ClientCredentials credentials);
    }

    /// Creates the access to a cluster's hosts without contacting any of them.
    public interface HostsPort {
        Hosts connect(SshHost.Owner owner);
    }

    /// Returns the connector that uses gRPC, local processes and SSH.
    public static ClusterConnector system(InstantSource clock) {
        return new ClusterConnector(
                credentials -> new GrpcEtcd(credentials),
                owner ->
                        new RoutedHosts(
                                new LocalHost(
                                        owner.stateRoot(),
                                        clock,
                                        owner.clusterUid(),
                                        owner.claimant()),
                                new SshHost(owner)),
                FanOut.threads(PROBES_MAX),
                Clock.of(clock));
    }

    /// Opens a cluster without contacting its members. The caller closes it.
    public Cluster open(ManagerState managerState, StoredClusterState state) throws IOException {
        if (state.record().external()) {
            return new AdoptedCluster(managerState, state, this);
        }
        return new ManagedCluster(managerState, state, this);
    }
}
