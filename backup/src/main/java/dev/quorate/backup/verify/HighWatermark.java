package dev.quorate.backup.verify;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;

import java.util.Optional;

/// How far a manager knows that the store had come. What is signed cannot be changed, but it can be
/// taken away: a store that was set back to an earlier day is in itself as it should be.
///
/// @param backup the newest that this manager took
/// @param archived how far its archive had come
/// @param elsewhere how far it had come in the store used before, while this one got nothing yet:
///   it may be a copy that is not complete
public record HighWatermark(
        Optional<BackupId> backup, Optional<Archived> archived, Optional<Elsewhere> elsewhere) {
    public static final HighWatermark NONE = new HighWatermark(Optional.empty(), Optional.empty());

    /// That of a store that was always the only one.
    public HighWatermark(Optional<BackupId> backup, Optional<Archived> archived) {
        this(backup, archived, Optional.empty());
    }

    /// @param revision the last one that the store has given back
    public record Archived(LineageId lineage, long revision) {}

    /// @param store which one, in words
    public record Elsewhere(String store, Archived archived) {}
}
