package dev.quorate.restore.kubeadm;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.io.DurableFiles;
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
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.kubeadm.ControlPlane.Node;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/// The stacked etcd of a kubeadm control plane, as the target of a replacement. Each step ends on
/// all nodes before the next one begins.
public final class KubeadmTarget implements DataTarget {
    private static final String KIND = "restore";
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /// How long to wait for the remaining members once there is a quorum. They may be unreachable
    /// from this machine.
    private static final Duration MEMBER_WAIT = Duration.ofSeconds(45);

    private final Cluster cluster;
    private final ControlPlane plane;
    private final ManagedTarget.Options options;
    private final InstantSource clock;
    private final NoticeListener notes;
    private Journal.@Nullable Writer journal;

    /// The steps, in order.
    private enum Step {
        STOP_API(
                Phase.STOP,
                "stop the API servers, controller managers and schedulers",
                "Stopped the API servers, controller managers and schedulers"),
        STOP_ETCD(Phase.STOP, "stop etcd", "Stopped etcd"),
        SWAP(
                Phase.SWAP,
                "quarantine the old data and install the restored data",
                "Quarantined the old data and installed the restored data"),
        START_ETCD(
                Phase.START,
                "write --initial-cluster into the manifests and start etcd",
                "Started etcd with the new --initial-cluster"),
        START_API(
                Phase.PUBLISH,
                "start the other components and wait for /readyz",
                "Started the other components; every API server is ready");

        private final Phase phase;
        private final String summary;
        private final String completed;

