package dev.quorate.backup.store;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.stream.Stream;

/// Delegates to another store, so that tests can override single methods.
public abstract class ForwardingStore implements BackupStore {
    private final BackupStore delegate;

    protected ForwardingStore(BackupStore delegate) {
        this.delegate = delegate;
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        return delegate.put(key, source, condition);
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        return delegate.open(key, offset);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) throws IOException {
        return delegate.readDated(key, offset, length);
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return delegate.list(folder);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        return delegate.find(key);
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        delegate.delete(key);
    }

    @Override
    public StoreCapabilities capabilities() {
        return delegate.capabilities();
    }

    @Override
    public void close() {
        delegate.close();
    }
}
