package dev.quorate.restore.simulation;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.DatedBytes;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoreCapabilities;
import dev.quorate.backup.store.StoredObject;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// A read-only, fault-free view of some objects in a bucket.
record BucketView(Bucket bucket, Predicate<String> which) implements BackupStore {
    @Override
    public InputStream open(ObjectKey key, long offset) throws NoSuchFileException {
        var item =
                bucket.find(key)
                        .filter(_ -> which.test(key.text()))
                        .orElseThrow(() -> new NoSuchFileException(key.text()));
        var from = Math.toIntExact(offset);
        return new ByteArrayInputStream(item.bytes(), from, item.bytes().length - from);
    }

    @Override
    public DatedBytes readDated(ObjectKey key, long offset, int length) {
        throw new UnsupportedOperationException("the simulation has no leaked keys");
    }

    @Override
    public Stream<StoredObject> list(String folder) {
        return bucket.listing(folder, Instant.MAX).stream()
                .filter(object -> which.test(object.key().text()));
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) {
        return bucket.find(key)
                .filter(_ -> which.test(key.text()))
                .map(item -> new StoredObject(key, item.bytes().length, item.modified()));
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition) {
        throw new UnsupportedOperationException("read-only view");
    }

    @Override
    public void delete(ObjectKey key) {
        throw new UnsupportedOperationException("read-only view");
    }

    @Override
    public StoreCapabilities capabilities() {
        throw new UnsupportedOperationException("read-only view");
    }

    @Override
    public void close() {}
}
