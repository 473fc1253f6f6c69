package dev.quorate.restore.simulation;

import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.LogSearch;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.rebuild.RestoreRepository;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// The inputs of a restore: a cluster's backups and archive, with their catalogs read once.
record RestoreInputs(
        BackupRepository backups,
        ChangeLog log,
        RestorableCatalog catalog,
        ScratchDirectory scratch) {
    static RestoreInputs of(BackupStore store, SourceCluster site) throws IOException {
        var backups = BackupRepository.open(store, site.name());
        var log = ChangeLog.open(store, site.name(), site.key().verifyingKey());
        return new RestoreInputs(
                backups,
                log,
                new RestorableCatalog(
                        backups.catalog().markedFor(site.key().verifyingKey()), log.catalog()),
                ScratchDirectory.at(site.cluster().state().scratch()));
    }

    /// Returns a resolver that does not support searching for deleted keys.
    RestorePointResolver resolver() {
        return new RestorePointResolver(
                catalog,
                new LogSearch((lineage, after) -> log.read(catalog.log(), lineage, after, scratch)),
                (_, _) -> List.of(),
                Optional.empty());
    }

    RestoreRepository archive() {
        return new RestoreRepository(backups, log, catalog.log(), Optional.of(catalog));
    }
}
