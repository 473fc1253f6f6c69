package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.SignatureStatus;

import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/// Which backups may be taken at all, and why others may not.
record BackupFilter(RestorableCatalog holdings) {
    /// @throws OperatorException when no backup can be used
    void requireAny() {
        if (holdings.backups().backups().isEmpty()) {
            throw new OperatorException(
                    Failure.TARGET_UNREACHABLE,
                    ErrorCode.NO_BACKUP,
                    "the store holds no backup of cluster %s"
                            .formatted(holdings.backups().cluster()),
                    "Nothing was changed.",
                    "look at another place: --store file:///DIR or s3://BUCKET/PREFIX");
        }
        if (newest(holdings::usable).isEmpty()) {
            throw newest(backup -> backup.level().verified() && !holdings.signedByTrusted(backup))
                    .map(this::untrusted)
                    .orElseGet(this::allDamaged);
        }
    }

    Backup named(String id) {
        var backup = holdings.backups().find(id, holdings.trusted());
        if (!backup.level().verified()) {
            throw new OperatorException(
                    Failure.MISMATCH,
                    ErrorCode.BACKUP_DAMAGED,
                    "backup %s is damaged: %s"
                            .formatted(
                                    backup.id(),
                                    backup.problem()
                                            .orElse(
                                                    "what the store gives back is not what was"
                                                            + " stored")),
                    "Nothing was changed.",
                    another());
        }
        if (!holdings.signedByTrusted(backup)) {
            throw untrusted(backup);
        }
        return backup;
    }

    private Optional<Backup> newest(Predicate<Backup> fits) {
        return holdings.backups().backups().stream()
                .filter(fits)
                .max(Comparator.comparing(Backup::id));
    }

    private String another() {
        return newest(holdings::usable)
                .map(good -> "take the newest good one: --to-snapshot " + good.id())
                .orElse("quorate backup list -c " + holdings.backups().cluster());
    }

    private OperatorException untrusted(Backup backup) {
        return switch (backup.signing()) {
            case SignatureStatus.Signed(var signer) ->
                    new OperatorException(
                            Failure.WRONG_KEY,
                            ErrorCode.SIGNER_NOT_KNOWN,
                            "backup %s is signed with the key %s, which this manager does not know"
                                    .formatted(backup.id(), signer.fingerprint()),
                            "Nothing was changed.",
                            // Where somebody's key is trusted, this is the key of a stranger.
                            holdings.trusted().isPresent()
                                    ? another()
                                    : "compare it with the fingerprint that the cluster's owner"
                                            + " has, then add --trust "
                                            + signer.fingerprint());
            case SignatureStatus.Unsigned _ ->
                    new OperatorException(
                            Failure.MISMATCH,
                            ErrorCode.NOT_SIGNED,
                            "backup %s is not signed: anybody could have put it there"
                                    .formatted(backup.id()),
                            "Nothing was changed.",
                            another());
            case SignatureStatus.Forged(var reason) ->
                    new OperatorException(
                            Failure.MISMATCH,
                            ErrorCode.SIGNATURE_WRONG,
                            "backup %s has a wrong signature: %s".formatted(backup.id(), reason),
                            "Nothing was changed.",
                            another());
        };
    }

    private OperatorException allDamaged() {
        return new OperatorException(
                Failure.TARGET_UNREACHABLE,
                ErrorCode.NO_USABLE_BACKUP,
                "none of the %d backups of cluster %s can be restored unasked: they are damaged or suspect"
                        .formatted(
                                holdings.backups().backups().size(), holdings.backups().cluster()),
                "Nothing was changed.",
                "see what is wrong with each: quorate backup verify --all -c %s; one that is only suspect can be taken by its id: --to-snapshot ID"
                        .formatted(holdings.backups().cluster()));
    }
}
