package dev.quorate.backup.retention;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;

import java.time.Instant;
import java.util.Optional;

/// A backup as input to the retention policy. Backups from other signers are never candidates.
///
/// @param held true if the backup has a hold
/// @param heldUntil the end of that hold, if it has one
public record RetentionCandidate(
        BackupId id,
        LineageId lineage,
        VerificationState state,
        boolean held,
        Optional<Instant> heldUntil) {
    public RetentionCandidate(
            BackupId id, LineageId lineage, VerificationState state, boolean held) {
        this(id, lineage, state, held, Optional.empty());
    }

    /// The verification state of a backup.
    public enum VerificationState {
        VERIFIED,
        /// Possibly taken from a cluster that had lost its data. It never supersedes another
        /// backup.
        SUSPECT,
        /// Suspect until an operator accepts it. It supersedes no backup either, but the archived
        /// changes after it may have no other base.
        UNACCEPTED,
        /// Corrupt, or unreadable during its last verification.
        UNVERIFIED,
        /// Imported from a file. It never supersedes another backup.
        IMPORTED
    }

    boolean isHeldAt(Instant time) {
        return held && heldUntil.map(time::isBefore).orElse(true);
    }

    boolean verified() {
        return state == VerificationState.VERIFIED;
    }

    boolean suspect() {
        return state == VerificationState.SUSPECT || state == VerificationState.UNACCEPTED;
    }

    /// Returns this candidate as if it had passed verification.
    RetentionCandidate asIfVerified() {
        return state == VerificationState.UNVERIFIED
                ? new RetentionCandidate(id, lineage, VerificationState.VERIFIED, held, heldUntil)
                : this;
    }
}
