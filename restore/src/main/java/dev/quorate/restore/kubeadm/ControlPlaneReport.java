package dev.quorate.restore.kubeadm;

import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.TargetReport;
import dev.quorate.manager.replace.TargetReport.Activity;
import dev.quorate.manager.replace.TargetReport.Copy;
import dev.quorate.manager.replace.TargetReport.Data;
import dev.quorate.manager.replace.TargetReport.Stage;
import dev.quorate.manager.spec.value.Incarnations;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Reports which data the nodes of a control plane have.
///
/// Only restored data is marked with its incarnation. Other data belongs to the cluster as it was
/// adopted or as its owner has restored it, and so does data with a mark from before the adoption.
public record ControlPlaneReport(Cluster cluster, ControlPlane plane) {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);

    /// Ends a restore that the record calls unfinished if the nodes show that it has finished.
    /// Nodes that cannot be inspected show nothing.
    public static void catchUp(Cluster cluster, Path stateRoot)
            throws IOException, InterruptedException {
        var record = cluster.record();
        if (!record.external()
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
        var record = cluster.record();
        var unmarked =
                record.state() == State.RESTORING
                        ? record.inPlace().orElseThrow().previous().incarnation()
                        : record.incarnation();
        var quorum = cluster.observe(PROBE_TIMEOUT).voters().stream().anyMatch(MemberView::healthy);
        var hosts = new ArrayList<Copy>();
        var quarantined = new ArrayList<Copy>();
        var staged = new HashMap<String, String>();
        for (var node : plane.nodes()) {
            var facts = node.shell().facts(node.etcd().dataDir(), node.etcd().peerUrl());
            var activity =
                    facts.etcdEnabled() && quorum
                            ? Activity.SERVING
                            : facts.running() ? Activity.RUNNING : Activity.STOPPED;
            var inPlace =
                    new Copy(
                            node.name(),
                            node.etcd().member(),
                            Optional.empty(),
                            "",
                            Stage.EMPTY,
                            Data.MISSING,
                            activity,
                            Optional.empty());
            for (var data : facts.directories()) {
                var marked = Incarnations.since(data.mark(), record.createdAt());
                var stage =
                        !marked || data.progress().equals("finished")
                                ? Stage.FINISHED
                                : data.progress().equals("started") ? Stage.STARTED : Stage.PLACED;
                if (data.name().equals(".")) {
                    inPlace =
                            new Copy(
                                    node.name(),
                                    node.etcd().member(),
                                    Optional.empty(),
                                    marked ? data.mark() : unmarked,
                                    stage,
                                    Data.INTACT,
                                    activity,
                                    Optional.empty());
                } else if (data.name().startsWith("quorate-staged-")) {
                    staged.put(node.name(), data.mark());
                } else {
                    var incarnation = data.name().replaceAll("^quarantine-|\\.[0-9]+$", "");
                    if (Incarnations.since(incarnation, record.createdAt())
                            || isRecorded(record, incarnation)) {
                        quarantined.add(
                                new Copy(
                                        node.name(),
                                        node.etcd().member(),
                                        Optional.empty(),
                                        incarnation,
                                        stage,
                                        Data.INTACT,
                                        Activity.STOPPED,
                                        Optional.of(data.name())));
                    }
                }
            }
            hosts.add(inPlace);
        }
        return new TargetReport(hosts, quarantined, staged);
    }

    private static boolean isRecorded(ClusterRecord record, String incarnation) {
        return incarnation.equals(record.incarnation())
                || record.inPlace().stream()
                        .flatMap(last ->
                                Stream.concat(Stream.of(last.previous()), last.source().stream()))
                        .anyMatch(state -> state.incarnation().equals(incarnation));
    }
}
