package dev.quorate.backup.retention;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;

/// A backup as retention sees it. Those of other signers are none: they are never touched.
///
/// @param held whether it is kept whatever the rules say
public record RetentionCandidate(BackupId id, LineageId lineage, Standing standing, boolean held) {
    /// What a backup counts for.
    public enum Standing {
        VERIFIED,
        /// Perhaps of a cluster that had lost its data: it displaces no other.
        SUSPECT,
        /// Damaged, or it could not be read when it was looked at.
        UNVERIFIED
    }

    boolean verified() {
        return standing == Standing.VERIFIED;
    }

    /// What it would be if nothing were wrong with its bytes.
    RetentionCandidate ifWhole() {
        return standing == Standing.UNVERIFIED
                ? new RetentionCandidate(id, lineage, Standing.VERIFIED, held)
                : this;
    }
}
