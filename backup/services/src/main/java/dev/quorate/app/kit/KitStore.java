package dev.quorate.app.kit;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.claim.SignedSettings;
import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ClusterSpec.BackupSettings;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Checks that the backups have not moved away from a recovery kit's store. They have moved if the
/// newest signed settings in that store do not name it as the primary.
///
/// The new address is only printed. A leaked key can sign any settings, and a command that followed
/// them would send the operator's credentials to that server.
public final class KitStore {
    private final StoreOpener stores;

    public KitStore(StoreOpener stores) {
        this.stores = stores;
    }

    /// The settings in a store.
    ///
    /// @param ofLastBackup the settings with which the store has received its last backup
    record Settings(BackupSettings newest, BackupSettings ofLastBackup) {

        /// Returns whether the newest settings name the store.
        boolean isInUse(StoreAddress address) {
            if (newest.store().isEmpty() && ofLastBackup.store().isEmpty()) {
                // No spec names the default store.
                return true;
            }
            for (StoreAddress named : stores(newest)) {
                // A pod may reach the same bucket at another endpoint than the operator. After a
                // move, the last backup here still has the old endpoint.
                boolean atOtherEndpoint =
                        named.toString().equals(address.toString())
                                && names(ofLastBackup, named)
                                && !names(ofLastBackup, address);
                if (atOtherEndpoint) {
                    return true;
                }
            }
            return names(newest, address);
        }

        /// Returns whether a move has marked the store. No settings name an ordinary copy either.
        boolean isMarked(StoreAddress address) {
            return !isInUse(address) && !stores(newest).equals(stores(ofLastBackup));
        }
    }

    /// Refuses the kit's store for a command that needs the newest backups.
    ///
    /// @param address the kit's store, as this machine reaches it
    /// @param trusted the fingerprints that the operator has added to the kit's
    /// @throws OperatorException if the backups have or may have moved, or the store is unavailable
    public void requireCurrent(
            RecoveryKit kit, StoreAddress address, List<String> trusted, NoticeListener notices)
            throws IOException {
        Reading read = read(kit, address, trusted);
        Remedy thisStore = Remedy.repeat().withAll(address.asOf(Optional.empty()).arguments());
        if (read.unreadable() && !read.keyReplaced()) {
            throw ErrorCode.STORE_MOVED.error(
                    doubt(address), thisStore.comment("if the backups have not moved"));
        }
        if (read.unreadable()) {
            // The command explains the new key, which has signed the settings.
            notices.warning(doubt(address));
        }
        Optional<Settings> settings = read.settings();
        if (settings.isEmpty()) {
            return;
        }
        BackupSettings newest = settings.get().newest();
        if (settings.get().isInUse(address) && !isOnlySecondary(newest, address)) {
            Optional<BackupSettings> promoted = promotedSecondary(kit, address, newest, trusted);
            if (promoted.isEmpty()) {
                return;
            }
            newest = promoted.get();
        }
        Remedy oldStore = thisStore.comment("for the older data, if the new store is lost");
        throw ErrorCode.STORE_MOVED.error(
                "the recovery kit is outdated: " + describe(kit, address, newest),
                newStore(newest).or(oldStore));
    }

    /// Like [#requireCurrent], but only warns. It is for a command that also has a use for older
    /// backups, and for a store that the operator has named.
    public void warnIfMoved(
            RecoveryKit kit, StoreAddress address, List<String> trusted, NoticeListener notices)
            throws IOException {
        Reading read = read(kit, address, trusted);
        if (read.unreadable()) {
            notices.warning(doubt(address));
        }
        Optional<Settings> settings = read.settings();
        if (settings.isPresent() && settings.get().isMarked(address)) {
            notices.warning(describe(kit, address, settings.get().newest()));
        }
    }

    /// Returns the settings in the secondary if it has become the primary. The kit's store was down
    /// then, and has no mark until the manager's next attempt.
    private Optional<BackupSettings> promotedSecondary(
            RecoveryKit kit, StoreAddress address, BackupSettings settings, List<String> trusted) {
        Optional<StoreAddress> secondary =
                settings.secondary().filter(other -> other.hasNoOtherServerThan(List.of(address)));
        if (secondary.isEmpty()) {
            return Optional.empty();
        }
        try {
            Optional<SignedSettings.Version> there = newestVersion(kit, secondary.get(), trusted);
            if (there.isEmpty()
                    || !there.get()
                            .spec()
                            .backup()
                            .store()
                            .map(StoreAddress::id)
                            .equals(secondary.map(StoreAddress::id))) {
                return Optional.empty();
            }
            // After a swap of the two stores, the secondary can still have such settings from
            // before.
            FencingToken here = newestVersion(kit, address, trusted).orElseThrow().token();
            return there.filter(version -> FencingToken.ORDER.compare(version.token(), here) > 0)
                    .map(version -> version.spec().backup());
        } catch (IOException | OperatorException _) {
            // A restore from the primary must not depend on the secondary.
            return Optional.empty();
        }
    }

