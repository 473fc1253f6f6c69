package dev.quorate.backup.catalog;

import dev.quorate.Problem;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.format.Versioned;
import dev.quorate.io.ContentDigest;

import java.time.Instant;
import java.util.Optional;

/// The result of one verification of a backup. It is stored separately, because backups are
/// immutable.
///
/// @param stored the digest that ties this record to one data object
/// @param level the level reached
/// @param problem the problem found, if any
/// @param evidence empty for `checksum` and `structure`, and if the object itself is corrupt
@Versioned(format = 1, positive = "evidence.revision")
public record VerificationRecord(
        BackupId id,
        LineageId lineage,
        ContentDigest stored,
        VerificationLevel level,
        Optional<Problem> problem,
        Optional<VerificationEvidence> evidence,
        String toolVersion,
        Instant at) {

    public VerificationRecord {
        if (evidence.isPresent()
                && (evidence.get() instanceof VerificationEvidence.Restored)
                        != (level == VerificationLevel.RESTORED)) {
            throw new IllegalArgumentException("the evidence does not fit level " + level.text());
        }
    }

    /// Creates a record without evidence.
    public VerificationRecord(
            BackupId id,
            LineageId lineage,
            ContentDigest stored,
            VerificationLevel level,
            Optional<Problem> problem,
            String toolVersion,
            Instant at) {
        this(id, lineage, stored, level, problem, Optional.empty(), toolVersion, at);
    }

    /// Returns whether this record reports a HashKV mismatch with cluster members.
    public boolean reportsMismatch() {
        return level == VerificationLevel.CORRUPT && evidence.isPresent();
    }
}
