package dev.quorate.backup.retention;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;

/// A backup as input to the retention policy. Backups from other signers are never candidates.
///
/// @param held true if a hold exempts the backup from retention
public record RetentionCandidate(BackupId id, LineageId lineage, Standing standing, boolean held) {
    /// The verification state of a backup.
    public enum Standing {
        VERIFIED,
        /// Possibly taken from a cluster that had lost its data. It never supersedes another
        /// backup.
        SUSPECT,
        /// Corrupt, or unreadable during its last verification.
        UNVERIFIED
    }

    boolean verified() {
        return standing == Standing.VERIFIED;
    }

    /// Returns this candidate as if it had passed verification.
    RetentionCandidate ifWhole() {
        return standing == Standing.UNVERIFIED
                ? new RetentionCandidate(id, lineage, Standing.VERIFIED, held)
                : this;
    }
}
