package dev.quorate.manager.json;

import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/// A file on this machine that holds one record as JSON. Writes are atomic.
public record RecordFile<T>(Path path, Class<T> type) implements JsonRecord<T> {
    @Override
    public String location() {
        return path.toString();
    }

    @Override
    public Optional<byte[]> bytes() throws IOException {
        try {
            return Optional.of(Files.readAllBytes(path));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    public void write(T value) throws IOException {
        DurableFiles.replace(path, JsonRecord.json(value));
    }

    /// Writes a record that may be lost in a power failure, without waiting for the disk.
    public void writeWithoutSync(T value) throws IOException {
        DurableFiles.replaceWithoutSync(path, JsonRecord.json(value));
    }

    /// Creates the directory of the file if it is missing.
    public RecordFile<T> createDirectory() throws IOException {
        DurableFiles.directory(path.toAbsolutePath().resolveSibling(""));
        return this;
    }
}
