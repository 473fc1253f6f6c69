package dev.quorate.app.backup;

import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A cluster that has a repository in a backup store.
///
/// @param newest when its newest backup was taken
public record StoredCluster(String name, int backups, Optional<Instant> newest) {
    /// Lists the clusters in a store. Folders of other programs are skipped.
    public static List<StoredCluster> in(StoreOpener stores, StoreAddress address)
            throws IOException {
        var clusters = new ArrayList<StoredCluster>();
        try (var store = stores.open(address)) {
            for (var name : store.folders().stream().filter(DnsLabel::isValid).sorted().toList()) {
                var backups = BackupRepository.open(store, name).catalog().backups();
                if (!backups.isEmpty()
                        || store.find(new RepositoryLayout(name).clusterManifest()).isPresent()) {
                    clusters.add(
                            new StoredCluster(
                                    name,
                                    backups.size(),
                                    backups.stream()
                                            .map(backup -> backup.manifest().takenAt())
                                            .max(Instant::compareTo)));
                }
            }
        }
        return clusters;
    }
}
