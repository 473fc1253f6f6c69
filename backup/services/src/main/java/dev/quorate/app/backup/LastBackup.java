package dev.quorate.app.backup;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.backup.verify.HighWatermark.Archived;
import dev.quorate.backup.verify.HighWatermark.Elsewhere;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.util.Optional;

/// Reads from local state what was last written to a backup store.
public final class LastBackup {
    private LastBackup() {}

    /// Returns the newest backup and archived revision in this store, and the archive position in
    /// the previous store.
    public static HighWatermark highWatermark(Cluster cluster, StoreAddress address)
            throws IOException {
        var mark = ArchiveWatermark.read(cluster.state());
        var here = mark.filter(at -> at.isOf(address.id()));
        var elsewhere = mark.filter(at -> !at.isOf(address.id()));
        return new HighWatermark(
                id(cluster, address),
                here.map(LastBackup::archived),
                elsewhere.map(at -> new Elsewhere(at.store(), archived(at))));
    }

    private static Archived archived(ArchiveWatermark mark) {
        return new Archived(mark.lineage(), mark.revision());
    }

    private static Optional<BackupId> id(Cluster cluster, StoreAddress address) throws IOException {
        return LatestBackup.in(cluster.state(), address)
                .flatMap(latest -> BackupId.parse(latest.id()));
    }
}