    private Optional<SignedSettings.Version> newestVersion(
            RecoveryKit kit, StoreAddress address, List<String> trusted) throws IOException {
        try (BackupStore store = stores.open(address)) {
            var repository = BackupRepository.open(store, kit.cluster());
            Optional<VerifyingKey> key = trustedKey(repository, kit, trusted);
            if (key.isEmpty()) {
                return Optional.empty();
            }
            return repository.claims(key.get(), "").settingsOfAnyCluster().newest();
        }
    }

    private static Optional<VerifyingKey> trustedKey(
            BackupRepository repository, RecoveryKit kit, List<String> trusted) throws IOException {
        var fingerprints = new ArrayList<>(trusted);
        fingerprints.add(kit.fingerprint());
        return repository.successions().trust(fingerprints);
    }

    /// A secondary store lacks the newest backups.
    private static boolean isOnlySecondary(BackupSettings newest, StoreAddress address) {
        Optional<String> id = Optional.of(address.asOf(Optional.empty()).id());
        return newest.secondary().map(StoreAddress::id).equals(id)
                && !newest.store().map(StoreAddress::id).equals(id);
    }

    private static Remedy newStore(BackupSettings newest) {
        if (newest.store().isEmpty()) {
            return Remedy.check("run the command on the manager");
        }
        return Remedy.repeat()
                .withAll(newest.store().get().arguments())
                .comment("only if you know this store");
    }

    private static String describe(RecoveryKit kit, StoreAddress address, BackupSettings newest) {
        return "the backups of cluster \"%s\" have moved from %s to %s"
                .formatted(
                        kit.cluster(),
                        address.id(),
                        newest.store()
                                .map(StoreAddress::id)
                                .orElse("the manager's state directory"));
    }

    private static String doubt(StoreAddress address) {
        return "cannot tell whether the backups have moved: the newest settings in %s are missing, damaged or not trusted"
                .formatted(address);
    }

    /// @param settings empty if the store has no trusted settings
    /// @param unreadable whether newer settings, which may be a mark, are unusable
    /// @param keyReplaced whether a successor of the trusted key explains that
    private record Reading(Optional<Settings> settings, boolean unreadable, boolean keyReplaced) {}

    private Reading read(RecoveryKit kit, StoreAddress address, List<String> trusted)
            throws IOException {
        try (BackupStore store = stores.open(address)) {
            var repository = BackupRepository.open(store, kit.cluster());
            Optional<VerifyingKey> key = trustedKey(repository, kit, trusted);
            if (key.isEmpty()) {
                // The command itself refuses a store in which it trusts nothing.
                return new Reading(Optional.empty(), false, false);
            }

            // The kit has no UID, and the settings of any trusted manager count.
            SignedSettings signed = repository.claims(key.get(), "").settingsOfAnyCluster();
            boolean keyReplaced =
                    signed.unreadable()
                            && repository.successions().replacement(key.get()).isPresent();
            if (signed.newest().isEmpty()) {
                return new Reading(Optional.empty(), signed.unreadable(), keyReplaced);
            }

            BackupSettings newest = signed.newest().get().spec().backup();
            Optional<BackupSettings> ofLastBackup =
                    repository
                            .clusterManifest(key.get())
                            .flatMap(manifest -> SpecReader.readPublished(manifest.spec()))
                            .map(ClusterSpec::backup);
            var settings = new Settings(newest, ofLastBackup.orElse(newest));
            return new Reading(Optional.of(settings), signed.unreadable(), keyReplaced);
        }
    }

    private static boolean names(BackupSettings settings, StoreAddress address) {
        String id = address.asOf(Optional.empty()).id();
        return stores(settings).stream().anyMatch(store -> store.id().equals(id));
    }

    private static List<StoreAddress> stores(BackupSettings settings) {
        return Stream.concat(settings.store().stream(), settings.secondary().stream()).toList();
    }
}
