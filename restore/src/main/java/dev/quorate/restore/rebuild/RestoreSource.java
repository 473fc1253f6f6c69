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

/// Where the parts of a restore come from.
///
/// @param catalogue of the log, as it was when the way was chosen
/// @param others among which another way is looked for when parts of that one prove damaged; empty
///   where no other will do
/// @param damaged segments that are used no more
/// @param leases as an interrupted restore found them: segments that were merged since tell of
///   later ones, too; empty where the segments are to be asked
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

    /// The same for one who goes the chosen way or none.
    public RestoreSource withoutOthers() {
        return new RestoreSource(backups, log, catalogue, Optional.empty(), damaged, leases);
    }

    /// The same for one who goes on where a member has its data already.
    ///
    /// @param found when that was made; empty where an older program did
    public RestoreSource goneOnWith(Optional<ArchivedLeases> found) {
        return new RestoreSource(backups, log, catalogue, Optional.empty(), damaged, found);
    }

    /// What is left of it, listed anew: segments that are gone may have been merged.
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

    /// What is left of it without a snapshot.
    RestoreSource without(Backup base) {
        return new RestoreSource(
                backups, log, catalogue, others.map(all -> all.without(base)), damaged, leases);
    }

    /// The best way, over what is left, to where another leads.
    Optional<RestoreChain> insteadOf(RestoreChain route) {
        return others.flatMap(all -> all.over(catalogue).route(route.lineage(), route.revision()));
    }
}
