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

/// The newest backup of a cluster, as far as it is known without asking a store.
public final class LastBackup {
    private LastBackup() {}

    /// How far the store of a cluster had come, or the one before it.
    public static HighWatermark highest(Cluster cluster, StoreAddress address) throws IOException {
        var mark = ArchiveWatermark.read(cluster.state());
        var here = mark.filter(at -> at.isOf(address.identity()));
        var elsewhere = mark.filter(at -> !at.isOf(address.identity()));
        return new HighWatermark(
                id(cluster, address),
                here.map(LastBackup::archived),
                elsewhere.map(at -> new Elsewhere(at.store().orElseThrow(), archived(at))));
    }

    private static Archived archived(ArchiveWatermark mark) {
        return new Archived(mark.lineageId(), mark.revision());
    }

    /// Its id; empty when this manager took none, or took it into another store.
    static Optional<BackupId> id(Cluster cluster, StoreAddress address) throws IOException {
        return LatestBackup.in(cluster.state(), address)
                .flatMap(latest -> BackupId.parse(latest.id()));
    }
}
