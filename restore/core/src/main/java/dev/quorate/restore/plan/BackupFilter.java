package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.manager.spec.value.StoreAddressParser;

import java.util.Comparator;
import java.util.Optional;
import java.util.function.Predicate;

/// Rejects backups that must not be restored, with an error that says why.
record BackupFilter(RestorableCatalog catalog) {
    /// @throws OperatorException if no backup can be the base of a named revision or time
    void requireAnyBase() {
        if (catalog.lineages().isEmpty()) {
            requireAny();
        }
    }

    /// @throws OperatorException if no backup is usable
    void requireAny() {
        if (catalog.usable().isEmpty()) {
            catalog.backups().unread().requireNone("no backup can be restored now");
        }
        if (catalog.backups().backups().isEmpty()) {
            throw ErrorCode.NO_BACKUP
                    .error(
                            "no backups of cluster %s found in the backup store"
                                    .formatted(catalog.backups().cluster()),
                            Remedy.check(
                                    "specify another backup store with --store file:///DIR, "
                                            + StoreAddressParser.remoteForms()))
                    .as(Failure.TARGET_UNREACHABLE);
        }
        if (newest(Backup::selectable).isEmpty()) {
            throw newest(backup -> backup.level().verified() && !backup.trusted())
                    .map(this::untrusted)
                    .orElseGet(this::allDamaged);
        }
    }

    Backup named(String id) {
        var backup = catalog.backups().find(id);
        if (!backup.level().verified()) {
            throw ErrorCode.BACKUP_DAMAGED.error(
                    "backup %s is corrupt: %s"
                            .formatted(
                                    backup.id(),
                                    backup.problem()
                                            .map(Problem::text)
                                            .orElse(
                                                    backup.complete()
                                                            ? "checksum mismatch"
                                                            : "its data is missing or has the wrong"
                                                                    + " size")),
                    another());
        }
        if (!backup.trusted()) {
            throw untrusted(backup);
        }
        return backup;
    }

    /// Returns the backup in the temporary repository of a [RestoreTarget.File].
    Backup only() {
        return named(catalog.backups().backups().getFirst().id().toString());
    }

    private Optional<Backup> newest(Predicate<Backup> fits) {
        return catalog.backups().backups().stream()
                .filter(fits)
                .max(Comparator.comparing(Backup::id));
    }

    private Remedy another() {
        return newest(Backup::selectable)
                .map(good ->
                        Remedy.check(
                                "restore the newest usable backup with --to-backup " + good.id()))
                .orElse(Subcommand.BACKUP_LIST.on(catalog.backups().cluster()));
    }

    private OperatorException untrusted(Backup backup) {
        return switch (backup.signatureStatus()) {
            case SignatureStatus.Signed _ ->
                    ErrorCode.SIGNER_NOT_KNOWN.error(
                            "backup %s is signed by an untrusted key".formatted(backup.id()),
                            another());
            case SignatureStatus.Unsigned _ ->
                    ErrorCode.SIGNATURE_INVALID.error(
                            "backup %s is not signed, so its origin cannot be verified"
                                    .formatted(backup.id()),
                            another());
            case SignatureStatus.Invalid(var reason) ->
                    ErrorCode.SIGNATURE_INVALID.error(
                            "backup %s has an invalid signature: %s".formatted(backup.id(), reason),
                            another());
        };
    }

    private OperatorException allDamaged() {
        var imported =
                newest(backup ->
                        backup.lineage().imported()
                                && backup.level().verified()
                                && backup.trusted());
        if (imported.isPresent()) {
            return ErrorCode.NO_USABLE_BACKUP.error(
                    "cluster %s has no usable backup of its own, and imported backups are never selected automatically"
                            .formatted(catalog.backups().cluster()),
                    Remedy.check(
                            "restore the newest imported backup with --to-backup "
                                    + imported.get().id()));
        }
        return ErrorCode.NO_USABLE_BACKUP.error(
                "cluster %2$s has no usable backup: found %1$s, all corrupt or suspect"
                        .formatted(
                                Text.count(catalog.backups().backups().size(), "backup"),
                                catalog.backups().cluster()),
                Subcommand.BACKUP_VERIFY
                        .on(catalog.backups().cluster())
                        .with("--all")
                        .then(
                                Remedy.check(
                                        "to restore a suspect backup anyway, use --to-backup"
                                                + " ID"))
                        .then(
                                newest(Backup::awaitsAcceptance)
                                        .filter(Backup::trusted)
                                        .map(Backup::acceptLoss)
                                        .orElse(Remedy.NONE)));
    }
}
