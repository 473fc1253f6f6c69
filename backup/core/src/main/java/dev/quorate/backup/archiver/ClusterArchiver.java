package dev.quorate.backup.archiver;

import dev.quorate.Clock;
import dev.quorate.TransferListener;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.capture.SourceSelector;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.encryption.AgeRecipients;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.ArchiverFindings;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.status.CurrentSigner;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.LockManager.Role;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// Creates and owns an [Archiver] and its watch client for a cluster.
public final class ClusterArchiver implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterArchiver.class);
    private static final Duration OBSERVE_DEADLINE = Duration.ofSeconds(5);

    private final WatchClient changes;
    private final Archiver archiver;
    private final VerifyingKey key;
    private final CurrentSigner signer;
    private final Cluster cluster;
    private final ChainKeys keys;

    private ClusterArchiver(
            WatchClient changes, Archiver archiver, ArchiverSetup setup, Cluster cluster) {
        this.cluster = cluster;
        this.key = setup.key().verifyingKey();
        this.signer = new CurrentSigner(setup.state());
        this.keys = setup.chains();
        this.changes = changes;
        this.archiver = archiver;
    }

    /// The store and execution context of the archiver.
    ///
    /// @param store closed by the caller
    /// @param storeAddress recorded locally with each upload
    /// @param user the user shown as the lock holder while a base snapshot is taken
    /// @param gate called before each write to the store; may throw
    public record Context(
            BackupStore store,
            StoreAddress storeAddress,
            String toolVersion,
            String user,
            Gate gate,
            Clock clock) {}

    /// Creates the archiver without starting it. This queries the cluster, because its ID is part
    /// of the lineage.
    ///
    /// @param cluster closed by the caller
    /// @param listener also gets the changes
    /// @throws dev.quorate.OperatorException if the cluster is unreachable or has no quorum
    public static ClusterArchiver of(
            Cluster cluster, Context context, ArchiveSettings settings, ChangeListener listener)
            throws IOException, InterruptedException {
        var repository = BackupRepository.of(context.store(), context.storeAddress(), cluster);
        AgeRecipients recipients = repository.settings(cluster).recipients();
        recipients.check();
        var view = cluster.observe(OBSERVE_DEADLINE);
        var record = cluster.record();
        SourceSelector.order(view, cluster.name());
        var lineage =
                LineageId.of(view.membership().orElseThrow().clusterId(), record.incarnation());
        var key = cluster.pki().signer();
        var changes = cluster.etcd().newWatchClient();
        var setup =
                new ArchiverSetup(
                        record.uid(),
                        lineage,
                        record.incarnation(),
                        changes,
                        cluster.etcd(),
                        new Members(cluster),
                        (reason, findings) -> base(cluster, repository, context, reason, findings),
                        repository,
                        repository.log(key.verifyingKey()),
                        context.storeAddress().id(),
                        key,
                        ChainKeys.of(cluster),
                        cluster.state(),
                        context.gate(),
                        settings,
                        context.clock(),
                        WriterId.ofThisProcess());
        return new ClusterArchiver(changes, new Archiver(setup, listener), setup, cluster);
    }

    private record Members(Cluster cluster) implements WatchSources {
        @Override
        public List<Endpoint> inOrder() throws IOException, InterruptedException {
            return SourceSelector.order(cluster.observe(OBSERVE_DEADLINE), cluster.name()).stream()
                    .map(MemberView::endpoint)
                    .toList();
        }

        @Override
        public boolean mayBeRolledBack() {
            return !cluster.can(Capability.GUARD_HISTORY);
        }
    }

    private static BaseSnapshots.Base base(
            Cluster cluster,
            BackupRepository repository,
            Context context,
            String reason,
            ArchiverFindings findings)
            throws IOException, InterruptedException {
        var what = "base snapshot for the archive of %s: %s".formatted(cluster.name(), reason);
        try (var lock = cluster.state().locks().takeYielding(Role.BACKUP, what, context.user())) {
            var capture =
                    new SnapshotBackup(
                            cluster,
                            repository,
                            context.toolVersion(),
                            context.clock(),
                            TransferListener.none());
            var captured = capture.forArchiver(findings).run(lock, context.storeAddress());
            for (var warning : captured.warnings()) {
                LOG.atWarn().addKeyValue("cluster", cluster.name()).log("{}: {}", what, warning);
            }
            for (Suspicion suspicion : captured.manifest().suspicions()) {
                LOG.atWarn()
                        .addKeyValue("cluster", cluster.name())
                        .log("{} is suspect: {}", what, suspicion);
            }
            return BaseSnapshots.Base.of(captured.manifest());
        }
    }

    /// Returns whether the signing key or the recipients were replaced, so that a new archiver must
    /// take over.
    public boolean hasReplacedKey() throws IOException {
        return signer.successorOf(key).isPresent()
                || !keys.recipients().equals(cluster.recipients());
    }

    public Archiver archiver() {
        return archiver;
    }

    /// Closes the watch client. Call it after the archiver has stopped.
    @Override
    public void close() {
        changes.close();
    }
}
