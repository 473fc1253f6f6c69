package dev.quorate.tests.simulation;

import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.StateStamp;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.file.FileStateStore;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// A real state directory with the model's locks, and a crash point before each write.
record ModelState(FileStateStore files, ModelProgram program) implements StateStore {
    @Override
    public boolean shared() {
        return files.shared();
    }

    @Override
    public String location(String key) {
        return files.location(key);
    }

    @Override
    public Optional<byte[]> read(String key) throws IOException {
        program.requireAlive();
        return files.read(key);
    }

    @Override
    public void write(String key, byte[] value, StateStore.Durability durability)
            throws IOException {
        program.beforeEffect();
        files.write(key, value, StateStore.Durability.NONE);
    }

    @Override
    public void append(String key, String line) throws IOException {
        program.beforeEffect();
        files.append(key, line);
    }

    @Override
    public void delete(String key) throws IOException {
        program.beforeEffect();
        files.delete(key);
    }

    @Override
    public List<String> list(String directory) throws IOException {
        program.requireAlive();
        return files.list(directory);
    }

    @Override
    public StateStamp stamp(String key) throws IOException {
        program.requireAlive();
        return files.stamp(key);
    }

    @Override
    public boolean exists(String key) {
        program.requireAlive();
        return files.exists(key);
    }

    @Override
    public void move(String from, String to) throws IOException {
        program.beforeEffect();
        files.move(from, to);
    }

    @Override
    public Path files(String key) {
        program.requireAlive();
        return files.files(key);
    }

    @Override
    public void changeFiles(String key, StateStore.FileChange change) throws IOException {
        program.beforeEffect();
        files.changeFiles(key, change);
    }

    @Override
    public LockManager locks(String directory, StateStore.EpochSource past) {
        return program.locks();
    }

    /// One process runs at a time, and none sleeps while it holds a mutex.
    @Override
    public Closeable mutex(String key) {
        return () -> {};
    }

    @Override
    public void requireWritable() {}

    @Override
    public void close() {}
}
