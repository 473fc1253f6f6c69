package dev.quorate.backup.archiver;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotUploader.Gate;
import dev.quorate.backup.status.ChainKeys;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.WatchClient;

import java.nio.file.Path;
import java.time.InstantSource;

/// What an archiver works with. All of it stays the caller's to close.
///
/// @param uid of the cluster that must own the folder in the store
/// @param lineage that of the cluster's create or restore
/// @param storeIdentity of the store that `backups` and `log` lie in
/// @param chains how the log is encrypted
/// @param spool a directory of this manager's own, on a disk that survives a restart; for one
///   archiver at a time
/// @param gate is passed before each object that is put into the store, and may throw
public record ArchiverSetup(
        String uid,
        LineageId lineage,
        WatchClient changes,
        Etcd etcd,
        WatchSources sources,
        BaseSnapshots bases,
        BackupRepository backups,
        ChangeLog log,
        String storeIdentity,
        SigningKey key,
        ChainKeys chains,
        Path spool,
        Gate gate,
        ArchiveSettings settings,
        InstantSource clock) {

    /// @throws OperatorException when the members are not those of the archive
    void requireSameCluster(long clusterId, LineageId archived) {
        var found = "%016x".formatted(clusterId);
        if (!found.equals(archived.clusterId())) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.FOREIGN_CLUSTER,
                    "the members are of cluster %s, and the archive is of %s"
                            .formatted(found, archived.clusterId()),
                    "Nothing of them was archived.",
                    "quorate cluster status " + backups.cluster());
        }
    }
}
