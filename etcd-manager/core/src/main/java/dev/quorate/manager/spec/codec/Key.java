package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.Section;

import java.util.Optional;

/// Declares a key that has a value. Each read reports the problems of the value, so read it once.
final class Key<T> extends Declaration {
    private final ValueType<T> type;

    Key(Declaration parent, String name, ValueType<T> type) {
        super(parent, name);
        this.type = type;
        constraints.add(type.schema());
    }

    Key<T> optional(String text) {
        description = text;
        return this;
    }

    Key<T> required(String text) {
        required = true;
        return optional(text);
    }

    /// @param value as a user would write it
    Key<T> byDefault(String value, String text) {
        defaultText = Optional.of(value);
        return optional(text);
    }

    /// Returns the value of a key that has a default, which also stands in for an invalid value.
    T get(Section in) {
        return read(in).or(this::defaultValue).orElseThrow();
    }

    /// Returns the value or the default. Returns empty if there is neither, or if the value is
    /// invalid.
    Optional<T> read(Section in) {
        return required || has(in) ? require(in) : defaultValue();
    }

    /// Reads the key as if it were required.
    Optional<T> require(Section in) {
        return require(in, remedy());
    }

    Optional<T> require(Section in, String remedy) {
        return outer(in)
                .flatMap(outer -> outer.required(name, remedy))
                .flatMap(field -> type.reader().apply(field, remedy));
    }

    Optional<T> defaultValue() {
        return defaultText.flatMap(text -> type.reader().apply(Field.of(text), ""));
    }

    String remedy() {
        return defaultText.map(type::example).orElse(type).remedy();
    }
}
