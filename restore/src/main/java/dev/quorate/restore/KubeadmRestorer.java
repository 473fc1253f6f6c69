package dev.quorate.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.OperationListener;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.kubeadm.ControlPlane;
import dev.quorate.restore.kubeadm.ControlPlane.Node;
import dev.quorate.restore.verify.RestoreVerifier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Replaces the data of kubeadm's stacked etcd. Each step ends on all nodes before the next one
/// begins.
///
/// A resumed restore decides from the nodes alone: until every node has the restored data, the
/// control plane must be stopped, and afterward it must run.
public final class KubeadmRestorer implements DataReplacement {
    private static final String KIND = "restore";
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /// How long to wait for the remaining members once there is a quorum. They may be unreachable
    /// from this machine.
    private static final Duration MEMBER_WAIT = Duration.ofSeconds(45);

    private final Cluster cluster;
    private final ControlPlane plane;
    private final EtcdBinaries binaries;
    private final InstantSource clock;
    private final Consumer<String> notes;
    private Optional<RebuildResult> rebuilt = Optional.empty();

    /// The steps, in order.
    private enum Step {
        STOP_API(
                "stop the API servers, controller managers and schedulers",
                "Stopped the API servers, controller managers and schedulers"),
        STOP_ETCD("stop etcd", "Stopped etcd"),
        SWAP(
                "quarantine the old data and install the restored data",
                "Quarantined the old data and installed the restored data"),
        START_ETCD(
                "write --initial-cluster into the manifests and start etcd",
                "Started etcd with the new --initial-cluster"),
        START_API(
                "start the other components and wait for /readyz",
                "Started the other components; every API server is ready");

        private final String summary;
        private final String completed;

        Step(String summary, String completed) {
            this.summary = summary;
            this.completed = completed;
        }
    }

    /// Describes the steps that remain.
    ///
    /// @param installed whether every node already has the restored data
    public static List<String> steps(boolean installed) {
        return Stream.of(Step.values())
                .filter(step -> !installed || step.compareTo(Step.SWAP) > 0)
                .map(step -> step.summary)
                .toList();
    }

    /// @param notes receives a line for each finished step, and warnings
    public KubeadmRestorer(
            Cluster cluster,
            ControlPlane plane,
            EtcdBinaries binaries,
            InstantSource clock,
            Consumer<String> notes) {
        this.cluster = cluster;
        this.plane = plane;
        this.binaries = binaries;
        this.clock = clock;
        this.notes = notes;
    }

