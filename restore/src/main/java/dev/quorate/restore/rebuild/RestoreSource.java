package dev.quorate.restore.rebuild;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Unusable;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestoreChain;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// The repository and archive from which a restore fetches its inputs.
///
/// @param catalogue the archive catalog from which the chain was selected
/// @param others the catalog to search for another chain if an object is corrupt; empty to allow no
///   fallback
/// @param damaged the segments found to be corrupt
/// @param leases the leases that an interrupted restore used, because segments merged since then
///   also contain later ones; empty to read them from the segments
public record RestoreSource(
        BackupRepository backups,
        ChangeLog log,
        LogCatalog catalogue,
        Optional<RestorableCatalog> others,
        Set<ObjectKey> damaged,
        Optional<ArchivedLeases> leases) {
    public RestoreSource(
            BackupRepository backups,
            ChangeLog log,
            LogCatalog catalogue,
            Optional<RestorableCatalog> others) {
        this(backups, log, catalogue, others, Set.of(), Optional.empty());
    }

    public RestoreSource(BackupRepository backups, ChangeLog log, LogCatalog catalogue) {
        this(backups, log, catalogue, Optional.empty());
    }

    /// Returns a copy that allows no fallback to another chain.
    public RestoreSource withoutOthers() {
        return new RestoreSource(backups, log, catalogue, Optional.empty(), damaged, leases);
    }

    /// Returns a copy for resuming after a member already has its data.
    ///
    /// @param found the leases in that data
    public RestoreSource goneOnWith(Optional<ArchivedLeases> found) {
        return new RestoreSource(backups, log, catalogue, Optional.empty(), damaged, found);
    }

    /// Returns a copy without the given segments. Lists the archive again, because missing segments
    /// may have been merged.
    RestoreSource without(List<Unusable> more) throws IOException {
        var now = log.catalogue();
        var keys = new HashSet<>(damaged);
        more.forEach(unusable -> keys.add(unusable.key()));
        return new RestoreSource(
                backups,
                log,
                now.without(
                        now.segments().stream()
                                .filter(entry -> keys.contains(entry.key()))
                                .toList()),
                others,
                Set.copyOf(keys),
                leases);
    }

    /// Returns a copy without the given backup.
    RestoreSource without(Backup base) {
        return new RestoreSource(
                backups, log, catalogue, others.map(all -> all.without(base)), damaged, leases);
    }

    /// Returns the best remaining chain to the same revision.
    Optional<RestoreChain> insteadOf(RestoreChain route) {
        return others.flatMap(all -> all.over(catalogue).route(route.lineage(), route.revision()));
    }
}
