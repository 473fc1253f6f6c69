package dev.quorate.restore.kubeadm;

import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.TargetReport;
import dev.quorate.manager.replace.TargetReport.Activity;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.external.ExternalSteps;
import dev.quorate.restore.external.MarkedData;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Set;

/// Reports which data the nodes of a control plane have. A mark from before the adoption is
/// ignored.
public record ControlPlaneReport(Cluster cluster, ControlPlane plane) {
    /// Ends a restore that the record calls unfinished if the nodes show that it has finished.
    /// Nodes that cannot be inspected show nothing.
    public static void catchUp(Cluster cluster, Path stateRoot)
            throws IOException, InterruptedException {
        var record = cluster.record();
        if (cluster.spec().external().filter(it -> it.statefulSet().isEmpty()).isEmpty()
                || record.state() != State.RESTORING
                || cluster.state().awaitsVerification(record.incarnation())) {
            return;
        }
        var nodes = new ArrayList<ControlPlane.Node>();
        for (var host : cluster.spec().accessibleHosts()) {
            try {
                nodes.add(ControlPlane.read(cluster, stateRoot, host));
            } catch (OperatorException _) {
                // The command that resumes the restore reports the cause.
            }
        }
        var report = new ControlPlaneReport(cluster, new ControlPlane(nodes));
        if (cluster.state().writable()) {
            var _ = DataReplacement.catchUp(cluster.state(), report.read(), report::read, Set.of());
        }
    }

    TargetReport read() throws IOException, InterruptedException {
        var quorum =
                cluster.observe(ExternalSteps.PROBE_TIMEOUT).voters().stream()
                        .anyMatch(MemberView::healthy);
        var members = new ArrayList<MarkedData>();
        for (var node : plane.nodes()) {
            var facts = node.shell().facts(node.etcd().dataDir(), node.etcd().peerUrl());
            var activity =
                    facts.etcdEnabled() && quorum
                            ? Activity.SERVING
                            : facts.running() ? Activity.RUNNING : Activity.STOPPED;
            members.add(
                    new MarkedData(
                            new Placement(node.name(), node.etcd().member()),
                            activity,
                            facts.directories()));
        }
        var record = cluster.record();
        return MarkedData.report(members, record, record.createdAt());
    }
}
