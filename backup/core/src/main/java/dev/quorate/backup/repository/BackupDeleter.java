package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Deletes backups and segments, oldest first, while rechecking that the retained backup that
/// supersedes them still exists. Listings can be stale, and other processes may delete objects too.
public final class BackupDeleter {
    /// Segments are small and numerous, so the retained backup is rechecked only once per this many
    /// deletions.
    private static final int RECHECK_INTERVAL = 50;

    private final BackupRepository repository;
    private final VerifyingKey owner;
    private final Map<LineageId, Manifest> retained;
    private final SnapshotUploader.Gate before;

    /// @param owner the key that signed the backups
    /// @param retained the verified backup to retain in each lineage
    /// @param before called before each deletion
    public BackupDeleter(
            BackupRepository repository,
            VerifyingKey owner,
            Map<LineageId, Manifest> retained,
            SnapshotUploader.Gate before) {
        this.repository = repository;
        this.owner = owner;
        this.retained = Map.copyOf(retained);
        this.before = before;
    }

    /// @throws OperatorException [Failure#REFUSED] if a backup to retain is missing
    public void requireRetained() throws IOException {
        for (var retainedBackup : retained.values()) {
            if (!repository.complete(retainedBackup)) {
                throw retainedMissing(retainedBackup, 0);
            }
        }
    }

    /// Deletes backups that have no hold.
    public List<Manifest> remove(List<Manifest> expired) throws IOException {
        return remove(expired, Set.of());
    }

    /// @param expiredHolds the backups whose hold has expired according to the plan
    /// @return the backups that were deleted
    /// @throws OperatorException [Failure#REFUSED] if the backup to retain is missing
    public List<Manifest> remove(List<Manifest> expired, Set<Manifest> expiredHolds)
            throws IOException {
        var removed = new ArrayList<Manifest>();
        for (var manifest : expired.stream().sorted(Comparator.comparing(Manifest::id)).toList()) {
            // An imported backup is alone in its lineage, so any backup of the cluster must remain
            // instead.
            var retainedBackup =
                    manifest.lineage().imported()
                            ? retained.values().stream().findAny().orElse(null)
                            : retained.get(manifest.lineage());
            if (retainedBackup == null || retainedBackup.equals(manifest)) {
                throw new IllegalArgumentException(
                        "no backup would remain in lineage " + manifest.lineage());
            }
            before.pass();
            if (!repository.complete(retainedBackup)) {
                throw retainedMissing(retainedBackup, removed.size());
            }
            if (repository.published(manifest)
                    && deleteUnlessHeld(manifest, expiredHolds.contains(manifest))) {
                removed.add(manifest);
            }
        }
        return removed;
    }

    /// Reads the hold again, because an operator may have placed or renewed it since the plan.
    private boolean deleteUnlessHeld(Manifest manifest, boolean holdExpired) throws IOException {
        RetentionHold hold = repository.holds().read(manifest, owner);
        if (hold.permanent() || (hold.effective() && !holdExpired)) {
            return false;
        }
        repository.delete(manifest);
        if (hold.effective()) {
            repository.holds().removeIfBackupIsGone(manifest);
        }
        return true;
    }

    /// Deletes archive segments, oldest first.
    ///
    /// @return the segments that were deleted
    /// @throws OperatorException [Failure#REFUSED] if the backup to retain is missing
    public List<LogCatalog.Entry> remove(ChangeLog log, List<LogCatalog.Entry> expired)
            throws IOException {
        var removed = new ArrayList<LogCatalog.Entry>();
        for (var entry :
                expired.stream()
                        .sorted(Comparator.comparingLong(LogCatalog.Entry::last))
                        .toList()) {
            var retainedBackup = retained.get(entry.lineage());
            if (retainedBackup == null || retainedBackup.revision() < entry.last()) {
                throw new IllegalArgumentException(
                        "no retained backup supersedes %s".formatted(entry.key()));
            }
            before.pass();
            if (removed.size() % RECHECK_INTERVAL == 0 && !repository.complete(retainedBackup)) {
                throw retainedMissing(retainedBackup, removed.size());
            }
            if (log.published(entry)) {
                log.delete(entry);
                removed.add(entry);
            }
        }
        return removed;
    }

    private OperatorException retainedMissing(Manifest retainedBackup, int removed) {
        return ErrorCode.UNSAFE.error(
                "pruning stopped: backup %s should be retained but is missing from the backup store"
                        .formatted(retainedBackup.id()),
                "Pruning stopped after deleting %s.".formatted(Text.count(removed, "older object")),
                Subcommand.BACKUP_LIST
                        .on(repository.cluster())
                        .then(Subcommand.BACKUP_NOW.on(repository.cluster())));
    }
}
