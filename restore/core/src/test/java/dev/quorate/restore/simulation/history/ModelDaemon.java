package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.ArchiverSetup;
import dev.quorate.backup.archiver.BaseSnapshots;
import dev.quorate.backup.archiver.SteppedArchiver;
import dev.quorate.backup.archiver.WatchSources;
import dev.quorate.backup.capture.SourceSelector;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.observe.MemberView;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/// Runs the real archiver of one [Node]. Its thread and the test take turns, so runs are
/// repeatable.
final class ModelDaemon {
    /// Each watch message becomes a segment, and three are merged.
    private static final ArchiveSettings SETTINGS =
            new ArchiveSettings(
                    Duration.ZERO,
                    1 << 20,
                    3,
                    1L << 30,
                    50_000,
                    Duration.ofSeconds(1),
                    Duration.ofMinutes(10),
                    Duration.ofMinutes(1),
                    Duration.ofSeconds(5),
                    Duration.ZERO);

    private final Node node;
    private final SteppedArchiver archiver;
    private final Semaphore archiverTurn = new Semaphore(0);
    private final Semaphore testTurn = new Semaphore(0);
    private final Thread leaseFetcher;
    private volatile Optional<Throwable> failure = Optional.empty();

    ModelDaemon(Node node, WriterId writer) throws Exception {
        this.node = node;
        var cluster = node.cluster();
        var record = cluster.record();
        var repository = node.world.repository();
        archiver =
                new SteppedArchiver(
                        new ArchiverSetup(
                                record.uid(),
                                LineageId.of(node.etcd.clusterId, record.incarnation()),
                                record.incarnation(),
                                node.etcd,
                                node.etcd,
                                new Members(cluster),
                                this::takeBase,
                                repository,
                                repository.log(node.world.key.verifyingKey()),
                                cluster.backupStore().id(),
                                node.world.key,
                                ChainKeys.of(cluster),
                                cluster.state(),
                                () -> {},
                                SETTINGS,
                                node.world,
                                writer));
        node.etcd.onIdle = this::passTurn;
        Thread.ofVirtual().start(this::run);
        leaseFetcher = Thread.ofVirtual().start(this::fetchLeases);
    }

    private record Members(Cluster cluster) implements WatchSources {
        @Override
        public List<Endpoint> inOrder() throws IOException, InterruptedException {
            return SourceSelector.order(cluster.observe(Duration.ofSeconds(1)), cluster.name())
                    .stream()
                    .map(MemberView::endpoint)
                    .toList();
        }

        @Override
        public boolean mayBeRolledBack() {
            return true;
        }
    }

    private BaseSnapshots.Base takeBase(String reason, ArchiverFindings findings)
            throws IOException, InterruptedException {
        upload();
        return BaseSnapshots.Base.of(node.snapshot(reason, backup -> backup.forArchiver(findings)));
    }

    private void run() {
        archiverTurn.acquireUninterruptibly();
        try {
            archiver.archive();
        } catch (Throwable failed) {
            failure = Optional.of(failed);
        } finally {
            testTurn.release();
        }
    }

    /// A segment waits for the TTLs of its leases, so this thread needs no turn.
    private void fetchLeases() {
        try {
            archiver.fetchLeases();
        } catch (InterruptedException _) {
            // The daemon has stopped.
        }
    }

    private void passTurn() {
        testTurn.release();
        archiverTurn.acquireUninterruptibly();
    }

    /// Lets the archiver run until it has received and uploaded everything.
    void catchUp() throws Exception {
        archiverTurn.release();
        if (!testTurn.tryAcquire(2, TimeUnit.MINUTES)) {
            archiver.stop();
            throw new IllegalStateException("the archiver makes no progress: " + archiver.status());
        }
        if (failure.isPresent()) {
            throw new IllegalStateException("the archiver has failed", failure.get());
        }
        upload();
        archiver.takePendingSnapshot();
        heartbeat();
    }

    private void upload() throws InterruptedException {
        while (archiver.status().spooledSegments() > 0) {
            assertThat(archiver.publish()).isTrue();
        }
    }

    void pollRevision() throws Exception {
        archiver.poll();
    }

    void pollUsers() throws Exception {
        archiver.pollUsers();
    }

    void heartbeat() throws IOException {
        ArchiverHeartbeat.write(
                node.cluster().state(), archiver.status(), "", node.world.instant());
    }

    /// Compares the chain with the snapshots and the store, and acts on the result.
    void audit() throws Exception {
        catchUp();
        archiver.audit();
        catchUp();
    }

    void deleteMergedParts() throws Exception {
        archiver.cleanUp();
        archiver.cleanUp();
    }

    void stop() throws Exception {
        archiver.stop();
        catchUp();
        leaseFetcher.interrupt();
        ArchiverHeartbeat.writeFailure(node.cluster().state(), "", node.world.instant());
    }
}
