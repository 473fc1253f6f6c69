package dev.quorate.backup.archiver;

import dev.quorate.Clock;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.directory.StoredClusterState;

/// The dependencies of an [Archiver]. The caller closes them.
///
/// @param uid the UID of the cluster that must own the repository
/// @param lineage the lineage in which the cluster was created or restored
/// @param incarnation the incarnation of that lineage
/// @param storeId identifies the store behind `backups` and `log`
/// @param chains provides the encryption settings
/// @param state has the spool, which one archiver uses at a time
/// @param gate called before each write to the store; may throw
public record ArchiverSetup(
        String uid,
        LineageId lineage,
        Incarnation incarnation,
        WatchClient watchClient,
        Etcd etcd,
        WatchSources sources,
        BaseSnapshots bases,
        BackupRepository repository,
        ChangeLog log,
        String storeId,
        SigningKey key,
        ChainKeys chains,
        StoredClusterState state,
        Gate gate,
        ArchiveSettings settings,
        Clock clock,
        WriterId writer) {

    HistoryLedger ledger() {
        return new HistoryLedger(state, storeId);
    }

    /// @throws OperatorException if the members belong to a different cluster than the archive
    void requireSameCluster(long clusterId, LineageId archived) {
        var found = new ClusterId(clusterId);
        if (!found.equals(archived.clusterId())) {
            throw ErrorCode.FOREIGN_CLUSTER.error(
                    "cannot archive: the members report cluster ID %s, but the archive belongs to cluster ID %s"
                            .formatted(found, archived.clusterId()),
                    "No changes from these members were archived.",
                    Subcommand.CLUSTER_STATUS.on(repository.cluster()));
        }
    }
}
