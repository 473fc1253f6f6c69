package dev.quorate.restore.kubeadm;

import static dev.quorate.restore.external.ExternalSteps.PROBE_TIMEOUT;
import static dev.quorate.restore.external.ExternalSteps.SWAP;
import static dev.quorate.restore.external.ExternalSteps.onAll;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ManagedTarget;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataSource;
import dev.quorate.manager.replace.DataTarget;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.TargetReport;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.external.ExternalSteps;
import dev.quorate.restore.external.ExternalSteps.Step;
import dev.quorate.restore.kubeadm.ControlPlane.Node;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// The stacked etcd of a kubeadm control plane, as the target of a replacement. Each step ends on
/// all nodes before the next one begins.
public final class KubeadmTarget implements DataTarget {
    private static final Step STOP_API =
            new Step(
                    Phase.STOP,
                    "stop the API servers, controller managers and schedulers",
                    "Stopped the API servers, controller managers and schedulers");
    private static final Step STOP_ETCD = new Step(Phase.STOP, "stop etcd", "Stopped etcd");
    private static final Step START_ETCD =
            new Step(
                    Phase.START,
                    "write --initial-cluster into the manifests and start etcd",
                    "Started etcd with the new --initial-cluster");
    private static final Step START_API =
            new Step(
                    Phase.PUBLISH,
                    "start the other components and wait for /readyz",
                    "Started the other components; every API server is ready");

    private final Cluster cluster;
    private final ControlPlane plane;
    private final ManagedTarget.Options options;
    private final ExternalSteps steps;

    /// @param notes receives each finished step, and warnings
    public KubeadmTarget(
            Cluster cluster,
            ControlPlane plane,
            ManagedTarget.Options options,
            InstantSource clock,
            NoticeListener notes) {
        this.cluster = cluster;
        this.plane = plane;
        this.options = options;
        this.steps = new ExternalSteps(cluster, options, clock, notes);
    }

    @Override
    public TargetReport report() throws IOException, InterruptedException {
        return new ControlPlaneReport(cluster, plane).read();
    }

    @Override
    public EtcdVersion version() {
        return plane.version().runnable();
    }

    @Override
    public Layout plan(String incarnation, EtcdVersion version)
            throws IOException, InterruptedException {
        if (!ControlPlane.read(cluster, plane.nodes().getFirst().shell().stateRoot())
                .equals(plane)) {
            throw DataReplacement.changed(cluster.name());
        }
        var view = cluster.observe(PROBE_TIMEOUT);
        plane.requireMembers(cluster, view, options.skipUnreachable());
        steps.requireVersion(version, plane.version());
        var consequences = new ArrayList<String>();
        consequences.add(
                "The Kubernetes API is unavailable for a minute or two. The kubelet on each control"
                        + " plane node is restarted; workloads keep running.");
        if (view.membership().isEmpty()
                && cluster.record().state() != ClusterRecord.State.RESTORING) {
            consequences.add(
                    "etcd does not respond to this machine. If it is running, repair the connection"
                            + " first: the API servers start only after Quorate has verified the"
                            + " restored etcd.");
        }
        var request = new Intent.Restore(incarnation, plane.placements());
        return new Layout(request, List.of(), remaining(request, Phase.STAGE), consequences);
    }

    @Override
    public List<String> remaining(Intent.Restore request, Phase next) {
        return Step.from(next, STOP_API, STOP_ETCD, SWAP, START_ETCD, START_API);
    }

