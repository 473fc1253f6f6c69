package dev.quorate.app.kit;

import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The text of a kit's file without empty lines and without the `>` of a quoted mail. It keeps the
/// number and the width that each line has in the file.
final class KitLines {
    private static final Pattern MAIL_QUOTE = Pattern.compile("[>\\h]*>\\h?");

    /// @param width the length in the file
    /// @param length the length without the marks of a mail
    record Line(int number, int width, int length) {}

    private final NavigableMap<Integer, Line> byOffset = new TreeMap<>();
    private final String text;

    KitLines(String file) {
        var kept = new StringBuilder();
        int number = 0;
        for (String line : file.lines().toList()) {
            number++;
            Matcher quote = MAIL_QUOTE.matcher(line);
            String content = quote.lookingAt() ? line.substring(quote.end()) : line;
            if (!content.isEmpty()) {
                byOffset.put(kept.length(), new Line(number, line.length(), content.length()));
                kept.append(content).append('\n');
            }
        }
        this.text = kept.toString();
    }

    /// Returns the lines, each of which ends with `\n`.
    String text() {
        return text;
    }

    /// Returns the line of an offset in the [#text].
    Line at(int offset) {
        return Objects.requireNonNull(byOffset.floorEntry(offset)).getValue();
    }

    /// Returns the lines of two offsets, and those between them.
    Stream<Line> between(int first, int last) {
        return Stream.concat(
                Stream.of(at(first)), byOffset.subMap(first, false, last, true).values().stream());
    }

    /// Returns whether only spaces precede an offset in its line.
    boolean beginsLine(int offset) {
        int start = Objects.requireNonNull(byOffset.floorKey(offset));
        return Spaces.plain(text.substring(start, offset)).isBlank();
    }
}
