package dev.quorate.manager.simulation;

import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.observe.NodeView.NodeProblem;
import dev.quorate.manager.observe.NodeView.PodView.Phase;
import dev.quorate.manager.simulation.Entry.Change;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// The pod of a StatefulSet around a [ModelNode]. The machine is both its node and its volume.
///
/// The public members are faults and settings of the owner. The others model `PodBlocks`,
/// `PodProcess` and Bitnami's scripts.
public final class ModelPod {
    private static final Duration FIRST_START_MAX = Duration.ofMinutes(1);

    /// Whether a deletion removes the member first, as Bitnami's charts did before version 11.
    public boolean stopHook;

    /// Whether a start outside the member list deletes the data and adds a voter, as Bitnami's
    /// script of 2025 does.
    public boolean rejoinsByScript;

    /// Whether a quorum recovery has set the block.
    public boolean survivor;

    public Optional<Duration> startMax = Optional.empty();
    public Optional<NodeProblem> volumeProblem = Optional.empty();

    private final World world;
    private final ModelNode node;
    private boolean scaledDown;
    private boolean finalizer;
    private boolean deleted;
    private boolean stopped;
    private boolean pending;
    private int starts;

    ModelPod(World world, ModelNode node) {
        this.world = world;
        this.node = node;
    }

    public String name() {
        return "etcd-" + (machine().index() + 1);
    }

    private Machine machine() {
        return node.machine();
    }

    /// Blocks the pod, as another manager or a quorum recovery has done.
    public void block() {
        addFinalizer();
        delete();
    }

    /// Takes the first step of a block.
    public void addFinalizer() {
        finalizer = true;
    }

    void delete() {
        if (!deleted && stopHook && machine().process().isPresent()) {
            ownMember().ifPresent(peer -> propose(new Change.Remove(peer.id())));
        }
        deleted = true;
        confirmStop();
    }

    /// Lets the kubelet end a deleted pod, if its node is up.
    void confirmStop() {
        if (deleted && !stopped && machine().up()) {
            stopped = true;
            node.stop();
        }
    }

    /// Counts the pod as stopped, and attaches its volume to another node.
    void abandon() {
        machine().comeUp();
        confirmStop();
    }

    boolean isDeleted() {
        return deleted;
    }

    /// Removes the finalizer. Kubernetes then replaces a deleted pod.
    public void release() {
        finalizer = false;
        survivor = false;
        if (deleted) {
            deleted = false;
            stopped = false;
            pending = false;
            starts = 0;
            if (!scaledDown) {
                node.start();
            }
            node.forgetLog();
        }
    }

    /// Deletes the pod without a successor. A blocked pod remains until it is released.
    void scaleDown() {
        scaledDown = true;
        if (finalizer) {
            delete();
        } else {
            node.stop();
        }
    }

    void scaleUp() {
        scaledDown = false;
        if (!deleted) {
            node.start();
        }
    }

    /// A deleted pod remains while it is blocked, or its node cannot confirm the stop.
    public boolean exists() {
        return !scaledDown || finalizer || !machine().up();
    }

    /// Replaces the pod with one that no node takes.
    public void becomeUnschedulable() {
        node.stop();
        pending = true;
    }

    /// Empties the volume, and starts a cluster of one member, as a script does that finds no
    /// peers.
    public void formOwnCluster() {
        machine().wipe(false);
        EtcdStartup.of(world, machine(), List.of("--name=" + name())).run();
    }

    /// Runs the start script, and returns the flags that it gives etcd.
    List<String> prepareStart(List<String> flags) {
        starts++;
        Optional<DataDir> data = machine().data();
        Optional<Member> leader = leader();
        if (!rejoinsByScript
                || data.isEmpty()
                || leader.isEmpty()
                || leader.get().data().config().peer(data.get().memberId()).isPresent()) {
            return flags;
        }
        machine().wipe(false);
        String url = machine().spec().peerUrl();
        if (ownMember().isEmpty()) {
            long id = EtcdStartup.idOf(url + world.now());
            propose(new Change.Add(new Peer(id, "", url, "", false, "external")));
        }
        String peers =
                leader.get().data().config().peers().stream()
                        .map(peer -> peer.name() + "=" + peer.peerUrl())
                        .collect(Collectors.joining(","));
        return List.of(
                "--name=" + name(),
                "--initial-cluster=" + peers,
                "--initial-cluster-state=existing");
    }

    private Optional<Member> leader() {
        world.raft().settle();
        return world.raft().members().stream()
                .filter(member -> member.leads() && !member.alone())
                .findFirst();
    }

    private Optional<Peer> ownMember() {
        return leader().flatMap(leader -> leader.data().config().at(machine().spec().peerUrl()));
    }

    private void propose(Change change) {
        var _ = world.raft().propose(leader().orElseThrow(), change);
    }

    Activity activity() {
        if (!finalizer) {
            return Activity.RUNNING;
        }
        return stopped ? Activity.BLOCKED : Activity.PARTLY_BLOCKED;
    }

    /// @param age of etcd's process, if it runs
    Phase phase(Optional<Duration> age) {
        if (!machine().up()) {
            return Phase.NODE_SILENT;
        }
        if (pending) {
            return Phase.PENDING;
        }
        boolean hadItsChance =
                starts > 1 || age.filter(time -> time.compareTo(FIRST_START_MAX) <= 0).isEmpty();
        return hadItsChance && !deleted && !isReady() ? Phase.FAILING : Phase.STARTED;
    }

    private boolean isReady() {
        return machine().process().filter(world.raft()::serves).isPresent();
    }

    String describe(Phase phase) {
        return switch (phase) {
            case NODE_SILENT -> "on node %s, which does not report".formatted(machine().name());
            case PENDING -> "Pending: pod has unbound immediate PersistentVolumeClaims";
            case FAILING ->
                    machine().process().isPresent() ? "Running but not ready" : "CrashLoopBackOff";
            case STARTED, SURPLUS, NOT_CREATED -> deleted ? "Terminating" : "Running";
        };
    }
}
