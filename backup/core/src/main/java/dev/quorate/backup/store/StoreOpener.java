package dev.quorate.backup.store;

import dev.quorate.manager.spec.value.StoreAddress;

import java.time.Duration;

/// Opens backup stores by their address. A simulation supplies stores that fail on demand.
public interface StoreOpener {
    /// Opens a store without contacting it. The caller closes it.
    BackupStore open(StoreAddress address, StoreSettings settings);

    default BackupStore open(StoreAddress address) {
        return open(address, StoreSettings.DEFAULT);
    }

    /// Opens a store for the repository of a cluster in the state. A daemon keeps it open.
    default BackupStore openFor(String cluster, StoreAddress address, StoreSettings settings) {
        return open(address, settings);
    }

    /// Returns an opener for a command that can do without the store. With the usual retries, a
    /// bucket that hangs would delay it by minutes each time it is opened. A directory delays it
    /// only once.
    default StoreOpener withBriefRetries() {
        return (address, settings) -> {
            if (address.isRemote()) {
                return open(address, settings.withRetries(3, Duration.ofSeconds(10)));
            }
            return open(address, settings);
        };
    }
}
