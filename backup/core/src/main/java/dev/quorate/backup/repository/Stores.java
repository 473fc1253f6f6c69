package dev.quorate.backup.repository;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.PastStore;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.fs.DirectoryCalls;
import dev.quorate.backup.store.fs.DirectoryFiles;
import dev.quorate.backup.store.fs.DirectoryProvider;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/// Opens a backup store by its address. Each kind of store except the directory is a plug-in: a
/// module that registers its [StoreProvider] for the `ServiceLoader`.
public final class Stores {
    private static final StoreProvider DIRECTORY = new DirectoryProvider();

    private Stores() {}

    /// Searches the class path on first use, which a command with a directory store never reaches.
    private static final class PlugIns {
        static final List<StoreProvider> PROVIDERS =
                ServiceLoader.load(StoreProvider.class, Stores.class.getClassLoader()).stream()
                        .map(ServiceLoader.Provider::get)
                        .toList();
    }

    /// Returns the provider for the kind of an address.
    ///
    /// @throws dev.quorate.OperatorException if this build lacks its plug-in
    public static StoreProvider provider(StoreAddress address) {
        if (DIRECTORY.addressType().isInstance(address)) {
            return DIRECTORY;
        }
        for (StoreProvider provider : PlugIns.PROVIDERS) {
            if (provider.addressType().isInstance(address)) {
                return provider;
            }
        }
        throw ErrorCode.NOT_APPLICABLE.error(
                "cannot use the store %s: this build of Quorate does not include that kind of store"
                        .formatted(address),
                Remedy.check("install a release of Quorate, or build it with all of its modules"));
    }

    /// Opens a store without contacting it. A directory that does not exist fails on first use,
    /// because the address may be mistyped or a disk may not be mounted.
    public static BackupStore open(StoreAddress address) {
        return open(address, StoreSettings.DEFAULT);
    }

    public static BackupStore open(StoreAddress address, StoreSettings settings) {
        BackupStore store = provider(address).open(address, settings);
        return store instanceof PastStore past ? new AuthenticVersions(past) : store;
    }

    /// Opens a store and creates its directory if necessary, but not the parent directories. A
    /// bucket is never created, because its owner must choose the region, encryption and object
    /// lock settings.
    public static BackupStore openOrCreate(StoreAddress address, StoreSettings settings)
            throws IOException {
        createDirectory(address);
        return open(address, settings);
    }

    /// Creates the directory of a store that is one, but not its parents.
    public static void createDirectory(StoreAddress address) throws IOException {
        if (address.directory().isPresent()) {
            Path path = address.directory().get();
            DirectoryCalls.in(path).run(() -> DirectoryFiles.createRoot(path));
        }
    }

    /// Adds the settings that the environment supplies, except credentials. Every address from an
    /// option or a spec file passes through here, so stored specs and printed commands work on
    /// other machines.
    public static StoreAddress complete(StoreAddress address) {
        return provider(address).complete(address);
    }

    /// Completes an address, and keeps the settings of a stored one if that names the same bucket.
    public static StoreAddress complete(StoreAddress address, StoreAddress stored) {
        if (address.sharesBucketWith(stored)) {
            return provider(address).complete(address, stored);
        }
        return complete(address);
    }

    /// Completes an address from the command line. If it names the bucket of the stored address, on
    /// the same server, it keeps every option that it omits.
    public static StoreAddress updating(StoreAddress stored, StoreAddress given) {
        if (given.sharesBucketWith(stored)) {
            return provider(given).updating(stored, given);
        }
        return complete(given);
    }

    /// Names what another machine needs to read a store, besides its [#complete] address.
    public static List<String> prerequisites(StoreAddress address) {
        return provider(address).prerequisites(address);
    }

    /// Returns the providers of the remote stores that this build includes.
    public static List<StoreProvider> plugIns() {
        return PlugIns.PROVIDERS;
    }
}
