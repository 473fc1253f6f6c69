package dev.quorate.backup.archiver;

import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.State;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;

/// Uploads the segments that an archiver left in the spool when it exited. This needs no running
/// member, because the cluster may be lost and these segments hold its last known changes.
public final class SpoolBacklog {
    private final Spool spool;
    private final SegmentUploader uploader;

    private SpoolBacklog(Spool spool, SegmentUploader uploader) {
        this.spool = spool;
        this.uploader = uploader;
    }

    /// Scans the spool. Must not be called while an archiver runs for the cluster.
    ///
    /// @param store closed by the caller
    /// @param gate called before each write to the store; may throw
    /// @throws dev.quorate.OperatorException if the store is unreachable or the repository belongs
    ///   to another cluster
    public static SpoolBacklog of(
            Cluster cluster, BackupStore store, StoreAddress address, Gate gate, Instant now)
            throws IOException, InterruptedException {
        var signer = cluster.pki().signer();
        var trusted = signer.verifyingKey();
        var backups = BackupRepository.open(store, cluster.name()).trusting(trusted);
        backups.requireOwner(cluster.record().uid(), trusted);
        var log = ChangeLog.open(store, cluster.name(), trusted);
        var spool = new Spool(cluster.state(), address.id());
        var left = spool.leftovers(trusted);
        if (!left.isEmpty()) {
            var lineage = backups.lineages(trusted).current(left.getFirst().lineage());
            var newest = log.newest(lineage).map(LogCatalog.Entry::segment);
            var recovery = new LeftoverSegments(spool, trusted, backups.encryptionGate());
            var key = ChainKeys.of(cluster).of(lineage).key();
            if (newest.isEmpty()) {
                var elsewhere =
                        recovery.elsewhere(lineage, key, backups.catalog().revisions(lineage), now);
                if (elsewhere.isPresent()) {
                    gate.pass();
                    log.record(elsewhere.get(), signer);
                }
            }
            recovery.take(lineage, newest, key);
        }
        if (cluster.record().state() == State.DESTROYED) {
            spool.releaseWithheld();
        }
        return new SpoolBacklog(
                spool, new SegmentUploader(spool, log, gate, new ArchiverProgress(spool)));
    }

    /// Uploads the next segment.
    ///
    /// @return false if none was left
    public boolean next() throws IOException, InterruptedException {
        var next = spool.first(Duration.ZERO);
        if (next.isPresent()) {
            uploader.store(next.get());
        }
        return next.isPresent();
    }
}
