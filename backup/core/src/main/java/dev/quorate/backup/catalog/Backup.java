package dev.quorate.backup.catalog;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.certs.VerifyingKey;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// A backup as listed in the catalog.
///
/// @param signatureStatus the signature status of the manifest
/// @param trusted whether the key of its [Catalog] accepts that signature
/// @param verifications the relevant verification records signed by the manifest's key: the newest
///   overall and the newest of each level
/// @param complete whether the data object exists with the signed size, intact or not
/// @param accepted whether the manifest's key has signed a [Suspicion.Acceptance]
public record Backup(
        Manifest manifest,
        SignatureStatus signatureStatus,
        boolean trusted,
        List<VerificationRecord> verifications,
        RetentionHold hold,
        boolean complete,
        boolean accepted) {
    /// The problem reported after a HashKV mismatch, until a later HashKV verification succeeds.
    public static final String HASH_MISMATCH =
            "HashKV did not match the cluster's members; only a successful verification with"
                    + " --level hashkv clears this";

    private static final String UNKNOWN_MISMATCH =
            "an unusable verification record may report a HashKV mismatch; only a successful"
                    + " verification with --level hashkv clears this";

    public Backup {
        verifications =
                verifications.stream()
                        .sorted(Comparator.comparing(VerificationRecord::at))
                        .toList();
    }

    /// Describes a backup without the terms of its hold.
    public Backup(
            Manifest manifest,
            SignatureStatus signatureStatus,
            boolean trusted,
            List<VerificationRecord> verifications,
            boolean held,
            boolean complete,
            boolean accepted) {
        this(
                manifest,
                signatureStatus,
                trusted,
                verifications,
                held ? RetentionHold.UNREAD : RetentionHold.NONE,
                complete,
                accepted);
    }

    /// Describes a backup that this manager has just signed.
    public Backup(
            Manifest manifest,
            VerifyingKey signer,
            Optional<VerificationRecord> lastVerification,
            boolean held) {
        this(
                manifest,
                new SignatureStatus.Signed(signer),
                true,
                lastVerification.stream().toList(),
                held,
                true,
                false);
    }

    /// Returns this backup as if its data object existed.
    public Backup assumingComplete() {
        return new Backup(manifest, signatureStatus, trusted, verifications, hold, true, accepted);
    }

    public Backup with(RetentionHold other) {
        return new Backup(
                manifest, signatureStatus, trusted, verifications, other, complete, accepted);
    }

    /// Returns whether the backup has a hold, which may have expired.
    public boolean held() {
        return hold.effective();
    }

    Backup markedFor(VerifyingKey key) {
        return new Backup(
                manifest,
                signatureStatus,
                signatureStatus.isSignedBy(key),
                verifications,
                hold,
                complete,
                accepted);
    }

    public BackupId id() {
        return manifest.id();
    }

    public LineageId lineage() {
        return manifest.lineage();
    }

    /// Returns the newest verification record.
    public Optional<VerificationRecord> lastVerification() {
        return verifications.isEmpty() ? Optional.empty() : Optional.of(verifications.getLast());
    }

    /// Returns the verification level. Every backup passes `structure` before it is published. A
    /// later verification can raise the level or find corruption, but a less thorough one does not
    /// lower it. A backup whose data is missing is `corrupt`.
    public VerificationLevel level() {
        if (!complete
                || lastVerification()
                        .filter(record -> record.level() == VerificationLevel.CORRUPT)
                        .isPresent()
                || hashMismatch().isPresent()) {
            return VerificationLevel.CORRUPT;
        }
        return verifications.stream()
                .map(VerificationRecord::level)
                .filter(level -> level.atLeast(VerificationLevel.STRUCTURE))
                .max(Comparator.naturalOrder())
                .orElse(VerificationLevel.STRUCTURE);
    }

    /// Returns the member samples that did not match this backup. Only a later successful HashKV
    /// verification clears the mismatch.
    public Optional<VerificationEvidence> hashMismatch() {
        return verifications.stream()
                .filter(record ->
                        reportsMismatch(record) || record.level() == VerificationLevel.HASHKV)
                .reduce((_, later) -> later)
                .filter(this::reportsMismatch)
                .flatMap(VerificationRecord::evidence);
    }

    private boolean reportsMismatch(VerificationRecord record) {
        return record.reportsMismatch() && record.evidence().filter(this::matchedBefore).isEmpty();
    }

    /// Returns whether the HashKV matched at the backup's own revision and differed only later. In
    /// that case the archived changes are wrong, not the snapshot.
    ///
    /// @param hashMismatch the member samples that did not match
    public boolean matchedBefore(VerificationEvidence hashMismatch) {
        return hashMismatch instanceof VerificationEvidence.Sampled later
                && later.revision() > manifest.revision()
                && verifications.stream()
                        .filter(record -> record.level() == VerificationLevel.HASHKV)
                        .flatMap(record -> record.evidence().stream())
                        .anyMatch(sample ->
                                sample instanceof VerificationEvidence.Sampled own
                                        && own.revision() == manifest.revision());
    }

    /// Returns the known problem with this backup, if any.
    public Optional<Problem> problem() {
        return lastVerification().flatMap(VerificationRecord::problem).or(this::mismatchProblem);
    }

    /// Describes the [#hashMismatch].
    public Optional<Problem> mismatchProblem() {
        return hashMismatch()
                .map(samples -> new Problem(samples.known() ? HASH_MISMATCH : UNKNOWN_MISMATCH));
    }

    /// Returns the evidence for the current level. `checksum` and `structure` have none.
    public Optional<VerificationEvidence> evidence() {
        var level = level();
        return verifications.stream()
                .filter(lastVerification -> lastVerification.level() == level)
                .reduce((_, later) -> later)
                .flatMap(VerificationRecord::evidence)
                .filter(VerificationEvidence::known);
    }

    /// Returns when the backup was last verified at the given level or higher.
    ///
    /// @param minimum a level that the backup has reached
    public Instant verifiedAt(VerificationLevel minimum) {
        return verifications.stream()
                .filter(lastVerification -> lastVerification.level().atLeast(minimum))
                .reduce((_, later) -> later)
                .map(VerificationRecord::at)
                .orElse(manifest.verifiedAt());
    }

    /// Returns when the backup was last checked, regardless of the result.
    public Instant checkedAt() {
        return lastVerification().map(VerificationRecord::at).orElse(manifest.verifiedAt());
    }

    /// Returns the manifest's suspicions, except those that an operator has accepted.
    public List<Suspicion> suspicions() {
        return manifest.suspicions().stream()
                .filter(suspicion -> suspicion.disputes() || !accepted)
                .toList();
    }

    public boolean suspect() {
        return !suspicions().isEmpty();
    }

    /// Returns whether the backup is suspect, and an acceptance would end that.
    public boolean awaitsAcceptance() {
        return suspect() && suspicions().stream().noneMatch(Suspicion::disputes);
    }

    /// Returns whether the backup is of a cluster that has lost its history, and no operator has
    /// accepted that.
    public boolean lostHistory() {
        return !accepted && manifest.lostHistory();
    }

    /// Returns the command that accepts the backup, or no step if that would not help.
    public Remedy acceptLoss() {
        return suspect() ? manifest.acceptLoss() : Remedy.NONE;
    }

    /// Returns whether the backup may be the base of a revision or a time that an operator names:
    /// it is verified, not imported, signed by the trusted key, and an operator can accept any
    /// suspicion.
    public boolean canBeBase() {
        return trusted
                && level().verified()
                && suspicions().stream().noneMatch(Suspicion::disputes)
                && !lineage().imported();
    }

    /// Returns whether the backup may be selected automatically: it can be a base, and is not
    /// suspect.
    public boolean selectable() {
        return canBeBase() && !suspect();
    }
}
