package dev.quorate.restore.simulation.history;

import dev.quorate.Clock;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.TransferListener;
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
import java.util.Optional;
import java.util.function.UnaryOperator;

/// A machine with an adopted cluster and a state directory.
final class Node {
    final HistoryWorld world;
    final String name;
    final ModelCluster etcd;
    private Path stateDirectory;
    private Cluster cluster;
    private Optional<ModelDaemon> daemon = Optional.empty();

    Node(HistoryWorld world, String name, SmallEtcd data, Path stateToCopy) throws IOException {
        this.world = world;
        this.name = name;
        this.etcd = new ModelCluster(data);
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
        return world.add(world.fork(etcd.data, revisionsBehind), stateDirectory);
    }

    /// Returns another manager of the same cluster.
    Node secondManager() throws IOException {
        return world.add(etcd.data, stateDirectory);
    }

    void write(int revisions) {
        for (int i = 0; i < revisions; i++) {
            etcd.serving().write(world.instant(), world.newValue());
        }
    }

    /// Writes until a revision puts a value, which the watch will get wrong. Returns that value.
    String writeWithLie() {
        while (true) {
            var value = world.newValue();
            etcd.serving().write(world.instant(), value);
            if (countKeysWith(value) == 1) {
                etcd.lies.add(value);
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
    }

    /// Starts the daemon if necessary, and lets it upload all changes.
    ModelDaemon archive() throws Exception {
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
    }

    /// Runs `backup now`.
    Manifest backUp() throws Exception {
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
            return manifest;
        }
    }

    Optional<LineageId> lineage() throws IOException {
        return HistoryLedger.of(cluster).lastLineage();
    }

    HistoryFindings findings() throws IOException {
        return HistoryLedger.findings(cluster.state()).orElseThrow();
    }
}