    @Override
    public void prepare(
            SnapshotRebuilder source,
            Intent.Restore intent,
            HeldLock lock,
            TransferListener transfer)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        var directory = scratch.directory();
        new DiskSpaceCheck(source.bytesMax(), directory, List.of(directory)).requireSpace();
        var file = scratch.newFile();
        rebuilt =
                Optional.of(source.writeTo(file, scratch, scratch, transfer).snapshot().rebuilt());
        for (var node : plane.nodes()) {
            transfer.started("preparing the data of " + node.etcd().member(), 0);
            stage(node, file, intent.incarnation(), lock);
        }
    }

    private void stage(Node node, Path snapshot, String incarnation, HeldLock lock)
            throws IOException, InterruptedException {
        var data = node.etcd().dataDir();
        lock.check();
        node.shell().discardStaged(data);
        long bytes = Files.size(snapshot);
        long needed = DiskSpaceCheck.bytesFor(bytes, 1) - bytes;
        long free = node.shell().freeBytes(data);
        if (free < needed) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.SCRATCH_SPACE,
                    "not enough space in %s on node %s: %s free, %s required"
                            .formatted(data, node.name(), Text.size(free), Text.size(needed)),
                    "Nothing was changed.",
                    ControlPlane.on(node.shell().host(), "du -h -d 1 " + data));
        }
        var peers =
                plane.nodes().stream()
                        .map(each -> new Peer(each.etcd().member(), each.etcd().peerUrl()))
                        .toList();
        // This name lets the next command delete the directory of a killed one.
        var work = ScratchDirectory.at(cluster.state().scratch()).newFile();
        try {
            var prepared =
                    new EtcdutlRestore(binaries, snapshot)
                            .prepare(node.etcd().member(), peers, incarnation, work);
            node.shell().stage(data, incarnation, prepared.resolve("member"));
        } finally {
            DurableFiles.deleteTree(work);
        }
    }

    @Override
    public void discard(Intent.Restore intent, HeldLock lock)
            throws IOException, InterruptedException {
        if (rebuilt.isPresent()) {
            Files.deleteIfExists(rebuilt.get().file());
            onEveryNode(lock, node -> node.shell().discardStaged(node.etcd().dataDir()));
        }
    }

    @Override
    public void begin(ClusterRecord next, HeldLock lock) throws IOException {
        var abandoned = InPlaceRestorer.snapshot(cluster, cluster.record());
        DurableFiles.rename(rebuilt.orElseThrow().file(), InPlaceRestorer.snapshot(cluster, next));
        lock.check();
        cluster.state().write(next);
        Files.deleteIfExists(abandoned);
    }

    /// Stops the control plane of a cluster with an unfinished restore, so that its data no longer
    /// changes.
    public static void stop(ControlPlane plane, HeldLock lock)
            throws IOException, InterruptedException {
        onEveryNode(plane, lock, node -> node.shell().stopApi());
        onEveryNode(plane, lock, node -> node.shell().stopEtcd(node.etcd().peerUrl()));
    }

    @Override
    public Report replaceMembers(
            String command, String user, Duration timeout, HeldLock lock, OperationListener steps)
            throws IOException, InterruptedException {
        var record = cluster.record();
        var incarnation = record.incarnation();
        var file = InPlaceRestorer.snapshot(cluster, record);
        var expected = InPlaceRestorer.expected(file, rebuilt);
        var installed = true;
        for (var node : plane.nodes()) {
            if (!node.incarnation(record).equals(incarnation)) {
                installed = false;
                if (!node.shell().isStaged(node.etcd().dataDir(), incarnation)) {
                    stage(node, file, incarnation, lock);
                }
            }
        }
        var journal = openJournal(command, user, lock);
        var begun = System.nanoTime();
        var deadline = begun + timeout.toNanos();
        if (!installed) {
            var known = ControlPlane.known(record);
            run(Step.STOP_API, journal, () -> onEveryNode(lock, node -> node.shell().stopApi()));
            run(
                    Step.STOP_ETCD,
                    journal,
                    () -> onEveryNode(lock, node -> node.shell().stopEtcd(node.etcd().peerUrl())));
            NodeAction swap = node -> node.shell().swap(node.etcd().dataDir(), incarnation, known);
            run(Step.SWAP, journal, () -> onEveryNode(lock, swap));
        }
        run(Step.START_ETCD, journal, () -> startEtcd(lock, deadline));
        var verification = new RestoreVerifier("", expected).verify(cluster);
        NodeAction startApi =
                node -> {
                    node.shell().startApi();
                    awaitApi(node, deadline);
                };
        run(Step.START_API, journal, () -> onEveryNode(lock, startApi));
        var took = Duration.ofNanos(System.nanoTime() - begun);
        var voters = cluster.observe(PROBE_TIMEOUT).voters();
        journal.close(
                "%1$d/%1$d API servers ready".formatted(plane.nodes().size()),
                voters.stream().map(voter -> voter.member().id()).toList(),
                clock.instant());
        return new Report(journal.id(), took, verification);
    }

    /// Continues the journal of the restore that is resumed, and closes that of any other.
    private Journal.Writer openJournal(String command, String user, HeldLock lock)
            throws IOException {
        var journal = cluster.state().journal();
        for (var open : journal.operations()) {
            if (open.kind().equals(KIND) && !open.closed()) {
                var writer = journal.resume(open, lock.epoch(), user);
                if (rebuilt.isEmpty()) {
                    return writer;
                }
                writer.close("superseded by: " + command, clock.instant());
            }
        }
        return journal.beginUnplanned(KIND, user, command, lock.epoch(), clock.instant());
    }

    private interface Action {
        void run() throws IOException, InterruptedException;
    }

    private interface NodeAction {
        void run(Node node) throws IOException, InterruptedException;
    }

    private void run(Step step, Journal.Writer journal, Action action)
            throws IOException, InterruptedException {
        journal.unplanned(Type.INTENT, step.summary, "", clock.instant());
        var begun = System.nanoTime();
        try {
            action.run();
        } catch (OperatorException failed) {
            journal.unplanned(Type.FAILED, step.summary, failed.problem(), clock.instant());
            throw failed;
        }
        journal.unplanned(Type.DONE, step.summary, "", clock.instant());
        var took = Duration.ofNanos(System.nanoTime() - begun);
        notes.accept("  ✔ %s (%s)".formatted(step.completed, Text.duration(took)));
    }

    private void startEtcd(HeldLock lock, long deadline) throws IOException, InterruptedException {
        onEveryNode(
                lock, node -> node.shell().startEtcd(node.etcd().joining(plane.initialCluster())));
        var withoutQuorum = System.nanoTime();
        while (true) {
            var view = cluster.observe(PROBE_TIMEOUT);
            var silent = view.voters().stream().filter(voter -> !voter.healthy()).toList();
            var now = System.nanoTime();
            if (silent.size() == view.voters().size()) {
                withoutQuorum = now;
            } else if (silent.isEmpty() || now - withoutQuorum > MEMBER_WAIT.toNanos()) {
                for (var member : silent) {
                    notes.accept(
                            "warning: etcd at %s does not respond to this machine, so its data is not verified"
                                    .formatted(String.join(", ", member.member().peerUrls())));
                }
                return;
            }
            pause(
                    deadline,
                    "etcd did not become healthy in time" + view.endpointProblem(),
                    plane.nodes().getFirst(),
                    "etcd");
        }
    }

    private static void awaitApi(Node node, long deadline)
            throws IOException, InterruptedException {
        for (var why = node.shell().readiness(); !why.isEmpty(); why = node.shell().readiness()) {
            pause(
                    deadline,
                    "the API server on node %s did not become ready in time: %s"
                            .formatted(node.name(), Text.printable(why)),
                    node,
                    "kube-apiserver");
        }
    }

    /// Waits until the next probe, or fails if the deadline has passed.
    private static void pause(long deadline, String problem, Node node, String component)
            throws InterruptedException {
        if (System.nanoTime() - deadline > 0) {
            throw new OperatorException(
                    Failure.TIMED_OUT,
                    ErrorCode.CONTROL_PLANE_NOT_READY,
                    problem,
                    "The restored data is installed on every node.",
                    ControlPlane.on(
                            node.shell().host(),
                            "sh -c 'tail -n 50 /var/log/pods/kube-system_%1$s-*/%1$s/*.log'"
                                    .formatted(component)));
        }
        TimeUnit.NANOSECONDS.sleep(POLL_INTERVAL.toNanos());
    }

    private void onEveryNode(HeldLock lock, NodeAction action)
            throws IOException, InterruptedException {
        onEveryNode(plane, lock, action);
    }

    /// Runs an action on all nodes at once, waits for all of them, and throws the first failure.
    private static void onEveryNode(ControlPlane plane, HeldLock lock, NodeAction action)
            throws IOException, InterruptedException {
        lock.check();
        var tasks =
                plane.nodes().stream()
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

    @Override
    public void finish(HeldLock lock) throws IOException {
        var record = cluster.record();
        lock.check();
        cluster.state().write(record.in(ClusterRecord.State.ACTIVE));
        Files.deleteIfExists(InPlaceRestorer.snapshot(cluster, record));
    }
}
