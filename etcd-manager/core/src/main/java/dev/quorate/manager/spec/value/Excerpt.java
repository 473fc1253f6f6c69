package dev.quorate.manager.spec.value;

import java.util.regex.Pattern;

/// User input made safe for messages: quoted, truncated, with invisible characters escaped and
/// credentials before an `@` masked.
public record Excerpt(String text) {
    private static final int SHOWN_MAX = 60;
    private static final Pattern CREDENTIALS = Pattern.compile("[^\\s/@]{0,80}:[^\\s@]*+@");

    public static String of(String text) {
        return new Excerpt(text).toString();
    }

    /// Returns [#toString] without the quotes.
    public String unquoted() {
        var quoted = toString();
        return quoted.substring(1, quoted.lastIndexOf('\''));
    }

    @Override
    public String toString() {
        var masked = text.indexOf('@') < 0 ? text : CREDENTIALS.matcher(text).replaceAll("***@");
        var shown = new StringBuilder("'");
        masked.codePoints().limit(SHOWN_MAX).forEach(each -> append(shown, each));
        shown.append('\'');
        var length = masked.codePointCount(0, masked.length());
        if (length > SHOWN_MAX) {
            shown.append("… (%d characters)".formatted(length));
        }
        return shown.toString();
    }

    /// Returns false for control, bidirectional, zero-width and unusual space characters.
    public static boolean isVisible(int codePoint) {
        return switch (Character.getType(codePoint)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.PRIVATE_USE,
                    Character.UNASSIGNED,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR ->
                    false;
            case Character.SPACE_SEPARATOR -> codePoint == ' ';
            default -> true;
        };
    }

    private static void append(StringBuilder shown, int codePoint) {
        switch (codePoint) {
            case '\n' -> shown.append("\\n");
            case '\r' -> shown.append("\\r");
            case '\t' -> shown.append("\\t");
            default -> {
                if (isVisible(codePoint)) {
                    shown.appendCodePoint(codePoint);
                } else {
                    shown.append("\\u{%X}".formatted(codePoint));
                }
            }
        }
    }
}
