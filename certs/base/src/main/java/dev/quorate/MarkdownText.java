package dev.quorate;

import java.util.regex.Pattern;

/// Keeps text that Quorate did not write from becoming markup in a Markdown document.
public final class MarkdownText {
    /// An underscore within a word has no meaning in Markdown.
    private static final Pattern MARKUP =
            Pattern.compile("[\\\\`*<>\\[\\]&~$]|(?<!\\p{Alnum})_|_(?!\\p{Alnum})");

    private MarkdownText() {}

    /// Shows a name from etcd or a message as it is. Text that could be markup becomes a code span.
    public static String literal(String text) {
        String shown = Text.printable(text);
        if (!MARKUP.matcher(shown).find()) {
            return shown;
        }
        String fence = "`";
        while (shown.contains(fence)) {
            fence += "`";
        }
        return fence + " " + shown + " " + fence;
    }

    /// Like [#literal], for a cell of a table.
    public static String cell(String text) {
        return literal(text).replace("|", "\\|");
    }
}
