package dev.quorate.manager.release;

import tools.jackson.core.JacksonException;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Records of this package as JSON files. Fields that a newer program added are passed over.
public final class Json {
    private static final JsonMapper MAPPER =
            JsonMapper.builder()
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                    .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .build();

    private Json() {}

    /// Empty when there is no such file.
    ///
    /// @throws IOException when it cannot be read or is damaged
    public static <T> Optional<T> read(Path file, Class<T> type) throws IOException {
        try {
            return Optional.of(MAPPER.readValue(Files.readAllBytes(file), type));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (JacksonException e) {
            throw new IOException("%s is damaged: %s".formatted(file, e.getOriginalMessage()), e);
        }
    }

    public static void write(Path file, Object value) throws IOException {
        DurableFiles.replace(file, MAPPER.writeValueAsBytes(value));
    }

    public static Map<String, String> names(Map<EtcdBinary, Sha256> digests) {
        var names = new TreeMap<String, String>();
        digests.forEach((binary, digest) -> names.put(binary.fileName(), digest.hex()));
        return names;
    }

    /// @throws IllegalArgumentException when a digest is not one
    public static Map<EtcdBinary, Sha256> digests(Map<String, String> names) {
        var digests = new EnumMap<EtcdBinary, Sha256>(EtcdBinary.class);
        names.forEach((name, hex) ->
                EtcdBinary.named(name).ifPresent(binary -> digests.put(binary, new Sha256(hex))));
        return Collections.unmodifiableMap(digests);
    }
}