        Step(Phase phase, String summary, String completed) {
            this.phase = phase;
            this.summary = summary;
            this.completed = completed;
        }
    }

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
        this.clock = clock;
        this.notes = notes;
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
        if (!version.equals(version())) {
            throw ErrorCode.UNSUPPORTED_VERSION.error(
                    "cannot restore a backup of etcd %s: the nodes run etcd %s"
                            .formatted(version, plane.version()),
                    "quorate backup list -c %s  # shows the other backups"
                            .formatted(cluster.name()));
        }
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
        return Stream.of(Step.values())
                .filter(step -> step.phase.compareTo(next) >= 0)
                .map(step -> step.summary)
                .toList();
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
                run(Step.STOP_API, lock, () -> onAll(nodes, node -> node.shell().stopApi()));
                run(
                        Step.STOP_ETCD,
                        lock,
                        () -> onAll(nodes, node -> node.shell().stopEtcd(node.etcd().peerUrl())));
            }
            case SWAP -> {
                var report = report();
                NodeAction swap =
                        node ->
                                node.shell()
                                        .swap(
                                                node.etcd().dataDir(),
                                                incarnation,
                                                report.on(node.name()).incarnation());
                run(Step.SWAP, lock, () -> onAll(nodes, swap));
            }
            case START -> run(Step.START_ETCD, lock, () -> startEtcd(nodes, deadline));
            case PUBLISH -> {
                run(Step.START_API, lock, () -> onAll(nodes, node -> startApi(node, deadline)));
                var voters = cluster.observe(PROBE_TIMEOUT).voters();
                journal(lock)
                        .close(
                                "%d/%d API servers ready"
                                        .formatted(nodes.size(), plane.nodes().size()),
                                voters.stream().map(voter -> voter.member().id()).toList(),
                                clock.instant());
                journal = null;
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
        // This name lets the next command delete the directory of a killed one.
        var work = ScratchDirectory.at(cluster.state().scratch()).newFile();
        try {
            var prepared = source.prepare(node.etcd().member(), peers, incarnation, work);
            node.shell().stage(data, incarnation, prepared.resolve("member"));
        } finally {
            DurableFiles.deleteTree(work);
        }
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

    /// Continues the journal of the restore that is resumed, and closes that of any other.
    private Journal.Writer journal(HeldLock lock) throws IOException {
        if (journal != null) {
            return journal;
        }
        var all = cluster.state().journal();
        var begun = cluster.record().inPlace().orElseThrow().at();
        for (var open : all.operations()) {
            if (open.kind().equals(KIND) && !open.closed()) {
                var writer = all.resume(open, lock.epoch(), options.user());
                if (!open.openedAt().isBefore(begun)) {
                    journal = writer;
                    return writer;
                }
                writer.close("superseded by: " + options.command(), clock.instant());
            }
        }
        journal =
                all.beginUnplanned(
                        KIND, options.user(), options.command(), lock.epoch(), clock.instant());
        return journal;
    }

    private interface Action {
        void run() throws IOException, InterruptedException;
    }

    private interface NodeAction {
        void run(Node node) throws IOException, InterruptedException;
    }

    private void run(Step step, HeldLock lock, Action action)
            throws IOException, InterruptedException {
        lock.check();
        var writer = journal(lock);
        writer.unplanned(Type.INTENT, step.summary, "", clock.instant());
        var begun = Stopwatch.start();
        try {
            action.run();
        } catch (OperatorException failed) {
            writer.unplanned(Type.FAILED, step.summary, failed.problem(), clock.instant());
            throw failed;
        }
        writer.unplanned(Type.DONE, step.summary, "", clock.instant());
        var took = begun.elapsed();
        notes.done("%s (%s)".formatted(step.completed, Text.duration(took)));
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
        var memberWait = Deadline.after(MEMBER_WAIT);
        while (true) {
            var view = cluster.observe(Duration.ofSeconds(2));
            var silent = view.voters().stream().filter(voter -> !voter.healthy()).toList();

            if (silent.size() == view.voters().size()) {
                memberWait = Deadline.after(MEMBER_WAIT);
            } else if (silent.isEmpty() || memberWait.expired()) {
                for (var member : silent) {
                    notes.warning(
                            "etcd at %s does not respond to this machine, so its data is not verified"
                                    .formatted(String.join(", ", member.member().peerUrls())));
                }
                return;
            }
            pause(
                    deadline,
                    "etcd did not become healthy in time" + view.endpointProblem(),
                    nodes.getFirst(),
                    "etcd");
        }
    }

    private static void startApi(Node node, Deadline deadline)
            throws IOException, InterruptedException {
        node.shell().startApi();
        for (var why = node.shell().readiness(); !why.isEmpty(); why = node.shell().readiness()) {
            pause(
                    deadline,
                    "the API server on node %s did not become ready in time: %s"
                            .formatted(node.name(), Text.printable(why)),
                    node,
                    "kube-apiserver");
        }
        node.shell().finish(node.etcd().dataDir());
    }

    /// Waits until the next probe, or fails if the deadline has passed.
    private static void pause(Deadline deadline, String problem, Node node, String component)
            throws InterruptedException {
        if (deadline.expired()) {
            throw ErrorCode.TIMED_OUT.error(
                    problem,
                    "The restored data is installed on every node.",
                    ControlPlane.on(
                            node.shell().host(),
                            "sh -c 'tail -n 50 /var/log/pods/kube-system_%1$s-*/%1$s/*.log'"
                                    .formatted(component)));
        }
        Deadline.pause(POLL_INTERVAL);
    }

    /// Runs an action on all nodes at once, waits for all of them, and throws the first failure.
    private static void onAll(List<Node> nodes, NodeAction action)
            throws IOException, InterruptedException {
        var tasks =
                nodes.stream()
                        .<Callable<Node>>map(node ->
                                () -> {
                                    action.run(node);
                                    return node;
                                })
                        .toList();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var result : threads.invokeAll(tasks)) {
                result.get();
            }
        } catch (ExecutionException failed) {
            switch (failed.getCause()) {
                case IOException cause -> throw cause;
                case RuntimeException cause -> throw cause;
                case null, default -> throw new IllegalStateException(failed);
            }
        }
    }
}
