package dev.quorate.backup.inspect;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Quotes arguments of commands that are printed for the user to run.
public final class ShellText {
    private static final Pattern PLAIN = Pattern.compile("[A-Za-z0-9_./:=@%+,-]+");

    private ShellText() {}

    /// Quotes a word for a POSIX shell if necessary.
    public static String quoted(String word) {
        return PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'";
    }

    /// Returns the quoted words, each preceded by a space, for appending to a command.
    public static String arguments(List<String> words) {
        return words.stream().map(word -> " " + quoted(word)).collect(Collectors.joining());
    }
}
