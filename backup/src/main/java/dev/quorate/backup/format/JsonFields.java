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
/// @param place the path of the object in its document; empty, or ending with a dot
public record JsonFields(Map<String, ?> values, String place) {
    JsonFields(Map<String, ?> values) {
        this(values, "");
    }

    public String text(String name) throws DocumentException {
        return as(name, String.class, "a string");
    }

    public Optional<String> optionalText(String name) throws DocumentException {
        return values.get(name) == null ? Optional.empty() : Optional.of(text(name));
    }

    /// @param parser throws [IllegalArgumentException] for invalid input
    public <T> T parsed(String name, Function<String, T> parser) throws DocumentException {
        var text = text(name);
        try {
            return parser.apply(text);
        } catch (IllegalArgumentException | DateTimeException wrong) {
            throw new DocumentException(
                    "%s%s is invalid: %s".formatted(place, name, wrong.getMessage()), wrong);
        }
    }

    public Instant time(String name) throws DocumentException {
        return parsed(name, Instant::parse);
    }

    public boolean truth(String name) throws DocumentException {
        return as(name, Boolean.class, "a boolean");
    }

    /// Returns an integer field that must be at least `least`.
    public long number(String name, long least) throws DocumentException {
        var number = as(name, Number.class, "a number").longValue();
        if (number < least) {
            throw new DocumentException(
                    "%s%s is %d, but must be at least %d".formatted(place, name, number, least));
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

    public List<String> texts(String name) throws DocumentException {
        var texts = new ArrayList<String>();
        for (Object element : as(name, List.class, "a list")) {
            if (!(element instanceof String text)) {
                throw wrong(name, "a list of strings");
            }
            texts.add(text);
        }
        return texts;
    }

    private JsonFields fields(String name, @Nullable Object value) throws DocumentException {
        if (value instanceof Map<?, ?> map) {
            @SuppressWarnings("unchecked") // JSON keys are always strings
            var inner = (Map<String, ?>) map;
            return new JsonFields(inner, place + name + ".");
        }
        throw wrong(name, "an object");
    }

    private <T> T as(String name, Class<T> type, String what) throws DocumentException {
        var value = values.get(name);
        if (!type.isInstance(value)) {
            throw wrong(name, what);
        }
        return type.cast(value);
    }

    private DocumentException wrong(String name, String what) {
        return new DocumentException(
                values.get(name) == null
                        ? "%s%s is missing".formatted(place, name)
                        : "%s%s is not %s".formatted(place, name, what));
    }
}
