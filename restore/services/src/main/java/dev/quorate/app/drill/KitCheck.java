package dev.quorate.app.drill;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.kit.KitReader;
import dev.quorate.app.kit.RecoveryKit;
import dev.quorate.app.kit.RecoveryKits;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.repository.Escrow;
import dev.quorate.backup.repository.EscrowArchive;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Checks that a recovery kit alone finds, trusts and opens the newest backup and the escrow.
///
/// The store is opened as on a machine without a state. Neither the state's key nor another
/// identity takes part, because either would hide what the kit lacks.
public final class KitCheck {

    private final KitReader reader;
    private final Repositories repositories;
    private final InstantSource clock;

    public KitCheck(KitReader reader, Repositories repositories, InstantSource clock) {
        this.reader = reader;
        this.repositories = repositories;
        this.clock = clock;
    }

    /// The findings for a kit that opens the newest backup and the escrow.
    ///
    /// @param opened the number of retained backups that the kit trusts and decrypts
    /// @param warnings the reasons to doubt that the kit recovers the newest data
    public record Result(
            String store,
            String newestBackup,
            Instant escrowWrittenAt,
            int opened,
            List<Unopened> unopened,
            List<String> warnings) {

        /// Returns whether nothing needs attention.
        public boolean complete() {
            return unopened.isEmpty() && warnings.isEmpty();
        }
    }

    /// A retained backup that the kit cannot restore.
    public record Unopened(String backup, String reason) {}

    /// Checks the kit against its own store, or another one that the operator has named.
    ///
    /// @throws OperatorException if the kit is outdated, or cannot open the newest backup or the
    ///   escrow
    public Result check(RecoveryKit kit, StoreAddress store, ProgressListener progress)
            throws IOException {
        if (reader.isInState(kit, progress)) {
            Optional<String> why = reader.whyOutdated(kit);
            if (why.isPresent()) {
                throw outdated(kit, why.get());
            }
        }
        try (var _ = progress.task("Checking the recovery kit");
                BackupScope scope =
                        repositories
                                .openWithoutState(kit.cluster(), StoreChoice.of(store))
                                .trusting(List.of(kit.fingerprint()))) {
            var replaced = scope.replacedKey();
            if (replaced.isPresent()) {
                throw outdated(kit, replaced.get().text());
            }
            Catalog catalog = scope.catalog();
            Backup newest = requireNewest(kit, scope, catalog);
            EscrowArchive.Signed escrow = requireEscrow(kit, scope).signed();

            var unopened = new ArrayList<Unopened>();
            for (Backup backup : catalog.backups()) {
                whyUnopened(kit, backup)
                        .ifPresent(why -> unopened.add(new Unopened(backup.id().toString(), why)));
            }
            var warnings = new ArrayList<String>();
            if (catalog.unread().any()) {
                warnings.add("not all backups were checked: " + catalog.unread().text());
            }
            long lastEscrow =
                    scope.repository()
                            .escrow()
                            .newest(scope.requireTrust(), escrow.archive().record().createdAt());
            if (lastEscrow > escrow.sequence()) {
                warnings.add("escrow.age was replaced with an older copy");
            }
            whyAbandoned(scope, newest).ifPresent(warnings::add);
            return new Result(
                    store.id(),
                    newest.id().toString(),
                    escrow.writtenAt(),
                    catalog.backups().size() - unopened.size(),
                    unopened,
                    warnings);
        }
    }

    private static Backup requireNewest(RecoveryKit kit, BackupScope scope, Catalog catalog) {
        Optional<Backup> newest = catalog.newest();
        if (newest.isEmpty()) {
            catalog.unread().requireNone("cannot list the backups of cluster " + kit.cluster());
            throw ErrorCode.NO_SUCH_BACKUP.error(
                    "the recovery kit finds no backup in " + scope.address(),
                    Subcommand.BACKUP_NOW.on(kit.cluster()).comment("on the manager"));
        }
        Optional<String> why = whyUnopened(kit, newest.get());
        if (why.isPresent()) {
            throw ErrorCode.WRONG_IDENTITY.error(
                    "the recovery kit cannot open the newest backup %s: it is %s"
                            .formatted(newest.get().id(), why.get()),
                    newKit(kit).then(Subcommand.BACKUP_NOW.on(kit.cluster())));
        }
        return newest.get();
    }

    private static Escrow.Opened requireEscrow(RecoveryKit kit, BackupScope scope)
            throws IOException {
        Escrow escrow = scope.repository().escrow();
        if (!escrow.exists()) {
            throw ErrorCode.ESCROW_MISSING.error(
                    "the recovery kit finds no escrow in " + scope.address(),
                    Subcommand.BACKUP_NOW.on(kit.cluster()).comment("on the manager; uploads it"));
        }
        try {
            return escrow.open(kit.identities(), List.of(kit.fingerprint()));
        } catch (OperatorException failed) {
            throw failed.code() == ErrorCode.WRONG_IDENTITY
                    ? failed.withRemedy(newKit(kit))
                    : failed;
        }
    }

    private static Optional<String> whyUnopened(RecoveryKit kit, Backup backup) {
        if (!backup.trusted()) {
            return Optional.of("signed by a key that the kit does not trust");
        }
        var encryption = backup.manifest().encryption();
        if (encryption.isEmpty() || kit.identities().opens(encryption.get().recipients())) {
            return Optional.empty();
        }
        return Optional.of("encrypted for " + String.join(", ", encryption.get().recipients()));
    }

    /// Warns if the backups have stopped arriving in the kit's store, which may then be an old one.
    public void warnIfAbandoned(RecoveryKit kit, StoreAddress store, ProgressListener progress) {
        try (BackupScope scope =
                repositories
                        .openWithoutState(kit.cluster(), StoreChoice.of(store))
                        .trusting(List.of(kit.fingerprint()))) {
            Optional<Backup> newest = scope.catalog().newest();
            if (newest.isPresent()) {
                whyAbandoned(scope, newest.get()).ifPresent(progress::warning);
            }
        } catch (IOException | OperatorException _) {
            // The command itself reports a store that it cannot use.
        }
    }

    /// Returns a warning if two scheduled backups are missing. Not every move has marked the old
    /// store: it may have been down, or the manager may have had no state.
    private Optional<String> whyAbandoned(BackupScope scope, Backup newest) throws IOException {
        Optional<ClusterSpec> spec = scope.spec();
        if (spec.isEmpty()) {
            return Optional.of(
                    "cannot tell whether backups still arrive: the store has no valid spec");
        }
        Instant takenAt = newest.manifest().takenAt();
        Instant now = scope.address().time().orElse(clock.instant());
        Optional<Instant> second =
                spec.get()
                        .backup()
                        .snapshots()
                        .flatMap(cron -> cron.nextAfter(takenAt).flatMap(cron::nextAfter));
        if (second.filter(now::isAfter).isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "the newest backup is %s old, and two scheduled backups are missing: the backups have stopped, or have moved to a store that the kit does not name"
                        .formatted(Text.age(Duration.between(takenAt, now))));
    }

    private static OperatorException outdated(RecoveryKit kit, String cause) {
        return ErrorCode.WRONG_IDENTITY.error(
                "the recovery kit is outdated: " + cause, "No drill was run.", newKit(kit));
    }

    private static Remedy newKit(RecoveryKit kit) {
        return RecoveryKits.refresh(kit.cluster()).comment("on the manager; updates the kit");
    }
}
