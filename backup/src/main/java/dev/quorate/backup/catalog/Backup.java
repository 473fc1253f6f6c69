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

/// One backup of the catalogue.
///
/// @param signing by whom its manifest is signed
/// @param proofs looks at it by the one who signed it: the newest, the last that found damage, and
///   those that proved most
/// @param held whether it must be kept whatever the rules of retention say
/// @param complete whether its data is in the store, whatever that is worth
public record Backup(
        Manifest manifest,
        SignatureStatus signing,
        List<VerificationRecord> proofs,
        boolean held,
        boolean complete) {
    /// What a look says that was not close enough to take it back.
    public static final String CONTRADICTED =
            "members of the cluster had other data; only a look at --level true can find otherwise";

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

    /// The same as its manifest promises it.
    public Backup promised() {
        return new Backup(manifest, signing, proofs, held, true);
    }

    public BackupId id() {
        return manifest.id();
    }

    public LineageId lineage() {
        return manifest.lineage();
    }

    /// The newest look.
    public Optional<VerificationRecord> proof() {
        return proofs.isEmpty() ? Optional.empty() : Optional.of(proofs.getLast());
    }

    /// What is proven of it. No backup is published before it is sound. A later look at the same
    /// bytes proves more of them, or finds them damaged; it takes nothing back when it looks less
    /// closely. Nothing proves a backup whose data is gone.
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

    /// What members of the living cluster said that had other data. Only a later look that holds it
    /// against what members said, and finds the same, takes that back.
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

    /// Whether members had the same at the revision of the backup itself, and other data only after
    /// it: then the changes behind it are wrong, and not the backup.
    ///
    /// @param contradiction what members said that had other data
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

    /// What is known against it; empty when nothing is.
    public Optional<String> problem() {
        return proof().flatMap(VerificationRecord::problem)
                .or(() -> contradiction().map(_ -> CONTRADICTED));
    }

    /// On what its level rests; empty for `stored` and `sound`.
    public Optional<VerificationEvidence> evidence() {
        var level = level();
        return proofs.stream()
                .filter(proof -> proof.level() == level)
                .reduce((_, later) -> later)
                .flatMap(VerificationRecord::evidence);
    }

    /// When it was last proven to a level, or beyond it. A later look that proved less is none.
    ///
    /// @param proven a level that it has
    public Instant provenAt(VerificationLevel proven) {
        return proofs.stream()
                .filter(proof -> proof.level().atLeast(proven))
                .reduce((_, later) -> later)
                .map(VerificationRecord::at)
                .orElse(manifest.verifiedAt());
    }

    /// When it was looked at last, whatever that proved.
    public Instant lookedAt() {
        return proof().map(VerificationRecord::at).orElse(manifest.verifiedAt());
    }

    /// Whether it can be chosen without asking anybody: verified, above suspicion, and signed by
    /// the holder of the key.
    public boolean choosable(VerifyingKey trusted) {
        return signing.by(trusted) && level().verified() && !manifest.suspect();
    }
}
