package dev.quorate.app.kit;

import java.util.regex.Pattern;

/// Handles spaces and line breaks, including the no-break space that [String#strip] keeps.
final class Spaces {
    private static final Pattern ANY = Pattern.compile("[\\s\\h]");

    private Spaces() {}

    static String remove(String text) {
        return ANY.matcher(text).replaceAll("");
    }

    static boolean occurIn(String text) {
        return ANY.matcher(text).find();
    }

    /// Returns the text with a plain space in place of each, so that offsets stay the same.
    static String plain(String text) {
        return ANY.matcher(text).replaceAll(" ");
    }
}
