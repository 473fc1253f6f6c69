package dev.quorate.backup.store.fs;

import dev.quorate.Remedy;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.StoreProvider;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.manager.spec.value.StoreAddress;

import java.util.List;

/// Supplies the stores that are directories. They take nothing from the environment.
public final class DirectoryProvider implements StoreProvider {
    @Override
    public Class<? extends StoreAddress> addressType() {
        return StoreAddress.Directory.class;
    }

    @Override
    public BackupStore open(StoreAddress address, StoreSettings settings) {
        return new DirectoryStore(((StoreAddress.Directory) address).path(), settings);
    }

    @Override
    public StoreAddress complete(StoreAddress address) {
        return address;
    }

    @Override
    public StoreAddress complete(StoreAddress address, StoreAddress stored) {
        return address;
    }

    @Override
    public StoreAddress updating(StoreAddress stored, StoreAddress given) {
        return given;
    }

    @Override
    public List<String> prerequisites(StoreAddress address) {
        return List.of();
    }

    @Override
    public boolean readsVariable(String name) {
        return false;
    }

    @Override
    public List<WriteVariant> writeVariants(StoreAddress address) {
        return List.of();
    }

    @Override
    public Remedy enableProtection(StoreAddress address) {
        return Remedy.NONE;
    }

    @Override
    public Remedy protectionUnknown() {
        return Remedy.NONE;
    }
}
