package dev.quorate.restore.simulation;

import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.rebuild.RestoreRepository;

import java.io.IOException;
import java.time.InstantSource;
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
                        new StoredHistory(
                                backups.catalog().markedFor(site.key().verifyingKey()),
                                log.catalog(),
                                Lineages.NONE)),
                ScratchDirectory.at(site.cluster().state().scratch()));
    }

    RestorePointResolver resolver() {
        return new RestorePointResolver(
                catalog,
                archive().logSearch(() -> scratch),
                archive().snapshotSearch(() -> scratch),
                archive().digestSearch(() -> scratch),
                Optional.empty(),
                InstantSource.system());
    }

    RestoreRepository archive() {
        return new RestoreRepository(backups, log, catalog.log(), Optional.of(catalog));
    }
}
