package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.value.MemberId;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The installer and the administrator of an adopted cluster. Node N is host `hN`, and its member
/// is `etcdN`. In a StatefulSet, both the pod and its member are `etcd-N`.
public final class ModelOwner {
    public static final String DEFAULT_TOKEN = "etcd-cluster";

    private static final Duration SUPERVISION_INTERVAL = Duration.ofMillis(500);

    /// etcd accepts a new member once the others have been connected for five seconds.
    private static final Duration SETTLING = Duration.ofSeconds(9);

    public final ModelStatefulSet statefulSet = new ModelStatefulSet();

    private final World world;
    private final InstallationKind installation;
    private final int members;
    private final List<ModelNode> nodes = new ArrayList<>();
    private final NodeInvariants invariants;

    ModelOwner(World world, InstallationKind installation, int members) {
        this.world = world;
        this.installation = installation;
        this.members = members;
        for (Machine machine : world.machines()) {
            nodes.add(new ModelNode(world, machine, installation, flags(machine.index() + 1)));
        }
        invariants = new NodeInvariants(world, nodes);
        world.invariants().add(invariants);
    }

    /// kubeadm lists the members that exist when a node joins, so its first node lists only itself.
    /// Units list all members, and keep the state `new`.
    private List<String> flags(int node) {
        boolean kubeadm = installation == InstallationKind.KUBEADM;
        String peers =
                IntStream.rangeClosed(1, kubeadm ? node : Math.max(node, members))
                        .mapToObj(peer -> name(peer) + "=" + peerUrl(peer))
                        .collect(Collectors.joining(","));
        return List.of(
                "--name=" + name(node),
                "--initial-cluster=" + peers,
                "--initial-cluster-state=" + (kubeadm && node > 1 ? "existing" : "new"));
    }

    public String name(int node) {
        return (hasPods() ? "etcd-" : "etcd") + node;
    }

    public boolean hasPods() {
        return installation == InstallationKind.STATEFULSET;
    }

    void createCluster() {
        supervise();
        for (int node = 1; node <= members; node++) {
            if (installation == InstallationKind.KUBEADM && node > 1) {
                settle();
                addLearner(node);
                node(node).start();
                settle();
                etcdctl(new MembershipChange.Promote(id(node)));
            } else {
                node(node).start();
            }
        }
        settle();
    }

    /// Deletes all data, and starts an empty cluster on the same addresses.
    ///
    /// @param token determines the cluster's ID; the first cluster has [#DEFAULT_TOKEN]
    public void reinstall(String token) {
        for (int node = 1; node <= members; node++) {
            node(node).stop();
        }
        for (int node = 1; node <= members; node++) {
            node(node).machine().wipe(false);
            var flags = new ArrayList<>(flags(node));
            flags.add("--initial-cluster-token=" + token);
            node(node).flags = flags;
        }
        for (int node = 1; node <= members; node++) {
            node(node).start();
        }
        settle();
    }

    /// Models `etcdutl snapshot restore` on all nodes. No client may write meanwhile.
    public void restore(String token, Keyspace keys) {
        reinstall(token);
        if (!world.raft().propose(leadingMember(), new Change.Restored(keys))) {
            throw new IllegalStateException("the restored cluster has no quorum");
        }
    }

    private void settle() {
        world.timeline().runUntil(world.now() + SETTLING.toNanos());
    }

    private void supervise() {
        nodes.forEach(ModelNode::supervise);
        world.timeline().backgroundAfter(SUPERVISION_INTERVAL, this::supervise);
    }

    public ModelNode node(int number) {
        return nodes.get(number - 1);
    }

    /// Returns the nodes with which the cluster was installed.
    public List<Integer> installed() {
        return IntStream.rangeClosed(1, members).boxed().toList();
    }

    /// Sets the replicas of the StatefulSet to none, or to all.
    public void scale(boolean up) {
        int replicas = up ? members : 0;
        if (statefulSet.replicas != replicas) {
            statefulSet.generation++;
        }
        statefulSet.replicas = replicas;
        for (int number : installed()) {
            if (up) {
                node(number).pod().scaleUp();
            } else {
                node(number).pod().scaleDown();
            }
        }
    }

    /// Starts a member that Quorate has stopped, by deleting the drop-in. For a pod, it scales the
    /// StatefulSet up, as a GitOps controller does, and releases the pod.
    public void forceStart(int number) {
        if (hasPods()) {
            scale(true);
            node(number).pod().release();
        } else {
            node(number).unblocking().forEach(Runnable::run);
        }
    }

    /// Returns whether a node has data in place that a restore has created.
    public boolean hasRestoredData(int number) {
        return node(number)
                .machine()
                .data()
                .filter(data -> !data.mark.text().equals("-"))
                .isPresent();
    }

    NodeInvariants invariants() {
        return invariants;
    }

    /// Returns what Quorate has tried to change on the nodes and in the membership, such as `stop
    /// h1`.
    public List<String> changes() {
        return invariants.changes();
    }

    /// Lets Quorate stop members without regard to the quorum, as after an override.
    public void acceptOutage() {
        invariants.acceptOutage();
    }

    public String peerUrl(int node) {
        return world.machines().get(node - 1).spec().peerUrl();
    }

    /// Returns the ID of the node's member, or [MemberId#NONE].
    public MemberId id(int node) {
        return world.config()
                .at(peerUrl(node))
                .map(peer -> new MemberId(peer.id()))
                .orElse(MemberId.NONE);
    }

    /// Returns the nodes that serve as voters of the real cluster.
    public List<Integer> serving() {
        world.raft().settle();
        return world.raft().members().stream()
                .filter(member -> !member.alone() && world.raft().serves(member))
                .map(member -> member.machine().index() + 1)
                .sorted()
                .toList();
    }

    public int memberCount() {
        return world.config().peers().size();
    }

    public int leader() {
        return leadingMember().machine().index() + 1;
    }

    private Member leadingMember() {
        return world.raft().members().stream()
                .filter(Member::leads)
                .min(Comparator.comparing(Member::alone))
                .orElseThrow();
    }

    public void addLearner(int node) {
        etcdctl(new MembershipChange.AddLearner(peerUrl(node)));
    }

    public void remove(int node) {
        etcdctl(new MembershipChange.Remove(id(node)));
    }

    public void moveLeader(int node) {
        etcdctl(new MembershipChange.MoveLeader(id(node)));
    }

    private void etcdctl(MembershipChange change) {
        ChangeOutcome outcome =
                new MembershipRequest(world, "external", leadingMember().machine(), change)
                        .handle();
        if (!(outcome instanceof ChangeOutcome.Done)) {
            throw new IllegalStateException(change + ": " + outcome);
        }
    }
}
