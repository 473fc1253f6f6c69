package dev.quorate.app.automation;

import dev.quorate.OperatorException;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.backup.archiver.ArchiveSettings;
import dev.quorate.backup.archiver.Archiver;
import dev.quorate.backup.archiver.ChangeListener;
import dev.quorate.backup.archiver.ClusterArchiver;
import dev.quorate.backup.archiver.ClusterArchiver.Context;
import dev.quorate.backup.archiver.SpoolBacklog;
import dev.quorate.backup.format.CompressionLibrary;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.ArchiverStatus;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.spec.ClusterSpec.FlushSettings;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.function.BooleanSupplier;

/// Archives the changes of one cluster on behalf of the daemon.
public final class ArchivingTask {
    private static final Logger LOG = LoggerFactory.getLogger(ArchivingTask.class);

    private final AutomationService automation;
    private final StoreOpener stores;
    private final Jobs jobs;
    private final StoredClusterState state;
    private final BooleanSupplier stopping;

    /// @param stopping whether to abandon the upload of a backlog
    ArchivingTask(
            AutomationService automation,
            StoreOpener stores,
            Jobs jobs,
            StoredClusterState state,
            BooleanSupplier stopping) {
        this.automation = automation;
        this.stores = stores;
        this.jobs = jobs;
        this.state = state;
        this.stopping = stopping;
    }

    /// An archiver and its connections to the cluster and the backup store.
    public static final class Session implements AutoCloseable {
        private final ClusterStore store;
        private final ClusterArchiver archiver;

        private Session(ClusterStore store, ClusterArchiver archiver) {
            this.store = store;
            this.archiver = archiver;
        }

        /// Archives until [#stop] is called.
        public void run() throws IOException, InterruptedException {
            archiver.archiver().run();
        }

        /// Returns the archiver for a caller that runs its parts without threads.
        public Archiver archiver() {
            return archiver.archiver();
        }

        /// Returns whether the archiver's [signing key was
        /// replaced][ClusterArchiver#hasReplacedKey].
        public boolean hasReplacedKey() throws IOException {
            return archiver.hasReplacedKey();
        }

        public void stop() {
            archiver.archiver().stop();
        }

        public ArchiverStatus status() {
            return archiver.archiver().status();
        }

        @Override
        public void close() {
            try (store) {
                archiver.close();
            }
        }
    }

    /// Returns the gate that the archiver must pass before it writes. With a shared state, two
    /// daemons may archive at once, because overlapping segments are valid. Deletions, gaps and new
    /// lineages need the lock, and the state to confirm it.
    private Gate gate() {
        var watch = automation.watch(state);
        if (!state.store().shared()) {
            return watch::check;
        }
        return new Gate() {
            @Override
            public void pass() {}

            @Override
            public void passExclusive() throws IOException {
                watch.confirm();
            }
        };
    }

    /// Prepares an archiver. If the cluster is unavailable, spooled segments are uploaded before
    /// the error is thrown.
    public Session open(Cluster cluster, FlushSettings flush, ChangeListener listener)
            throws IOException, InterruptedException {
        automation.watch(state).check();
        // Without the library, each attempt would look healthy until its first segment.
        var _ = CompressionLibrary.load();
        var store = ClusterStore.open(stores, cluster);
        var opened = false;
        try {
            var place =
                    new Context(
                            store.store(),
                            store.address(),
                            BuildVersion.read(),
                            ClusterReconciler.USER,
                            gate(),
                            automation.clock());
            var archiver =
                    ClusterArchiver.of(
                            cluster,
                            place,
                            ArchiveSettings.DEFAULT.withFlush(
                                    flush.flushEvery(), flush.flushBytes()),
                            listener);
            opened = true;
            return new Session(store, archiver);
        } catch (OperatorException unavailable) {
            try {
                uploadBacklog(cluster);
            } catch (OperatorException | IOException e) {
                unavailable.addSuppressed(e);
            }
            throw unavailable;
        } finally {
            if (!opened) {
                store.close();
            }
        }
    }

    /// Uploads the segments that an earlier archiver left in the spool. It needs no member.
    public void uploadBacklog(Cluster cluster) throws IOException, InterruptedException {
        automation.prepareSpool(state);
        if (SpoolState.of(state).segments() == 0) {
            return;
        }
        var uploaded = 0;
        try (var store = ClusterStore.open(stores, cluster)) {
            if (retired() && !ownsRepository(cluster.pki(), store)) {
                return;
            }
            var backlog =
                    SpoolBacklog.of(
                            cluster,
                            store.store(),
                            store.address(),
                            gate(),
                            automation.clock().instant());
            while (!stopping.getAsBoolean() && backlog.next()) {
                uploaded++;
            }
        }
        if (uploaded > 0) {
            LOG.atInfo()
                    .addKeyValue("cluster", state.name())
                    .addKeyValue("segments", uploaded)
                    .log("uploaded the segments left by the previous archiver");
            scanRepository(cluster);
        }
    }

    /// Returns whether the cluster's name now belongs to another cluster.
    private boolean retired() {
        return automation
                .cluster(state.name())
                .filter(current -> current.directory().equals(state.directory()))
                .isEmpty();
    }

    /// Checks the repository's signer. A repository without a snapshot of this cluster may belong
    /// to the next cluster of the same name, and segments alone cannot be restored.
    static boolean ownsRepository(ClusterPki pki, ClusterStore store) throws IOException {
        var key = pki.signer().verifyingKey();
        return store.repository().namedSigner().filter(key::equals).isPresent();
    }

    /// Refreshes the repository summary in the state directory. Failures are only logged.
    public void scanRepository(Cluster cluster) throws InterruptedException {
        try {
            jobs.scan(cluster);
        } catch (OperatorException | IOException e) {
            LOG.atDebug().log("cannot scan the repository of {}", state.name(), e);
        }
    }

    /// Publishes the archiver's progress to other processes.
    public void writeHeartbeat(ArchiverStatus status, String problem) throws IOException {
        ArchiverHeartbeat.write(state, status, problem, automation.clock().instant());
    }

    /// Publishes why no archiver is running.
    public void recordFailure(String problem) {
        try {
            ArchiverHeartbeat.writeFailure(state, problem, automation.clock().instant());
        } catch (IOException e) {
            LOG.debug("cannot record the archiver's failure", e);
        }
    }
}
