package dev.quorate.cli.demo;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.manager.spec.value.StoreAddress;

import java.io.IOException;

/// The store that a person lends to the demonstration, and gets back as it was.
record DemoStore(StoreAddress address) {
    /// @throws OperatorException [Failure#REFUSED] when something lies where the cluster's backups
    ///   will be: afterwards nobody could tell it from them
    void requireFree(String cluster) throws IOException {
        try (var store = Stores.open(address);
                var objects = store.list(cluster + "/")) {
            if (objects.findAny().isPresent()) {
                throw new OperatorException(
                        Failure.REFUSED,
                        ErrorCode.STORE_IN_USE,
                        "there is something in %s/%s already".formatted(address, cluster),
                        "Nothing was created or changed.",
                        "lend it another place: --store file:///DIR or s3://BUCKET/PREFIX");
            }
        }
    }

    /// Deletes what a cluster of the demonstration has put there. Whose it is, the folder itself
    /// has to say.
    void clear(String cluster, String uid) throws IOException {
        try (var store = Stores.open(address)) {
            var card = BackupRepository.open(store, cluster).card();
            if (card.isEmpty() || !card.get().card().uid().equals(uid)) {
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
