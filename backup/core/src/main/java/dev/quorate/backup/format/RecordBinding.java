package dev.quorate.backup.format;

import com.google.common.base.Throwables;

import dev.quorate.manager.json.JsonFormat;

import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;

/// Converts records to and from the fields of signed documents, which `docs/reference/formats.md`
/// describes.
///
/// A document is valid if it has every field exactly as its record would be written. This one rule
/// rejects missing fields, wrong types, and wrong constants or derived values.
public final class RecordBinding {
    private static final String FORMAT = "format";

    private static final JsonMapper MAPPER =
            JsonFormat.mapper()
                    .rebuild()
                    .addModules(
                            scalar(Instant.class, Instant::toString, Instant::parse),
                            scalar(Duration.class, Duration::toMillis, RecordBinding::millis),
                            scalar(LineageId.class, LineageId::text, LineageId::new),
                            scalar(
                                    PublishedDigest.class,
                                    PublishedDigest::toString,
                                    PublishedDigest::parse),
                            scalar(BackupId.class, BackupId::toString, RecordBinding::backupId),
                            scalar(
                                    VerificationLevel.class,
                                    VerificationLevel::text,
                                    VerificationLevel::parse))
                    .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                    .build();

    private RecordBinding() {}

    /// Returns the fields that a value is stored with.
    public static SortedMap<String, Object> fields(Object value) {
        var fields = MAPPER.convertValue(value, new TypeReference<SortedMap<String, Object>>() {});
        var versioned = value.getClass().getAnnotation(Versioned.class);
        if (versioned != null) {
            fields.put(FORMAT, versioned.format());
        }
        return fields;
    }

    static <T extends Record> T read(Map<String, ?> fields, Class<T> type)
            throws DocumentException {
        JsonNode stored = MAPPER.valueToTree(fields);
        var versioned = type.getAnnotation(Versioned.class);
        var positive = versioned == null ? List.<String>of() : List.of(versioned.positive());
        if (versioned != null) {
            var format = stored.path(FORMAT);
            if (!format.isNumber()) {
                throw new DocumentException("format is missing or not a number");
            }
            requireAtLeast(FORMAT, format, 1);
            Optional<String> tooNew = whyTooNew(fields, type);
            if (tooNew.isPresent()) {
                throw new DocumentException(tooNew.get());
            }
        }
        try {
            var record = MAPPER.treeToValue(stored, type);
            compare("", stored, MAPPER.valueToTree(record), positive);
            return record;
        } catch (JacksonException invalid) {
            throw new DocumentException(describe(invalid, stored), invalid);
        }
    }

    /// Describes a format that is newer than that of a [Versioned] type.
    static Optional<String> whyTooNew(Map<String, ?> fields, Class<? extends Record> type) {
        int supported = type.getAnnotation(Versioned.class).format();
        if (fields.get(FORMAT) instanceof Number format && format.longValue() > supported) {
            return Optional.of(
                    "written by a newer Quorate version (format %s; this version supports up to %d)"
                            .formatted(format, supported));
        }
        return Optional.empty();
    }

    private static void compare(
            String path, JsonNode stored, JsonNode written, List<String> positive)
            throws DocumentException {
        if (stored.isMissingNode() || stored.isNull()) {
            throw new DocumentException(path + " is missing");
        } else if (written.isObject()) {
            for (var field : written.properties()) {
                var name = field.getKey();
                compare(child(path, name), stored.path(name), field.getValue(), positive);
            }
        } else if (written.isArray()) {
            for (var i = 0; i < written.size(); i++) {
                compare(path, stored.path(i), written.path(i), positive);
            }
        } else if (written.isNumber() && stored.isNumber()) {
            // etcd's compact revision is -1 before the first compaction.
            var minimum = path.endsWith("compactRevision") ? -1 : 0;
            requireAtLeast(path, stored, positive.contains(path) ? 1 : minimum);
        } else if (!written.equals(stored)) {
            throw new DocumentException(
                    "%s is %s, but must be %s".formatted(path, stored, written));
        }
    }

    private static void requireAtLeast(String path, JsonNode number, int minimum)
            throws DocumentException {
        if (number.longValue() < minimum) {
            throw new DocumentException(
                    "%s is %s, but must be at least %d".formatted(path, number, minimum));
        }
    }

    private static String describe(JacksonException invalid, JsonNode stored) {
        var path = "";
        var value = stored;
        for (var step : invalid.getPath()) {
            var name = step.getPropertyName();
            path = name == null ? path : child(path, name);
            value = name == null ? value.path(step.getIndex()) : value.path(name);
        }
        var cause = Throwables.getRootCause(invalid);
        if (cause instanceof JacksonException || cause instanceof NullPointerException) {
            return path
                    + (value.isMissingNode() || value.isNull()
                            ? " is missing"
                            : " has the wrong type");
        }
        return (path.isEmpty() ? "inconsistent fields: " : path + " is invalid: ")
                + cause.getMessage();
    }

    private static String child(String path, String name) {
        return path.isEmpty() ? name : path + "." + name;
    }

    private static Duration millis(String text) {
        return Duration.ofMillis(Long.parseLong(text));
    }

    private static BackupId backupId(String text) {
        return BackupId.parse(text)
                .orElseThrow(() -> new IllegalArgumentException("not a valid backup ID"));
    }

    /// Stores a type as one string or number.
    private static <T> SimpleModule scalar(
            Class<T> type, Function<T, Object> write, Function<String, T> parse) {
        return new SimpleModule(type.getName())
                .addSerializer(
                        type,
                        new ValueSerializer<T>() {
                            @Override
                            public void serialize(
                                    T value, JsonGenerator json, SerializationContext context) {
                                context.writeValue(json, write.apply(value));
                            }
                        })
                .addDeserializer(
                        type,
                        new ValueDeserializer<T>() {
                            @Override
                            public T deserialize(JsonParser json, DeserializationContext context) {
                                return parse.apply(context.readValue(json, String.class));
                            }
                        });
    }
}
