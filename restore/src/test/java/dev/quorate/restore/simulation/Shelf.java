package dev.quorate.restore.simulation;

import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.restore.plan.LogSearch;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.rebuild.RestoreSource;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The inputs of a restore: a cluster's backups and archive, with their catalogs read once.
record Shelf(
        BackupRepository backups,
        ChangeLog log,
        RestorableCatalog holdings,
        ScratchDirectory scratch) {
    static Shelf of(BackupStore store, Site site) throws IOException {
        var backups = BackupRepository.open(store, site.name());
        var log = ChangeLog.open(store, site.name(), site.key().verifyingKey());
        return new Shelf(
                backups,
                log,
                new RestorableCatalog(
                        backups.catalogue(),
                        log.catalogue(),
                        Optional.of(site.key().verifyingKey())),
                ScratchDirectory.at(site.cluster().state().scratch()));
    }

    /// Returns a resolver that does not support searching for deleted keys.
    RestorePointResolver chooser() {
        return new RestorePointResolver(
                holdings,
                new LogSearch(
                        (lineage, after) -> log.read(holdings.log(), lineage, after, scratch)),
                (_, _) -> List.of(),
                Optional.empty());
    }

    RestoreSource archive() {
        return new RestoreSource(backups, log, holdings.log(), Optional.of(holdings));
    }
}
