package dev.quorate.app.systemd;

import dev.quorate.OperatorException;
import dev.quorate.RemedyStep.Place;
import dev.quorate.app.Clusters;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreOpener;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Opens the daemon's stores with the variables that `daemon install` has saved. A store uses them
/// only if the command has no credentials of its own.
///
/// They must reach no other server, so they apply only to the stores in the specs of the daemon's
/// state directory. A cluster that is registered only to restore does not count, because another
/// manager has written its spec.
public final class SavedCredentials implements StoreOpener {
    private final StoreOpener stores;
    private final Clusters clusters;
    private final BooleanSupplier installed;
    private final Path file;

    /// @param installed whether the unit runs the daemon of this state directory
    SavedCredentials(StoreOpener stores, Clusters clusters, BooleanSupplier installed, Path file) {
        this.stores = stores;
        this.clusters = clusters;
        this.installed = installed;
        this.file = file;
    }

    public static SavedCredentials on(Machine machine, StoreOpener stores, Clusters clusters) {
        return new SavedCredentials(
                stores,
                clusters,
                () -> machine.place() == Place.SERVER_WITH_UNIT,
                UnitFiles.CREDENTIALS);
    }

    /// Returns the saved variables if a unit runs the daemon and this user may read them. Otherwise
    /// returns the variables of this process.
    public static Map<String, String> ofDaemon(Machine machine) {
        if (machine.place() != Place.SERVER_WITH_UNIT) {
            return machine.environment();
        }
        try {
            return CredentialsFile.read(UnitFiles.CREDENTIALS).values();
        } catch (NoSuchFileException _) {
            return Map.of();
        } catch (IOException _) {
            return machine.environment();
        }
    }

    @Override
    public BackupStore open(StoreAddress address, StoreSettings settings) {
        return stores.open(address, withSaved(address, settings));
    }

    @Override
    public BackupStore openFor(String cluster, StoreAddress address, StoreSettings settings) {
        return stores.openFor(cluster, address, withSaved(address, settings));
    }

    private StoreSettings withSaved(StoreAddress address, StoreSettings settings) {
        return savedFor(address, settings).map(settings::withSaved).orElse(settings);
    }

    private Optional<SavedVariables> savedFor(StoreAddress address, StoreSettings settings) {
        if (settings.saved().isPresent()
                || !address.isRemote()
                || !Files.isReadable(file)
                || !installed.getAsBoolean()) {
            return Optional.empty();
        }
        try {
            SavedVariables saved = CredentialsFile.read(file);
            // The daemon itself has them all.
            boolean loaded = System.getenv().entrySet().containsAll(saved.values().entrySet());
            if ((loaded && saved.flaw().isEmpty()) || !isDaemonsStore(address, settings)) {
                return Optional.empty();
            }
            // The daemon keeps its other variables, and learns only why a login may fail.
            return Optional.of(
                    loaded ? new SavedVariables(file, System.getenv(), saved.flaw()) : saved);
        } catch (IOException | OperatorException _) {
            // A store must stay readable without a usable state. It reports missing credentials.
            return Optional.empty();
        }
    }

    private boolean isDaemonsStore(StoreAddress address, StoreSettings settings)
            throws IOException {
        String wanted = address.asOf(Optional.empty()).id();
        ManagerState manager = clusters.managerState();
        boolean found = false;
        for (String name : manager.clusters()) {
            StoredClusterState state = manager.clusterDirectory(name);
            if (!new SettingsGate(state).onlyRestores()) {
                found |= storesOf(manager, state).anyMatch(store -> store.id().equals(wanted));
            } else if (settings.specOf().equals(Optional.of(name))) {
                return false;
            }
        }
        return found;
    }

    private static Stream<StoreAddress> storesOf(ManagerState manager, StoredClusterState state) {
        try {
            ClusterSpec spec = manager.spec(state);
            return Stream.concat(
                    spec.backup().store().stream(), spec.backup().secondary().stream());
        } catch (IOException | OperatorException _) {
            // One invalid spec must not take the credentials from the other clusters.
            return Stream.empty();
        }
    }
}
