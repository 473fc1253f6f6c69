package dev.quorate.manager.host.ssh;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The properties of a systemd unit, as `systemctl show` or `show` in `properties.sh` prints them.
///
/// A value that cannot be read is never returned as empty. Methods then throw
/// [IllegalArgumentException] with a reason that completes "it". Values can hold passwords, so no
/// reason repeats them.
public final class UnitProperties {
    private static final String UNPRINTABLE = "[unprintable]";

    /// Since version 246, systemctl quotes each element that has a special character. Before, it
    /// quotes none, so a quote within an element is literal. busctl quotes every element.
    private static final Pattern ELEMENT =
            Pattern.compile("(?:\"((?:\\\\.|[^\"\\\\])*+)\"|([^\" ][^ ]*))(?: |$)");

    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:([0-3][0-7]{2})|(.))");
    private static final String ESCAPE_LETTERS = "abfnrtv";
    private static final String ESCAPED_CONTROLS = "\007\b\f\n\r\t\013";

    private final Map<String, List<String>> values = new HashMap<>();

    private UnitProperties() {}

    public static UnitProperties parse(String output) {
        var properties = new UnitProperties();
        for (String line : output.lines().toList()) {
            String[] fields = line.split("=", 2);
            if (fields.length == 2 && !fields[1].isEmpty()) {
                properties.values.computeIfAbsent(fields[0], _ -> new ArrayList<>()).add(fields[1]);
            }
        }
        return properties;
    }

    /// Returns the value of each line with this name.
    public List<String> all(String name) {
        List<String> lines = values.getOrDefault(name, List.of());
        for (String line : lines) {
            if (line.startsWith(UNPRINTABLE + " busctl ")) {
                throw unprintable(name, ", and" + line.substring(UNPRINTABLE.length()));
            }
            if (line.startsWith(UNPRINTABLE)) {
                throw unprintable(name, "");
            }
        }
        return List.copyOf(lines);
    }

    /// Returns an empty string for a property that is not set.
    public String get(String name) {
        return String.join("\n", all(name));
    }

    /// Returns the elements of a list of strings.
    public List<String> list(String name) {
        String text = get(name);
        var elements = new ArrayList<String>();
        Matcher element = ELEMENT.matcher(text);
        for (int start = 0; start < text.length(); start = element.end()) {
            if (!element.region(start, text.length()).lookingAt()) {
                throw new IllegalArgumentException(
                        "has a value of %s that Quorate cannot parse".formatted(name));
            }
            if (UNPRINTABLE.equals(element.group(2))) {
                throw unprintable(name, "");
            }
            elements.add(element.group(1) == null ? element.group(2) : unescaped(element.group(1)));
        }
        return elements;
    }

    private static IllegalArgumentException unprintable(String name, String cause) {
        return new IllegalArgumentException(
                "has a value of %s that systemctl prints as %s%s"
                        .formatted(name, UNPRINTABLE, cause));
    }

    /// Reverses the escapes of C. An octal escape is one byte of UTF-8.
    private static String unescaped(String text) {
        String bytes = new String(text.getBytes(UTF_8), ISO_8859_1);
        String plain =
                ESCAPE.matcher(bytes)
                        .replaceAll(found -> Matcher.quoteReplacement("" + escapedByte(found)));
        return new String(plain.getBytes(ISO_8859_1), UTF_8);
    }

    private static char escapedByte(MatchResult escape) {
        if (escape.group(1) != null) {
            return (char) Integer.parseInt(escape.group(1), 8);
        }
        int letter = ESCAPE_LETTERS.indexOf(escape.group(2));
        return letter < 0 ? escape.group(2).charAt(0) : ESCAPED_CONTROLS.charAt(letter);
    }
}
