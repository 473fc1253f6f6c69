package dev.quorate.tests.local.state;

import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.file.FileStateStore;

import java.io.IOException;

class FileStateContractTest extends StateStoreContract {
    @Override
    StateStore open(String manager) throws IOException {
        return FileStateStore.open(directory);
    }
}
