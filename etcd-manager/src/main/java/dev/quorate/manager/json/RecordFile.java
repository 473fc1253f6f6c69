package dev.quorate.manager.json;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.io.DurableFiles;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;

/// A file that holds one record as JSON. Writes are atomic.
///
/// The field names of the record are part of the file format. `StoredFormatsTest` lists them.
public record RecordFile<T>(Path path, Class<T> type) {
    /// Thrown when a file exists but does not hold a valid record.
    public static final class CorruptException extends IOException {
        CorruptException(Path path, JacksonException cause) {
            super("%s is corrupt: %s".formatted(path, cause.getOriginalMessage()), cause);
        }
    }

    /// Returns the record, or empty if the file does not exist.
    ///
    /// @throws CorruptException if the file is not valid
    public Optional<T> read() throws IOException {
        try {
            return Optional.ofNullable(
                    JsonFormat.mapper()
                            .readerFor(type)
                            .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                            .readValue(Files.readAllBytes(path)));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (JacksonException invalid) {
            throw new CorruptException(path, invalid);
        }
    }

    /// Reads a record that the operator must repair if it is corrupt.
    ///
    /// @throws OperatorException [ErrorCode#RECORD_DAMAGED] with that remedy
    public Optional<T> read(String remedy) throws IOException {
        try {
            return read();
        } catch (CorruptException corrupt) {
            throw new OperatorException(
                    Failure.FAILED,
                    ErrorCode.RECORD_DAMAGED,
                    String.valueOf(corrupt.getMessage()),
                    "Nothing was changed.",
                    remedy,
                    corrupt);
        }
    }

    /// Reads a record that is only a cache: a corrupt file counts as missing.
    public Optional<T> readIfValid() throws IOException {
        try {
            return read();
        } catch (CorruptException _) {
            return Optional.empty();
        }
    }

    public void write(T value) throws IOException {
        DurableFiles.replace(path, json(value));
    }

    /// Writes a record that may be lost in a power failure, without waiting for the disk.
    public void writeWithoutSync(T value) throws IOException {
        DurableFiles.replaceWithoutSync(path, json(value));
    }

    /// Creates the directory of the file if it is missing.
    public RecordFile<T> createDirectory() throws IOException {
        DurableFiles.directory(path.toAbsolutePath().resolveSibling(""));
        return this;
    }

    private byte[] json(T value) {
        return JsonFormat.mapper().writerWithDefaultPrettyPrinter().writeValueAsBytes(value);
    }
}
