package dev.quorate.backup.repository;

import dev.quorate.backup.store.BackupStore;
import dev.quorate.backup.store.ForwardingStore;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.backup.store.ObjectSource;
import dev.quorate.backup.store.PutCondition;
import dev.quorate.backup.store.PutResult;
import dev.quorate.backup.store.StoredObject;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// A store that simulates a crash of its caller after a number of calls.
public final class CrashingStore extends ForwardingStore {
    private final AtomicInteger callsLeft;
    private final Runnable death;

    /// Throws on every call after the first `callsBefore`.
    public CrashingStore(BackupStore store, int callsBefore) {
        this(
                store,
                callsBefore,
                () -> {
                    throw new Crash();
                });
    }

    /// @param death runs instead of the call that crashes
    public CrashingStore(BackupStore store, int callsBefore, Runnable death) {
        super(store);
        this.callsLeft = new AtomicInteger(callsBefore);
        this.death = death;
    }

    public static final class Crash extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private void call() {
        if (callsLeft.getAndDecrement() <= 0) {
            death.run();
        }
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        call();
        return super.put(key, source, condition);
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        call();
        return super.open(key, offset);
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        call();
        return super.list(folder);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        call();
        return super.find(key);
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        call();
        super.delete(key);
    }
}
