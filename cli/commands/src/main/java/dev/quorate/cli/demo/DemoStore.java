package dev.quorate.cli.demo;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.spec.value.StoreAddressParser;

import java.io.IOException;

/// A backup store that the user gave to the demo. The demo deletes its own objects afterward and no
/// others.
record DemoStore(StoreAddress address) {
    /// Checks that the store has no objects under the cluster's prefix.
    ///
    /// @throws OperatorException [Failure#REFUSED] if it has any, because cleanup could not tell
    ///   them from the demo's objects
    void requireFree(String cluster) throws IOException {
        try (var store = Stores.open(address);
                var objects = store.list(cluster + "/")) {
            if (objects.findAny().isPresent()) {
                throw ErrorCode.ALREADY_EXISTS.error(
                        "%s/%s is not empty".formatted(address, cluster),
                        Remedy.check(
                                "choose an empty location with --store file:///DIR, "
                                        + StoreAddressParser.remoteForms()));
            }
        }
    }

    /// Deletes a cluster's objects, but only if the repository's manifest has that cluster's UID.
    void clear(String cluster, String uid) throws IOException {
        try (var store = Stores.open(address)) {
            var card = BackupRepository.open(store, cluster).clusterManifest();
            if (card.isEmpty() || !card.get().manifest().uid().equals(uid)) {
                return;
            }
            try (var objects = store.list(cluster + "/")) {
                for (var key : objects.map(StoredObject::key).toList()) {
                    store.delete(key);
                }
            }
        }
    }
}
