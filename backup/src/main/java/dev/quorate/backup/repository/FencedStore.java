package dev.quorate.backup.repository;

import dev.quorate.backup.catalog.RepositoryLayout;
import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoreProtection;
import dev.quorate.backup.store.StoredObject;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/// A store that refuses every write and deletion once another key has replaced the cluster's
/// signing key. The check costs one lookup; see [Successions].
public record FencedStore(BackupStore store, String cluster, VerifyingKey key)
        implements BackupStore {
    private void fence() throws IOException {
        var layout = new RepositoryLayout(cluster);
        if (store.find(layout.succession(key)).isPresent()) {
            new Successions(store, layout).requireCurrent(key);
        }
    }

    @Override
    public PutResult put(ObjectKey object, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        fence();
        return store.put(object, source, condition);
    }

    @Override
    public void delete(ObjectKey object) throws IOException {
        fence();
        store.delete(object);
    }

    @Override
    public InputStream open(ObjectKey object, long offset) throws IOException {
        return store.open(object, offset);
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return store.list(folder);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey object) throws IOException {
        return store.find(object);
    }

    @Override
    public StoreCapabilities capabilities() {
        return store.capabilities();
    }

    @Override
    public Optional<Duration> clockAhead() {
        return store.clockAhead();
    }

    @Override
    public StoreProtection protection() throws IOException {
        return store.protection();
    }

    @Override
    public void close() {
        store.close();
    }
}
