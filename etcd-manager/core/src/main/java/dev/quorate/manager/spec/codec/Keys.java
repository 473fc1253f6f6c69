package dev.quorate.manager.spec.codec;

import static dev.quorate.manager.spec.codec.ValueType.BOOLEAN;

import dev.quorate.manager.spec.yaml.Section;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Declares the keys of one mapping, and writes them from an `R` in the order of declaration.
final class Keys<R> {
    final Declaration mapping;
    private final boolean managedOnly;
    private final List<Function<R, String>> writers = new ArrayList<>();

    /// Builds a value from declared keys. After a problem was reported, the value is a placeholder.
    interface Decoder<T> {
        T get(Section in);
    }

    Keys(Declaration mapping, boolean managedOnly) {
        this.mapping = mapping;
        this.managedOnly = managedOnly;
    }

    /// Declares a key that is always written, even with its default value.
    <T> Key<T> key(String name, ValueType<T> type, Function<R, T> value) {
        return keyIf(name, type, value.andThen(Optional::of));
    }

    /// Declares a key that is written if it has a value.
    <T> Key<T> keyIf(String name, ValueType<T> type, Function<R, Optional<T>> value) {
        writers.add(whole -> entry(name, value.apply(whole).map(type.writer()).orElse("")));
        return add(new Key<>(mapping, name, type));
    }

    /// Declares a key that Quorate accepts but never writes.
    <T> Key<T> input(String name, ValueType<T> type) {
        return add(new Key<>(mapping, name, type));
    }

    /// Declares an inner mapping. It is not written if it is empty.
    Keys<R> mapping(String name, String description) {
        Keys<R> inner = inner(name, description);
        writers.add(whole -> entry(name, ValueType.block(inner.write(whole))));
        return inner;
    }

    /// Declares a list of mappings.
    <V> Keys<V> list(String name, Function<R, List<V>> items, String description) {
        Keys<V> inner = inner(name + "[]", description);
        writers.add(whole -> entry(name, ValueType.items(items.apply(whole), inner::write)));
        return inner;
    }

    /// Returns keys of the same mapping that are written from a part of `R`.
    <V> Keys<V> of(Function<R, V> part) {
        return ifPresent(part.andThen(Optional::of));
    }

    <V> Keys<V> ifPresent(Function<R, Optional<V>> part) {
        return view(part, managedOnly);
    }

    /// Returns keys of the same mapping that an adopted cluster must not have.
    <V> Keys<V> ifManaged(Function<R, Optional<V>> part) {
        return view(part, true);
    }

    /// Declares a feature that is on unless this mapping says `enabled: false`. Its settings are
    /// validated in both cases.
    <V> Decoder<Optional<V>> unlessDisabled(
            Function<R, Optional<V>> part, Function<Keys<V>, Decoder<V>> declare) {
        var enabled =
                keyIf(
                                "enabled",
                                BOOLEAN,
                                part.andThen(on ->
                                        on.isEmpty()
                                                ? Optional.of(false)
                                                : Optional.<Boolean>empty()))
                        .byDefault("true", "Set to false to turn the feature off.");
        var settings = declare.apply(ifPresent(part));
        return in -> {
            // The settings of a disabled feature are checked too.
            var value = settings.get(in);
            return enabled.get(in) ? Optional.of(value) : Optional.empty();
        };
    }

    /// Declares a feature that is on if this mapping is present and does not say `enabled: false`.
    <V> Decoder<Optional<V>> ifEnabled(
            Function<R, Optional<V>> part, Function<Keys<V>, Decoder<Optional<V>>> declare) {
        var enabled =
                input("enabled", BOOLEAN)
                        .byDefault("true", "If false, a restored cluster does not inherit this.");
        var settings = declare.apply(ifPresent(part));
        return in -> mapping.section(in).filter(enabled::get).flatMap(_ -> settings.get(in));
    }

    /// Tells editors about a rule that the decoder checks; see [Declaration#constraints].
    Keys<R> constraint(String keywords) {
        mapping.constraints.add(keywords);
        return this;
    }

    String write(R value) {
        return writers.stream().map(writer -> writer.apply(value)).collect(Collectors.joining());
    }

    private <V> Keys<V> view(Function<R, Optional<V>> part, boolean managed) {
        var view = new Keys<V>(mapping, managed);
        writers.add(whole -> part.apply(whole).map(view::write).orElse(""));
        return view;
    }

    private <V> Keys<V> inner(String name, String description) {
        var inner = add(new Declaration(mapping, name));
        inner.description = description;
        return new Keys<>(inner, false);
    }

    private <D extends Declaration> D add(D key) {
        key.managedOnly = managedOnly;
        mapping.children.add(key);
        return key;
    }

    private static String entry(String name, String value) {
        return value.isEmpty() ? "" : name + ":" + value;
    }
}
