package dev.quorate.manager.simulation;

import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.MemberFailure;
import dev.quorate.manager.node.NodeFacts;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// A node on which the kubelet or systemd restarts etcd with fixed flags, unless etcd is blocked.
/// Debian's unit is not restarted after an error. In a StatefulSet, [ModelPod] has the block.
///
/// The public members are faults and actions of the owner. The others are the steps of `kubeadm.sh`
/// and `systemd.sh`.
public final class ModelNode {
    private static final long RESTART_DELAY = Duration.ofSeconds(4).toNanos();

    public EtcdVersion version;
    public String configuredPeerUrl;
    public Optional<String> initialPeerUrl;
    public Optional<Instant> certificateExpiry = Optional.of(Instant.parse("2036-01-01T00:00:00Z"));
    public Optional<String> membershipOwner = Optional.empty();
    public long freeBytes = 1L << 40;
    public boolean writable = true;
    public boolean runsKubeadm;
    public boolean runsScript;
    public Runnable onInspection = () -> {};
    public boolean kubeletRestarts = true;
    List<String> flags;

    private final World world;
    private final Machine machine;
    private final InstallationKind installation;
    private final Optional<ModelPod> pod;
    private MemberFailure lastExit = MemberFailure.NONE;
    private final Set<Long> startedIds = new HashSet<>();

    /// Whether the manifest is in the kubelet's directory, or the unit starts at boot.
    private boolean enabled;

    /// Whether etcd is restarted when it exits.
    private boolean supervised;

    private boolean failed;
    private boolean off;
    private Block block = Block.NONE;
    private long startedAt;
    private long lastRanAt;
    private int apiRestarts;
    private String mount = "/var/lib/etcd";

    /// Quorate's drop-in, or the manifest that it has moved.
    private enum Block {
        NONE,
        /// The drop-in under its temporary name, which has no effect.
        PARTIAL,
        PRESENT
    }

    ModelNode(World world, Machine machine, InstallationKind installation, List<String> flags) {
        this.world = world;
        this.machine = machine;
        this.installation = installation;
        this.flags = flags;
        version = world.version();
        configuredPeerUrl = machine.spec().peerUrl();
        initialPeerUrl = Optional.of(configuredPeerUrl);
        machine.hasOwner = true;
        pod =
                installation == InstallationKind.STATEFULSET
                        ? Optional.of(new ModelPod(world, this))
                        : Optional.empty();
    }

    public ModelPod pod() {
        return pod.orElseThrow();
    }

    /// Returns the last error in a pod's current or previous log, or in the annotation of its
    /// block.
    MemberFailure lastExit() {
        MemberFailure current = machine.facts().failure();
        return current.equals(MemberFailure.NONE) ? lastExit : current;
    }

    Machine machine() {
        return machine;
    }

    boolean staticPod() {
        return installation == InstallationKind.KUBEADM;
    }

    private boolean hasProcess() {
        return machine.process().isPresent();
    }

    private boolean unitIsBlocked() {
        return !staticPod() && block == Block.PRESENT;
    }

    /// Returns whether etcd runs, or would after a reboot.
    public boolean mayRun() {
        return hasProcess() || ((enabled || supervised) && !unitIsBlocked());
    }

    boolean hasRunAs(long id) {
        return startedIds.contains(id);
    }

    void supervise() {
        pod.ifPresent(ModelPod::confirmStop);
        if (!machine.up()) {
            off = true;
        } else if (off) {
            off = false;
            supervised = false;
            failed = false;
            if (enabled) {
                launch();
            }
        } else if (hasProcess()) {
            lastRanAt = world.now();
            if (pod.isPresent() && world.raft().serves(machine.process().orElseThrow())) {
                lastExit = MemberFailure.NONE;
            }
        } else if (supervised && givesUp()) {
            supervised = false;
            failed = true;
        } else if (supervised && world.now() - lastRanAt >= RESTART_DELAY) {
            launch();
        }
    }

    /// Debian's unit has `Restart=on-abnormal`, which covers only signals.
    private boolean givesUp() {
        return installation == InstallationKind.DEBIAN
                && !machine.facts().failure().equals(MemberFailure.NONE);
    }

    private void launch() {
        if (hasProcess()) {
            supervised = true;
            return;
        }
        failed = false;
        supervised = !unitIsBlocked();
        if (supervised && machine.up()) {
            startedAt = world.now();
            lastRanAt = startedAt;
            world.versions().runs(machine, version);
            lastExit = machine.facts().failure();
            EtcdStartup.of(world, machine, pod.map(it -> it.prepareStart(flags)).orElse(flags))
                    .run();
            machine.process().ifPresent(member -> startedIds.add(member.id()));
        }
    }

