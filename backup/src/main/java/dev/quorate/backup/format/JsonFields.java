package dev.quorate.backup.format;

import org.jspecify.annotations.Nullable;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/// Provides typed access to the fields of a JSON object.
///
/// @param path the path of the object in its document; empty, or ending with a dot
public record JsonFields(Map<String, ?> values, String path) {
    JsonFields(Map<String, ?> values) {
        this(values, "");
    }

    public String string(String name) throws DocumentException {
        return as(name, String.class, "a string");
    }

    public Optional<String> optionalString(String name) throws DocumentException {
        return values.get(name) == null ? Optional.empty() : Optional.of(string(name));
    }

    /// @param parser throws [IllegalArgumentException] for invalid input
    public <T> T parsed(String name, Function<String, T> parser) throws DocumentException {
        var string = string(name);
        try {
            return parser.apply(string);
        } catch (IllegalArgumentException | DateTimeException invalid) {
            throw new DocumentException(
                    "%s%s is invalid: %s".formatted(path, name, invalid.getMessage()), invalid);
        }
    }

    public Instant time(String name) throws DocumentException {
        return parsed(name, Instant::parse);
    }

    public boolean bool(String name) throws DocumentException {
        return as(name, Boolean.class, "a boolean");
    }

    /// Returns an integer field that must be at least `min`.
    public long number(String name, long min) throws DocumentException {
        var number = as(name, Number.class, "a number").longValue();
        if (number < min) {
            throw new DocumentException(
                    "%s%s is %d, but must be at least %d".formatted(path, name, number, min));
        }
        return number;
    }

    public JsonFields object(String name) throws DocumentException {
        return fields(name, values.get(name));
    }

    public Optional<JsonFields> optionalObject(String name) throws DocumentException {
        return values.get(name) == null ? Optional.empty() : Optional.of(object(name));
    }

    public List<JsonFields> objects(String name) throws DocumentException {
        var objects = new ArrayList<JsonFields>();
        for (Object element : as(name, List.class, "a list")) {
            objects.add(fields(name, element));
        }
        return objects;
    }

    public List<String> strings(String name) throws DocumentException {
        var strings = new ArrayList<String>();
        for (Object element : as(name, List.class, "a list")) {
            if (!(element instanceof String string)) {
                throw invalid(name, "a list of strings");
            }
            strings.add(string);
        }
        return strings;
    }

    private JsonFields fields(String name, @Nullable Object value) throws DocumentException {
        if (value instanceof Map<?, ?> map) {
            @SuppressWarnings("unchecked") // JSON keys are always strings
            var inner = (Map<String, ?>) map;
            return new JsonFields(inner, path + name + ".");
        }
        throw invalid(name, "an object");
    }

    private <T> T as(String name, Class<T> type, String expected) throws DocumentException {
        var value = values.get(name);
        if (!type.isInstance(value)) {
            throw invalid(name, expected);
        }
        return type.cast(value);
    }

    private DocumentException invalid(String name, String expected) {
        return new DocumentException(
                values.get(name) == null
                        ? "%s%s is missing".formatted(path, name)
                        : "%s%s is not %s".formatted(path, name, expected));
    }
}
