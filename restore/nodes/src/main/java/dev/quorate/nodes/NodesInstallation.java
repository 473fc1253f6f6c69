package dev.quorate.nodes;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.ClaimService;
import dev.quorate.app.recovery.FileRebuild;
import dev.quorate.app.recovery.InPlaceContext;
import dev.quorate.app.recovery.InPlaceTarget;
import dev.quorate.app.recovery.Installation;
import dev.quorate.app.recovery.ReplacementOptions;
import dev.quorate.backup.repository.NodeFiles;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.host.ssh.SshHost;
import dev.quorate.manager.node.NodeHosts;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.nodes.kubeadm.ControlPlaneRebuild;
import dev.quorate.nodes.kubeadm.KubeadmNode;
import dev.quorate.nodes.kubeadm.NodeFileAccess;
import dev.quorate.restore.adopted.EtcdNode;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The installations on nodes that Quorate reaches over SSH: kubeadm's static pods and systemd
/// units. It also handles those that Quorate cannot change, such as k3s, and refuses a replacement
/// of their data.
public final class NodesInstallation implements Installation {
    @Override
    public boolean handles(AdoptedAccess access) {
        return access.statefulSet().isEmpty();
    }

    @Override
    public NodeHosts hosts(
            SshHost.Owner owner,
            AdoptedAccess access,
            Map<String, String> variables,
            InstantSource clock) {
        return new ScriptedNodes(owner, access);
    }

    @Override
    public void catchUp(AdoptedCluster cluster, Map<String, String> variables)
            throws IOException, InterruptedException {
        Nodes.catchUp(cluster);
    }

    @Override
    public NodeFiles collect(AdoptedCluster cluster, HostSpec host)
            throws IOException, InterruptedException {
        return new NodeFileAccess(cluster.node(host)).collect(cluster.spec());
    }

    @Override
    public InPlaceTarget open(AdoptedCluster cluster, InPlaceContext context)
            throws IOException, InterruptedException {
        AdoptedSpec spec = cluster.spec();
        ControlPlaneRebuild rebuild = rebuild(cluster, context);
        Nodes nodes;
        try (var _ = context.progress().task("Reading etcd's configuration on the nodes")) {
            ClaimService.requireAdmittedByHosts(cluster);
            nodes = Nodes.read(cluster, rebuild);
        }

        boolean renewing = rebuild.refreshClient(nodes.usable());
        ClusterView view = context.observe(cluster, renewing);
        var driver =
                new NodeDriver(nodes, context.driverOptions(), cluster.clock(), context.progress());
        return new InPlaceTarget(
                driver,
                spec,
                view,
                renewing,
                new ControlPlanes(rebuild, nodes.usable()),
                Optional.of(nodes),
                Optional.empty());
    }

    private static ControlPlaneRebuild rebuild(AdoptedCluster cluster, InPlaceContext context) {
        ControlPlaneRebuild.Catalog catalog =
                () -> {
                    try (BackupScope scope = context.openSource(cluster)) {
                        return scope.repository().controlPlaneFiles().list(scope.requireSigner());
                    }
                };
        ReplacementOptions options = context.options();
        return new ControlPlaneRebuild(
                cluster,
                catalog,
                options.fromCluster().isPresent(),
                options.identities(),
                options.files(),
                cluster.clock().instant(),
                context.progress());
    }

    /// The rebuild of those of the nodes that run a control plane.
    private record ControlPlanes(ControlPlaneRebuild rebuild, List<EtcdNode> nodes)
            implements FileRebuild {
        @Override
        public List<String> plan(DataTime point) throws IOException, InterruptedException {
            return rebuild.plan(nodes, point);
        }

        @Override
        public Optional<String> missingKeys() {
            return rebuild.missingKeys();
        }

        @Override
        public void requireConsent() {
            rebuild.requireConsent();
        }

        @Override
        public List<String> written() {
            return rebuild.written();
        }

        @Override
        public boolean rebuildsAllNodes() {
            return nodes.stream().allMatch(node -> node instanceof KubeadmNode at && at.empty());
        }
    }
}
