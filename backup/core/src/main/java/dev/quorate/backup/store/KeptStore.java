package dev.quorate.backup.store;

import dev.quorate.backup.store.KeptStores.Shared;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/// Passes each call to the store that [KeptStores] has open at that time, and records the uploads.
public final class KeptStore implements BackupStore {
    private final KeptStores stores;
    private final KeptStores.Key key;
    private final UploadJournal uploads;

    KeptStore(KeptStores stores, KeptStores.Key key, UploadJournal uploads) {
        this.stores = stores;
        this.key = key;
        this.uploads = uploads;
    }

    private interface Call<T, E extends Exception> {
        T on(BackupStore store) throws IOException, E;
    }

    private <T, E extends Exception> T call(Call<T, E> call) throws IOException, E {
        Shared shared = stores.acquire(key);
        T result = begin(shared, call);
        shared.release();
        return result;
    }

    /// Makes a call, and releases the store unless the call succeeds.
    private static <T, E extends Exception> T begin(Shared shared, Call<T, E> call)
            throws IOException, E {
        try {
            return call.on(shared.store);
        } catch (Throwable failure) {
            if (!(failure instanceof NoSuchFileException)) {
                shared.failed();
            }
            shared.release();
            throw failure;
        }
    }

    @Override
    public PutResult put(ObjectKey object, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        PutResult result = call(store -> store.put(object, source, condition));
        if (result instanceof PutResult.Stored stored) {
            uploads.add(new StoredObject(object, stored.bytes(), Instant.EPOCH));
        }
        return result;
    }

    @Override
    public InputStream open(ObjectKey object, long offset) throws IOException {
        Shared shared = stores.acquire(key);
        return new FilterInputStream(begin(shared, store -> store.open(object, offset))) {
            private final AtomicBoolean closed = new AtomicBoolean();

            @Override
            public void close() throws IOException {
                if (!closed.getAndSet(true)) {
                    try {
                        super.close();
                    } finally {
                        shared.release();
                    }
                }
            }
        };
    }

    @Override
    public DatedBytes readDated(ObjectKey object, long offset, int length) throws IOException {
        return call(store -> store.readDated(object, offset, length));
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return listing(store -> store.list(folder));
    }

    @Override
    public Stream<StoredObject> list(String folder, int pageKeys) throws IOException {
        return listing(store -> store.list(folder, pageKeys));
    }

    @Override
    public Stream<StoredObject> listAfter(String folder, ObjectKey start) throws IOException {
        return listing(store -> store.listAfter(folder, start));
    }

    private Stream<StoredObject> listing(Call<Stream<StoredObject>, RuntimeException> call)
            throws IOException {
        Shared shared = stores.acquire(key);
        return begin(shared, call).onClose(shared::release);
    }

    @Override
    public List<String> folders() throws IOException {
        return call(BackupStore::folders);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey object) throws IOException {
        return call(store -> store.find(object));
    }

    @Override
    public void delete(ObjectKey object) throws IOException {
        var _ =
                call(store -> {
                    store.delete(object);
                    return object;
                });
    }

    @Override
    public StoreProtection protection() throws IOException {
        return call(BackupStore::protection);
    }

    @Override
    public StoreCapabilities capabilities() {
        Shared shared = stores.acquire(key);
        StoreCapabilities found = shared.store.capabilities();
        shared.release();
        return found;
    }

    @Override
    public Optional<Duration> clockAhead() {
        Shared shared = stores.acquire(key);
        Optional<Duration> ahead = shared.store.clockAhead();
        shared.release();
        return ahead;
    }

    /// Does nothing, because the store stays open for the next caller.
    @Override
    public void close() {}
}
