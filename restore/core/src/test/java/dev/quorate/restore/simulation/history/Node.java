package dev.quorate.restore.simulation.history;

import dev.quorate.Clock;
import dev.quorate.TransferListener;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterConnector;
import dev.quorate.manager.host.local.LocalHost;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.ManagerState;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// A machine with an adopted cluster and a state directory.
final class Node {
    /// How a node protects its cluster.
    enum Writer {
        DAEMON,
        /// Only `backup now`, as from cron.
        COMMAND,
        /// Only `backup now`, each time in a new pod.
        STATELESS_COMMAND
    }

    final HistoryWorld world;
    final String name;
    final ModelCluster etcd;
    final Past past = new Past();
    Writer writer = Writer.DAEMON;
    private boolean stateIsNew;
    private boolean rolledBack;
    private Path stateDirectory;
    private boolean everRolledBack;
    private boolean watchHasLied;
    private Cluster cluster;
    private Optional<ModelDaemon> daemon = Optional.empty();

    Node(HistoryWorld world, String name, SmallEtcd data, Path stateToCopy) throws IOException {
        this.world = world;
        this.name = name;
        this.etcd = new ModelCluster(data);
        past.add(data);
        this.stateDirectory = world.copyOf(stateToCopy);
        this.cluster = open(stateDirectory, etcd, world);
    }

    private static Cluster open(Path directory, ModelCluster etcd, HistoryWorld world)
            throws IOException {
        var state = ManagerState.open(directory);
        return new ClusterConnector(
                        _ -> etcd,
                        _ -> new LocalHost(directory, world),
                        FanOut.threads(1),
                        Clock.of(world))
                .open(state, state.cluster(HistoryWorld.CLUSTER).orElseThrow());
    }

    Cluster cluster() {
        return cluster;
    }

    Optional<ModelDaemon> daemon() {
        return daemon;
    }

    /// Copies the state directory, and the data as it was some revisions earlier.
    Node copy(int revisionsBehind) throws IOException {
        Node clone = world.add(world.fork(etcd.data, revisionsBehind), stateDirectory);
        clone.past.add(past);
        clone.writer = writer;
        clone.stateIsNew = stateIsNew;
        clone.rolledBack = rolledBack || revisionsBehind > 0;
        clone.everRolledBack = everRolledBack || revisionsBehind > 0;
        return clone;
    }

    /// Returns another manager of the same cluster.
    Node secondManager() throws IOException {
        return world.add(etcd.data, stateDirectory);
    }

    void write(int revisions) {
        for (int i = 0; i < revisions; i++) {
            etcd.serving().write(world.instant(), world.newValue());
        }
        past.add(etcd.serving());
    }

    /// Writes until a revision puts a value, which the watch will get wrong. Returns that value.
    String writeWithLie() {
        while (true) {
            var value = world.newValue();
            etcd.serving().write(world.instant(), value);
            if (countKeysWith(value) == 1) {
                etcd.lies.add(value);
                watchHasLied = true;
                past.add(etcd.serving());
                return value;
            }
        }
    }

    long countKeysWith(String value) {
        return etcd.serving().keysAt(revision()).stream()
                .filter(put -> put.value().equals(value))
                .count();
    }

    long revision() {
        return etcd.serving().revision();
    }

    void compact() {
        etcd.serving().compact(revision());
    }

    void rollBack(int revisions) {
        etcd.data = world.fork(etcd.data, revisions);
        rolledBack = true;
        everRolledBack |= revisions > 0;
    }

    /// Stores the current data in this node's way, and reads what others have stored.
    void protect() throws Exception {
        if (writer == Writer.DAEMON) {
            audit();
        } else {
            backUp();
        }
    }

    /// Adds the data of the other writers to this node's past, in the cases where Quorate cannot
    /// tell them from that past:
    ///
    /// - A new state finds a store without a fork. The newest objects are then the cluster's own,
    ///   from before a compaction or a rollback, or those of an unnoticed clone.
    /// - The cluster was rolled back. The objects that it contradicts may all be its own.
    private void acceptWhatItCannotKnow() throws IOException {
        if (rolledBack || (stateIsNew && world.branches().undecided().isEmpty())) {
            world.writers.forEach(other -> past.add(other.past));
        }
        rolledBack = false;
        stateIsNew = false;
    }

    /// Starts the daemon if necessary, and lets it upload all changes.
    ModelDaemon archive() throws Exception {
        acceptWhatItCannotKnow();
        if (daemon.isEmpty()) {
            daemon = Optional.of(new ModelDaemon(this, world.newWriter(name)));
        }
        daemon.get().catchUp();
        return daemon.get();
    }

    void audit() throws Exception {
        archive().audit();
    }

    void stopDaemon() throws Exception {
        var running = daemon;
        daemon = Optional.empty();
        if (running.isPresent()) {
            running.get().stop();
        }
    }

    /// Keeps only the spec and the signing key, as a new pod does.
    void loseState() throws Exception {
        stopDaemon();
        stateDirectory = world.copyOf(world.newState);
        cluster = open(stateDirectory, etcd, world);
        stateIsNew = true;
    }

    /// Replaces the pod. While it is down, the cluster takes writes and compacts them.
    void replacePod(int writes) throws Exception {
        loseState();
        write(writes);
        compact();
        protect();
    }

    /// Runs `backup now`.
    Manifest backUp() throws Exception {
        if (writer == Writer.STATELESS_COMMAND) {
            loseState();
        }
        acceptWhatItCannotKnow();
        if (daemon.isPresent()) {
            daemon.get().heartbeat();
        }
        return snapshot("on demand", backup -> backup);
    }

    Manifest snapshot(String reason, UnaryOperator<SnapshotBackup> options)
            throws IOException, InterruptedException {
        try (var lock = cluster.lock(Role.BACKUP, reason, "test")) {
            var backup =
                    new SnapshotBackup(
                            cluster, world.repository(), "test", world, TransferListener.none());
            var manifest = options.apply(backup).run(lock, cluster.backupStore()).manifest();
            world.log(
                    "  %s stored revision %d in %s (%s) %s"
                            .formatted(
                                    name,
                                    manifest.revision(),
                                    manifest.lineage(),
                                    reason,
                                    manifest.suspicions()));
            // A node without a state takes another writer's snapshots for its own cluster's.
            boolean explained =
                    everRolledBack || etcd.alone.isPresent() || world.hasSeveralWriters();
            if (manifest.lostHistory() && explained) {
                world.log("  the operator accepts the loss");
                if (watchHasLied) {
                    // Together with a clone's later snapshot, a wrong change looks like a rollback.
                    world.writers.forEach(other -> past.add(other.past));
                }
                world.repository()
                        .record(
                                Suspicion.Acceptance.of(manifest, "test", world.instant()),
                                cluster.pki().signer());
            }
            return manifest;
        }
    }

    Optional<LineageId> lineage() throws IOException {
        return HistoryLedger.of(cluster).lastLineage();
    }

    /// Returns the argument of the `backup choose-branch` that status prints here.
    Optional<String> offeredBranch() throws IOException {
        return findings().branches().stream()
                .filter(HistoryFindings.BranchSummary::own)
                .map(HistoryFindings.BranchSummary::id)
                .findFirst();
    }

    /// Returns what status reports. Without a daemon, nothing is recorded until there is a finding.
    HistoryFindings findings() throws IOException {
        return HistoryLedger.findings(cluster.state())
                .orElse(
                        new HistoryFindings(
                                1, world.instant(), List.of(), List.of(), Optional.empty()));
    }
}
