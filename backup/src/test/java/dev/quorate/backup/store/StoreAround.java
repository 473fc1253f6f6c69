package dev.quorate.backup.store;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.stream.Stream;

/// A store as it is, for tests in which some of it is otherwise.
public abstract class StoreAround implements BackupStore {
    private final BackupStore sound;

    protected StoreAround(BackupStore sound) {
        this.sound = sound;
    }

    @Override
    public PutResult put(ObjectKey key, ObjectSource source, PutCondition condition)
            throws IOException, InterruptedException {
        return sound.put(key, source, condition);
    }

    @Override
    public InputStream open(ObjectKey key, long offset) throws IOException {
        return sound.open(key, offset);
    }

    @Override
    public Stream<StoredObject> list(String folder) throws IOException {
        return sound.list(folder);
    }

    @Override
    public Optional<StoredObject> find(ObjectKey key) throws IOException {
        return sound.find(key);
    }

    @Override
    public void delete(ObjectKey key) throws IOException {
        sound.delete(key);
    }

    @Override
    public StoreCapabilities capabilities() {
        return sound.capabilities();
    }

    @Override
    public void close() {
        sound.close();
    }
}
