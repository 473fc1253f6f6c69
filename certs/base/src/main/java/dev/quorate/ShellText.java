package dev.quorate;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Quotes arguments of commands that are printed for the user to run.
public final class ShellText {
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_./:=@%+,-]+");

    private ShellText() {}

    /// Quotes a word for a POSIX shell if necessary. The result is always one printable line.
    public static String quoted(String word) {
        if (!Text.printable(word).equals(word)) {
            return "$'" + KeyText.argument(word) + "'";
        }
        return PLAIN.matcher(word).matches() ? word : singleQuoted(word);
    }

    /// Quotes a word even if it needs no quotes. A POSIX shell expands nothing between them.
    public static String singleQuoted(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }

    /// Returns the quoted words, each preceded by a space, for appending to a command. Names from
    /// etcd must have passed [KeyText#argument].
    public static String arguments(List<String> words) {
        return words.stream().map(word -> " " + quoted(word)).collect(Collectors.joining());
    }
}
