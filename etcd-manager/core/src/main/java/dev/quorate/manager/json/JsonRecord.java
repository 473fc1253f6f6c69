package dev.quorate.manager.json;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;

import java.io.IOException;
import java.util.Optional;

/// One record that is stored as JSON.
///
/// The field names of the record are part of the stored format. `StoredFormatsTest` lists them.
public interface JsonRecord<T> {
    Class<T> type();

    /// Describes where the record is stored, for messages.
    String location();

    /// Returns the stored JSON, or empty if there is none.
    Optional<byte[]> bytes() throws IOException;

    /// Thrown when a value exists but does not hold a valid record.
    final class CorruptException extends IOException {
        CorruptException(String location, JacksonException cause) {
            super("%s is corrupt: %s".formatted(location, cause.getOriginalMessage()), cause);
        }
    }

    /// Returns the record, or empty if it does not exist.
    ///
    /// @throws CorruptException if the file is not valid
    default Optional<T> read() throws IOException {
        try {
            return bytes().map(this::parse);
        } catch (JacksonException invalid) {
            throw new CorruptException(location(), invalid);
        }
    }

    default T parse(byte[] json) {
        return JsonFormat.mapper()
                .readerFor(type())
                .with(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                .readValue(json);
    }

    /// Reads a record that the operator must repair if it is corrupt.
    ///
    /// @throws OperatorException [ErrorCode#RECORD_DAMAGED] with that remedy
    default Optional<T> read(Remedy remedy) throws IOException {
        try {
            return read();
        } catch (CorruptException corrupt) {
            throw ErrorCode.RECORD_DAMAGED.error(
                    String.valueOf(corrupt.getMessage()), remedy, corrupt);
        }
    }

    /// Reads a record that is only a cache: a corrupt file counts as missing.
    default Optional<T> readIfValid() throws IOException {
        try {
            return read();
        } catch (CorruptException _) {
            return Optional.empty();
        }
    }

    static byte[] json(Object value) {
        return JsonFormat.mapper().writerWithDefaultPrettyPrinter().writeValueAsBytes(value);
    }
}
