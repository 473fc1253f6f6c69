package dev.quorate.manager.spec.codec;

import dev.quorate.manager.spec.value.ByteSize;
import dev.quorate.manager.spec.value.DnsLabel;
import dev.quorate.manager.spec.value.DurationText;
import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.yaml.Field;
import dev.quorate.manager.spec.yaml.IntegerText;
import dev.quorate.manager.spec.yaml.YamlNode.Scalar;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;

/// Defines how one type of value is read, written and described to editors.
///
/// @param reader takes the field and the remedy for an invalid value
/// @param writer returns the YAML after the key's colon, or an empty string to omit the key
/// @param schema see [Declaration#constraints]
record ValueType<T>(
        BiFunction<Field, String, Optional<T>> reader,
        Function<T, String> writer,
        String remedy,
        String schema) {
    /// In a remedy, stands for the key's default value or for an [#example].
    private static final String EXAMPLE = "{example}";

    private static final String PERCENT = "([1-9][0-9]?|100)%";

    static final ValueType<Boolean> BOOLEAN =
            plain(Scalar::asBoolean, String::valueOf, "use true or false", "type: boolean");
    static final ValueType<Integer> PORT = integer(1, 65_535);
    static final ValueType<String> NAME =
            text(unambiguous(name -> DnsLabel.parse(name).text()), DnsLabel.REMEDY)
                    .pattern("^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$");
    static final ValueType<Integer> PERCENTAGE =
            plain(ValueType::percent, n -> n + "%", range("1%", "100%"), "type: string")
                    .pattern("^" + PERCENT + "$");

    /// Returns a type that is written with `toString`, and quoted if necessary.
    static <T> ValueType<T> text(Field.Rule<T> rule, String remedy) {
        return plain(rule, value -> quoted(value.toString()), remedy, "type: string");
    }

    static <T> ValueType<T> parsed(Function<String, T> parser, String remedy) {
        return text(value -> parser.apply(value.text()), remedy);
    }

    static <T> ValueType<T> plain(
            Field.Rule<T> rule, Function<T, String> yaml, String remedy, String schema) {
        return new ValueType<>(
                (field, advice) -> field.read(rule, advice),
                value -> " " + yaml.apply(value) + "\n",
                remedy,
                schema);
    }

    static ValueType<Integer> integer(int min, int max) {
        var schema = "type: integer, minimum: " + min + ", maximum: " + max;
        return plain(new IntegerText(min, max), String::valueOf, range(min, max), schema);
    }

    static ValueType<Duration> duration(String min, String max) {
        var rule = new DurationRange(DurationText.parse(min), DurationText.parse(max));
        var schema = "type: string, pattern: '^(0|[1-9][0-9]{0,14})(ms|s|m|h|d|w|y)$'";
        return plain(rule, time -> new DurationText(time).toString(), range(min, max), schema);
    }

    static ValueType<Long> size(String min, String max) {
        Field.Rule<Long> rule =
                value -> {
                    var bytes = ByteSize.parse(value.text()).bytes();
                    require(bytes >= ByteSize.parse(min).bytes(), value, "is less than " + min);
                    require(bytes <= ByteSize.parse(max).bytes(), value, "is greater than " + max);
                    return bytes;
                };
        var schema = "type: [string, integer], pattern: '^[1-9][0-9]*(KiB|MiB|GiB|TiB)?$'";
        return plain(rule, bytes -> new ByteSize(bytes).toString(), range(min, max), schema);
    }

    /// Returns a rule that also rejects text that some YAML parsers would not read as a string.
    static Field.Rule<String> unambiguous(Function<String, String> parser) {
        return value -> {
            var parsed = parser.apply(value.text());
            value.refuseAmbiguity();
            return parsed;
        };
    }

    /// Returns the text of the value, or rejects it with a problem that quotes it.
    static String require(boolean valid, Scalar value, String problem) {
        if (!valid) {
            throw new IllegalArgumentException(Excerpt.of(value.text()) + " " + problem);
        }
        return value.text();
    }

    ValueType<T> example(String value) {
        return new ValueType<>(reader, writer, remedy.replace(EXAMPLE, value), schema);
    }

    /// Tells editors about a rule that the reader checks.
    ValueType<T> constraint(String keywords) {
        return new ValueType<>(reader, writer, remedy, schema + ", " + keywords);
    }

    ValueType<T> pattern(String regex) {
        return constraint("pattern: '" + regex + "'");
    }

    ValueType<T> writtenAs(Function<T, String> yaml) {
        return new ValueType<>(reader, value -> " " + yaml.apply(value) + "\n", remedy, schema);
    }

    /// Returns the type of a non-empty list.
    static <T> ValueType<List<T>> list(Field.Rule<T> item, String remedy, String itemSchema) {
        return new ValueType<>(
                (field, advice) -> field.list(item, advice),
                values -> items(values, value -> quoted(value.toString())),
                remedy,
                "type: array, minItems: 1, items: {" + itemSchema + "}");
    }

    static <T> String items(List<T> values, Function<T, String> yaml) {
        var items = values.stream().map(value -> "-" + yaml.apply(value).indent(2).substring(1));
        return block(items.collect(Collectors.joining()));
    }

    static String block(String lines) {
        return lines.isEmpty() ? "" : "\n" + lines.indent(2);
    }

    private static String range(Object min, Object max) {
        return "use " + min + " to " + max + ", for example " + EXAMPLE;
    }

    private static int percent(Scalar value) {
        require(value.text().matches(PERCENT), value, "is not a whole percentage from 1% to 100%");
        return Integer.parseInt(value.text().replace("%", ""));
    }

    static String quoted(String value) {
        if (Scalar.isSafeUnquoted(value)) {
            return value;
        }
        var quoted = new StringBuilder("\"");
        value.codePoints().forEach(each -> append(quoted, each));
        return quoted.append('"').toString();
    }

    private static void append(StringBuilder quoted, int codePoint) {
        if (codePoint == '"' || codePoint == '\\') {
            quoted.append('\\').appendCodePoint(codePoint);
        } else if (Excerpt.isVisible(codePoint)) {
            quoted.appendCodePoint(codePoint);
        } else {
            quoted.append("\\U%08X".formatted(codePoint));
        }
    }
}
