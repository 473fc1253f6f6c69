package dev.quorate.backup.catalog;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.Versioned;
import dev.quorate.io.ContentDigest;

import java.time.Instant;
import java.util.Optional;

/// A sign that a snapshot comes from a cluster that has lost data. It is part of the [Manifest].
///
/// @param message the finding for the operator; no behavior depends on its wording
/// @param undecided true for a lost history that may have been replaced on purpose, so that
///   `--latest` refuses. It is no cause of its own, because 0.1.0 could not read the manifest then.
public record Suspicion(Cause cause, String message, Optional<Boolean> undecided) {
    public Suspicion(Cause cause, String message) {
        this(cause, message, Optional.empty());
    }

    public static Suspicion ofUndecidedLoss(String message) {
        return new Suspicion(Cause.HISTORY_LOST, message, Optional.of(true));
    }

    /// The sign of data loss that makes a snapshot suspect. The names are part of the repository
    /// format.
    public enum Cause {
        /// More than half of the keys without a lease are gone. The snapshot may still continue the
        /// history.
        KEY_COUNT,
        /// Other data has taken the place of the cluster's, as after a new installation or a
        /// rollback. Unlike a lower key count, this never becomes normal with time.
        HISTORY_LOST,
        /// The snapshot ends before the backups of its lineage, or differs from them.
        ROLLBACK,
        /// etcd has raised a CORRUPT alarm.
        CORRUPT_ALARM,
        /// A member's HashKV does not match the snapshot.
        MEMBER_MISMATCH
    }

    /// Records that an operator has accepted the key count or the lost history of one backup. It is
    /// stored as `acceptance.json` with the backup's verification records.
    ///
    /// @param stored the digest that ties this record to one data object
    @Versioned(format = 1)
    public record Acceptance(
            BackupId id,
            LineageId lineage,
            ContentDigest stored,
            long keys,
            String user,
            Instant at) {
        public static Acceptance of(Manifest backup, String user, Instant at) {
            return new Acceptance(
                    backup.id(), backup.lineage(), backup.stored(), backup.keys(), user, at);
        }
    }

    /// Returns whether the snapshot neither confirms nor refutes the other backups. An operator can
    /// accept any other suspicion.
    public boolean disputes() {
        return cause != Cause.KEY_COUNT && cause != Cause.HISTORY_LOST;
    }

    @Override
    public String toString() {
        return message;
    }
}