    @Override
    public void apply(Phase phase, Intent.Restore request, DataSource source, HeldLock lock)
            throws IOException, InterruptedException {
        var incarnation = request.incarnation();
        var nodes =
                phase == Phase.STOP
                        ? plane.nodes()
                        : request.placements().stream().map(at -> plane.node(at.host())).toList();
        var deadline = Deadline.after(options.timeout());
        switch (phase) {
            case STAGE -> {
                for (var placement : report().unstaged(request)) {
                    stage(plane.node(placement.host()), incarnation, source, lock);
                }
            }
            case STOP -> {
                steps.run(STOP_API, lock, () -> onAll(nodes, node -> node.shell().stopApi()));
                steps.run(
                        STOP_ETCD,
                        lock,
                        () -> onAll(nodes, node -> node.shell().stopEtcd(node.etcd().peerUrl())));
            }
            case SWAP -> {
                var report = report();
                ExternalSteps.Each<Node> swap =
                        node ->
                                node.shell()
                                        .swap(
                                                node.etcd().dataDir(),
                                                incarnation,
                                                report.on(node.name()).incarnation());
                steps.run(SWAP, lock, () -> onAll(nodes, swap));
            }
            case START -> steps.run(START_ETCD, lock, () -> startEtcd(nodes, deadline));
            case PUBLISH -> {
                steps.run(START_API, lock, () -> onAll(nodes, node -> startApi(node, deadline)));
                steps.close(
                        lock,
                        "%d/%d API servers ready".formatted(nodes.size(), plane.nodes().size()));
            }
            case VERIFY, DONE, LOST -> throw new IllegalArgumentException(phase.name());
        }
    }

    @Override
    public void requireSpace(String name, long bytes) throws IOException, InterruptedException {
        var node = plane.node(name);
        var data = node.etcd().dataDir();
        DataTarget.requireSpace(
                "%s on node %s".formatted(data, name),
                node.shell().freeBytes(data),
                bytes,
                ControlPlane.on(node.shell().host(), "du -h -d 1 " + data));
    }

    private void stage(Node node, String incarnation, DataSource source, HeldLock lock)
            throws IOException, InterruptedException {
        var data = node.etcd().dataDir();
        lock.check();
        node.shell().discardStaged(data);
        requireSpace(node.name(), source.memberBytes());
        var peers =
                plane.nodes().stream()
                        .map(each -> new Peer(each.etcd().member(), each.etcd().peerUrl()))
                        .toList();
        steps.prepare(
                source,
                node.etcd().member(),
                peers,
                incarnation,
                member -> node.shell().stage(data, incarnation, member));
    }

    @Override
    public void discard(Intent.Restore request, DataSource source, HeldLock lock)
            throws IOException, InterruptedException {
        lock.check();
        onAll(plane.nodes(), node -> node.shell().discardStaged(node.etcd().dataDir()));
    }

    @Override
    public void fetch(TargetReport.Copy copy, Path target)
            throws IOException, InterruptedException {
        var node = plane.node(copy.host());
        node.shell()
                .copyData(
                        node.etcd().dataDir()
                                + copy.quarantine().map(name -> "/" + name).orElse(""),
                        target);
    }

    private void startEtcd(List<Node> nodes, Deadline deadline)
            throws IOException, InterruptedException {
        onAll(
                nodes,
                node ->
                        node.shell()
                                .startEtcd(
                                        node.etcd().dataDir(),
                                        node.etcd().joining(plane.initialCluster())));
        var problem = steps.awaitMembers(deadline);
        if (problem.isPresent()) {
            throw timedOut(problem.get(), nodes.getFirst(), "etcd");
        }
    }

    private static void startApi(Node node, Deadline deadline)
            throws IOException, InterruptedException {
        node.shell().startApi();
        for (var why = node.shell().readiness(); !why.isEmpty(); why = node.shell().readiness()) {
            if (deadline.expired()) {
                throw timedOut(
                        "the API server on node %s did not become ready in time: %s"
                                .formatted(node.name(), Text.printable(why)),
                        node,
                        "kube-apiserver");
            }
            Deadline.pause(ExternalSteps.POLL_INTERVAL);
        }
        node.shell().finish(node.etcd().dataDir());
    }

    private static OperatorException timedOut(String problem, Node node, String component) {
        return ErrorCode.TIMED_OUT.error(
                problem,
                "The restored data is installed on every node.",
                ControlPlane.on(
                        node.shell().host(),
                        "sh -c 'tail -n 50 /var/log/pods/kube-system_%1$s-*/%1$s/*.log'"
                                .formatted(component)));
    }
}