    /// Runs the owner's playbook, which writes the manifest or enables and starts the unit.
    public void start() {
        enabled = true;
        launch();
    }

    /// Removes the manifest, or disables and stops the unit.
    public void stop() {
        enabled = false;
        endProcess();
    }

    /// Cuts the power for a while.
    public void reboot(Duration downtime) {
        machine.goDown();
        off = true;
        world.timeline().after(downtime, machine::comeUp);
    }

    /// Deletes the data while etcd keeps serving from its open files.
    public void unlinkData() {
        machine.wipe(true);
    }

    /// Leaves an empty mount point, and returns the action that mounts the volume and restarts
    /// etcd.
    public Runnable unmount() {
        DataDir volume = machine.data().orElseThrow();
        String mountPoint = mount;
        machine.wipe(false);
        mount = "/";
        return () -> {
            machine.kill();
            machine.place(volume);
            mount = mountPoint;
            start();
        };
    }

    public int quarantines() {
        return machine.quarantined().size();
    }

    public int apiRestarts() {
        return apiRestarts;
    }

    public Activity activity() {
        if (pod.isPresent()) {
            return pod.get().activity();
        }
        if (block != Block.NONE) {
            return block == Block.PARTIAL || mayRun() ? Activity.PARTLY_BLOCKED : Activity.BLOCKED;
        }
        if (supervised || (off && enabled)) {
            return Activity.RUNNING;
        }
        return failed ? Activity.FAILED : Activity.STOPPED;
    }

    boolean hasSettings() {
        return !staticPod() || enabled || block == Block.PRESENT;
    }

    /// Returns the steps of `block_etcd`.
    List<Runnable> blocking() {
        if (staticPod()) {
            return List.of(this::moveManifest, this::endProcess);
        }
        return List.of(this::draftDropIn, () -> block = Block.PRESENT, this::endProcess);
    }

    private void moveManifest() {
        if (enabled) {
            block = Block.PRESENT;
        }
        enabled = false;
        supervised = false;
    }

    private void draftDropIn() {
        if (block == Block.NONE) {
            block = Block.PARTIAL;
        }
    }

    private void endProcess() {
        supervised = false;
        failed = false;
        machine.kill();
    }

    /// Returns the steps of `unblock_etcd`.
    List<Runnable> unblocking() {
        if (staticPod()) {
            return List.of(() -> {
                block = Block.NONE;
                start();
            });
        }
        return List.of(this::renameDropIn, this::launch, () -> block = Block.NONE);
    }

    private void renameDropIn() {
        if (block == Block.PRESENT) {
            block = Block.PARTIAL;
        }
    }

    /// Discards the log of a pod that Kubernetes replaces.
    void forgetLog() {
        lastExit = MemberFailure.NONE;
    }

    void restartClients() {
        if (staticPod()) {
            apiRestarts++;
        }
    }

    /// Models `inspect_member`. The model's logs are short, and have no Raft snapshot.
    NodeFacts facts() {
        onInspection.run();
        HostFacts host = machine.facts();
        var settings =
                new NodeFacts.Settings(
                        "etcd" + (machine.index() + 1),
                        configuredPeerUrl,
                        initialPeerUrl,
                        List.of(machine.spec().clientUrl()),
                        new NodeView.Setup(
                                version, "/var/lib/etcd", staticPod(), staticPod(), true),
                        Optional.of(
                                new NodeFacts.Certificate("/etc/etcd/peer.crt", certificateExpiry)),
                        membershipOwner);
        var service =
                new NodeFacts.Service(
                        activity(),
                        machine.process().map(_ -> Duration.ofNanos(world.now() - startedAt)),
                        host.failure());
        var storage =
                new NodeFacts.Storage(
                        host.writer().isPresent() ? HostView.Data.PRESENT : HostView.Data.NONE,
                        host.files(),
                        List.of(mount),
                        freeBytes,
                        freeBytes,
                        writable);
        return new NodeFacts(
                settings,
                service,
                storage,
                new NodeFacts.Log(
                        host.writer(),
                        host.logEnd(),
                        0,
                        false,
                        machine.data().filter(DataDir::blank).isPresent()),
                machine.token,
                runsScript,
                runsKubeadm,
                Optional.empty());
    }
}
