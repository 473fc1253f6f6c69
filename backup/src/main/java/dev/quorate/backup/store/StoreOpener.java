package dev.quorate.backup.store;

import dev.quorate.manager.spec.value.StoreAddress;

/// Opens backup stores by their address. A simulation supplies stores that fail on demand.
public interface StoreOpener {
    /// Opens a store without contacting it. The caller closes it.
    BackupStore open(StoreAddress address, StoreSettings settings);

    default BackupStore open(StoreAddress address) {
        return open(address, StoreSettings.DEFAULT);
    }
}
