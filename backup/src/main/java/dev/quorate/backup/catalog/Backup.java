package dev.quorate.backup.catalog;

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
/// @param signing the signature status of the manifest
/// @param proofs the relevant verification records signed by the manifest's key: the newest overall
///   and the newest of each level
/// @param held whether a hold exempts the backup from retention
/// @param complete whether the data object exists, intact or not
public record Backup(
        Manifest manifest,
        SignatureStatus signing,
        List<VerificationRecord> proofs,
        boolean held,
        boolean complete) {
    /// The problem reported after a HashKV mismatch, until a later HashKV verification succeeds.
    public static final String CONTRADICTED =
            "HashKV did not match the cluster's members; only a successful verification with"
                    + " --level hashkv clears this";

    public Backup {
        proofs = proofs.stream().sorted(Comparator.comparing(VerificationRecord::at)).toList();
    }

    public Backup(
            Manifest manifest,
            SignatureStatus signing,
            Optional<VerificationRecord> proof,
            boolean held) {
        this(manifest, signing, proof.stream().toList(), held, true);
    }

    /// Returns this backup as if its data object existed.
    public Backup promised() {
        return new Backup(manifest, signing, proofs, held, true);
    }

    public BackupId id() {
        return manifest.id();
    }

    public LineageId lineage() {
        return manifest.lineage();
    }

    /// Returns the newest verification record.
    public Optional<VerificationRecord> proof() {
        return proofs.isEmpty() ? Optional.empty() : Optional.of(proofs.getLast());
    }

    /// Returns the verification level. Every backup passes `structure` before it is published. A
    /// later verification can raise the level or find corruption, but a less thorough one does not
    /// lower it. A backup whose data is missing is `corrupt`.
    public VerificationLevel level() {
        if (!complete
                || proof().filter(look -> look.level() == VerificationLevel.DAMAGED).isPresent()
                || contradiction().isPresent()) {
            return VerificationLevel.DAMAGED;
        }
        return proofs.stream()
                .map(VerificationRecord::level)
                .filter(level -> level.atLeast(VerificationLevel.STRUCTURE))
                .max(Comparator.naturalOrder())
                .orElse(VerificationLevel.STRUCTURE);
    }

    /// Returns the member samples that did not match this backup. Only a later successful HashKV
    /// verification clears the mismatch.
    public Optional<VerificationEvidence> contradiction() {
        return proofs.stream()
                .filter(look -> contradictedBy(look) || look.level() == VerificationLevel.HASHKV)
                .reduce((_, later) -> later)
                .filter(this::contradictedBy)
                .flatMap(VerificationRecord::evidence);
    }

    private boolean contradictedBy(VerificationRecord look) {
        return look.contradicts() && look.evidence().filter(this::trueBefore).isEmpty();
    }

    /// Returns whether the HashKV matched at the backup's own revision and differed only later. In
    /// that case the archived changes are wrong, not the snapshot.
    ///
    /// @param contradiction the member samples that did not match
    public boolean trueBefore(VerificationEvidence contradiction) {
        return contradiction instanceof VerificationEvidence.Sampled later
                && later.revision() > manifest.revision()
                && proofs.stream()
                        .filter(look -> look.level() == VerificationLevel.HASHKV)
                        .flatMap(look -> look.evidence().stream())
                        .anyMatch(said ->
                                said instanceof VerificationEvidence.Sampled own
                                        && own.revision() == manifest.revision());
    }

    /// Returns the known problem with this backup, if any.
    public Optional<String> problem() {
        return proof().flatMap(VerificationRecord::problem)
                .or(() -> contradiction().map(_ -> CONTRADICTED));
    }

    /// Returns the evidence for the current level. `checksum` and `structure` have none.
    public Optional<VerificationEvidence> evidence() {
        var level = level();
        return proofs.stream()
                .filter(proof -> proof.level() == level)
                .reduce((_, later) -> later)
                .flatMap(VerificationRecord::evidence);
    }

    /// Returns when the backup was last verified at the given level or higher.
    ///
    /// @param proven a level that the backup has reached
    public Instant provenAt(VerificationLevel proven) {
        return proofs.stream()
                .filter(proof -> proof.level().atLeast(proven))
                .reduce((_, later) -> later)
                .map(VerificationRecord::at)
                .orElse(manifest.verifiedAt());
    }

    /// Returns when the backup was last checked, regardless of the result.
    public Instant lookedAt() {
        return proof().map(VerificationRecord::at).orElse(manifest.verifiedAt());
    }

    /// Returns whether the backup may be selected automatically: it is verified, not suspect, and
    /// signed by the trusted key.
    public boolean choosable(VerifyingKey trusted) {
        return signing.by(trusted) && level().verified() && !manifest.suspect();
    }
}
