package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/// Deletes backups and segments, oldest first, while rechecking that the retained backup that
/// supersedes them still exists. Listings can be stale, and other processes may delete objects too.
public final class BackupDeleter {
    /// Segments are small and numerous, so the retained backup is rechecked only once per this many
    /// deletions.
    private static final int ANCHOR_EVERY = 50;

    private final BackupRepository backups;
    private final VerifyingKey owner;
    private final Map<LineageId, Manifest> anchors;
    private final SnapshotUploader.Gate before;

    /// @param owner the key that signed the backups
    /// @param anchors the verified backup to retain in each lineage
    /// @param before called before each deletion
    public BackupDeleter(
            BackupRepository backups,
            VerifyingKey owner,
            Map<LineageId, Manifest> anchors,
            SnapshotUploader.Gate before) {
        this.backups = backups;
        this.owner = owner;
        this.anchors = Map.copyOf(anchors);
        this.before = before;
    }

    /// @throws OperatorException [Failure#REFUSED] if a backup to retain is missing
    public void requireAnchors() throws IOException {
        for (var anchor : anchors.values()) {
            if (!backups.complete(anchor)) {
                throw gone(anchor, 0);
            }
        }
    }

    /// @return the backups that were deleted
    /// @throws OperatorException [Failure#REFUSED] if the backup to retain is missing
    public List<Manifest> remove(List<Manifest> unnecessary) throws IOException {
        var removed = new ArrayList<Manifest>();
        for (var manifest :
                unnecessary.stream().sorted(Comparator.comparing(Manifest::id)).toList()) {
            var anchor = anchors.get(manifest.lineage());
            if (anchor == null || anchor.equals(manifest)) {
                throw new IllegalArgumentException(
                        "no backup would remain in lineage " + manifest.lineage());
            }
            before.pass();
            if (!backups.complete(anchor)) {
                throw gone(anchor, removed.size());
            }
            if (backups.published(manifest) && !backups.held(manifest, owner)) {
                backups.delete(manifest);
                removed.add(manifest);
            }
        }
        return removed;
    }

    /// Deletes archive segments, oldest first.
    ///
    /// @return the segments that were deleted
    /// @throws OperatorException [Failure#REFUSED] if the backup to retain is missing
    public List<LogCatalog.Entry> remove(ChangeLog log, List<LogCatalog.Entry> unnecessary)
            throws IOException {
        var removed = new ArrayList<LogCatalog.Entry>();
        for (var entry :
                unnecessary.stream()
                        .sorted(Comparator.comparingLong(LogCatalog.Entry::last))
                        .toList()) {
            var anchor = anchors.get(entry.lineage());
            if (anchor == null || anchor.revision() < entry.last()) {
                throw new IllegalArgumentException(
                        "no retained backup supersedes %s".formatted(entry.key()));
            }
            before.pass();
            if (removed.size() % ANCHOR_EVERY == 0 && !backups.complete(anchor)) {
                throw gone(anchor, removed.size());
            }
            if (log.published(entry)) {
                log.delete(entry);
                removed.add(entry);
            }
        }
        return removed;
    }

    private OperatorException gone(Manifest anchor, int removed) {
        return new OperatorException(
                Failure.REFUSED,
                ErrorCode.RETAINED_BACKUP_MISSING,
                "pruning stopped: backup %s should be retained but is missing from the backup store"
                        .formatted(anchor.id()),
                "Pruning stopped after deleting %s.".formatted(Text.count(removed, "older object")),
                "quorate backup list -c %s\nquorate backup now -c %s"
                        .formatted(backups.cluster(), backups.cluster()));
    }
}
