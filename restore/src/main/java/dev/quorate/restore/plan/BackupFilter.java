package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.SignatureStatus;

import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/// Rejects backups that must not be restored, with an error that says why.
record BackupFilter(RestorableCatalog holdings) {
    /// @throws OperatorException if no backup is usable
    void requireAny() {
        if (holdings.backups().backups().isEmpty()) {
            throw new OperatorException(
                    Failure.TARGET_UNREACHABLE,
                    ErrorCode.NO_BACKUP,
                    "no backups of cluster %s found in the backup store"
                            .formatted(holdings.backups().cluster()),
                    "Nothing was changed.",
                    "specify another backup store with --store file:///DIR or --store"
                            + " s3://BUCKET/PREFIX");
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
                    "backup %s is corrupt: %s"
                            .formatted(backup.id(), backup.problem().orElse("checksum mismatch")),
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
                .map(good -> "restore the newest usable backup with --to-snapshot " + good.id())
                .orElse("quorate backup list -c " + holdings.backups().cluster());
    }

    private OperatorException untrusted(Backup backup) {
        return switch (backup.signing()) {
            case SignatureStatus.Signed(var signer) ->
                    new OperatorException(
                            Failure.WRONG_KEY,
                            ErrorCode.SIGNER_NOT_KNOWN,
                            "backup %s is signed by the untrusted key %s"
                                    .formatted(backup.id(), signer.fingerprint()),
                            "Nothing was changed.",
                            // Another key is already trusted, so do not suggest trusting this one.
                            holdings.trusted().isPresent()
                                    ? another()
                                    : "check the fingerprint with the cluster's owner, then add"
                                            + " --trust "
                                            + signer.fingerprint());
            case SignatureStatus.Unsigned _ ->
                    new OperatorException(
                            Failure.MISMATCH,
                            ErrorCode.NOT_SIGNED,
                            "backup %s is not signed, so its origin cannot be verified"
                                    .formatted(backup.id()),
                            "Nothing was changed.",
                            another());
            case SignatureStatus.Forged(var reason) ->
                    new OperatorException(
                            Failure.MISMATCH,
                            ErrorCode.SIGNATURE_WRONG,
                            "backup %s has an invalid signature: %s".formatted(backup.id(), reason),
                            "Nothing was changed.",
                            another());
        };
    }

    private OperatorException allDamaged() {
        return new OperatorException(
                Failure.TARGET_UNREACHABLE,
                ErrorCode.NO_USABLE_BACKUP,
                "cluster %2$s has no usable backup: found %1$s, all corrupt or suspect"
                        .formatted(
                                Text.count(holdings.backups().backups().size(), "backup"),
                                holdings.backups().cluster()),
                "Nothing was changed.",
                "quorate backup verify --all -c %s\nto restore a suspect backup anyway, use --to-snapshot ID"
                        .formatted(holdings.backups().cluster()));
    }
}
