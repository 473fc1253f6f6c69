package dev.quorate.manager.spec.yaml;

import dev.quorate.manager.spec.value.Excerpt;
import dev.quorate.manager.spec.value.InvalidValueException;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// A node of a YAML document, with its source position.
public sealed interface YamlNode {
    Position at();

    /// @param plain true if the scalar is unquoted
    record Scalar(Position at, String text, boolean plain) implements YamlNode {
        private static final Pattern NULL = Pattern.compile("|~|null|Null|NULL");

        /// Every version of YAML reads these as booleans. Templates in Python print `True`.
        private static final Pattern BOOLEAN = Pattern.compile("true|True|TRUE|false|False|FALSE");

        /// Matches text that some YAML 1.1 or 1.2 parser reads as a boolean, number, date or null.
        private static final Pattern AMBIGUOUS =
                Pattern.compile(
                        "(?i:y|n|yes|no|on|off|true|false|null|~|[-+]?\\.(inf|nan)|[-+]?0[xob]?[0-9a-f_]+|[-+]?[0-9][0-9_]*(\\.[0-9_]*)?(e[-+]?[0-9]+)?|[-+]?\\.[0-9][0-9_]*(e[-+]?[0-9]+)?|[-+]?[0-9][0-9_]*(:[0-5]?[0-9])+(\\.[0-9_]*)?|[0-9]{4}-[0-9]{1,2}-[0-9]{1,2}([t"
                            + " ].*)?)");

        private static final Pattern PLAIN_SAFE =
                Pattern.compile("[A-Za-z0-9/_.]([A-Za-z0-9/_.:=+@-]*[A-Za-z0-9/_.=+@-])?");

        public boolean isNull() {
            return plain && NULL.matcher(text).matches();
        }

        /// @throws InvalidValueException if some YAML parsers would not read the text as a string
        public void refuseAmbiguity() {
            if (plain && AMBIGUOUS.matcher(text).matches()) {
                throw new InvalidValueException(
                        Excerpt.of(text)
                                + " is read as a boolean, number or date by some YAML parsers",
                        "quote it: \"%s\"".formatted(new Excerpt(text).unquoted()));
            }
        }

        /// @throws IllegalArgumentException unless the scalar is an unquoted `true` or `false`
        public boolean asBoolean() {
            if (!plain || !BOOLEAN.matcher(text).matches()) {
                throw new IllegalArgumentException(Excerpt.of(text) + " is not a boolean");
            }
            return Boolean.parseBoolean(text);
        }

        /// Returns true if the text is read back as the same string when written without quotes.
        public static boolean isSafeUnquoted(String text) {
            return PLAIN_SAFE.matcher(text).matches() && !AMBIGUOUS.matcher(text).matches();
        }
    }

    record Entry(Scalar key, YamlNode value) {}

    record Mapping(Position at, List<Entry> entries) implements YamlNode {
        public Mapping {
            entries = List.copyOf(entries);
        }

        public Optional<Entry> entry(String key) {
            return entries.stream().filter(entry -> entry.key().text().equals(key)).findFirst();
        }
    }

    record Sequence(Position at, List<YamlNode> items) implements YamlNode {
        public Sequence {
            items = List.copyOf(items);
        }
    }

    /// A placeholder for a node whose problem has already been reported.
    record Rejected(Position at) implements YamlNode {}
}
