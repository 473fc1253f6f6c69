package dev.quorate.backup.verify;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.StoredHistory;

import java.util.Optional;

/// The newest backup and archived revision that this manager knows it stored. Signatures detect
/// modification but not deletion: a store that was rolled back still looks consistent.
///
/// @param backup the newest backup that this manager took
/// @param archived the last revision that this manager archived
/// @param elsewhere the last revision archived to the previous store, while this one has received
///   nothing; this store may be an incomplete copy
public record HighWatermark(
        Optional<BackupId> backup, Optional<Archived> archived, Optional<Elsewhere> elsewhere) {
    public static final HighWatermark NONE = new HighWatermark(Optional.empty(), Optional.empty());

    /// Creates a watermark without a previous store.
    public HighWatermark(Optional<BackupId> backup, Optional<Archived> archived) {
        this(backup, archived, Optional.empty());
    }

    /// Drops the marks that the store has in another branch, because those are not missing.
    public HighWatermark within(StoredHistory branch, StoredHistory all) {
        return new HighWatermark(
                backup.filter(id -> has(branch, id) || !has(all, id)),
                archived.filter(mark -> has(branch, mark) || !has(all, mark)),
                elsewhere);
    }

    private static boolean has(StoredHistory history, BackupId id) {
        return history.backups().backups().stream().anyMatch(stored -> stored.id().equals(id));
    }

    private static boolean has(StoredHistory history, Archived mark) {
        return history.log().lastRevision(mark.lineage()) >= mark.revision();
    }

    /// @param revision the last revision that passed the read-back check
    public record Archived(LineageId lineage, long revision) {}

    /// @param store a description of the previous store
    public record Elsewhere(String store, Archived archived) {}
}
