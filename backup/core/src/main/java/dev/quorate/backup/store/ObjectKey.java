package dev.quorate.backup.store;

import java.util.Optional;
import java.util.regex.Pattern;

/// The name of an object, relative to the store's address, such as `prod/cluster.json`.
///
/// Keys use only characters that file systems and all S3-compatible servers treat the same way:
/// segments of ASCII letters, digits and `. _ - =`, separated by single slashes. A segment must not
/// start with a dot, which is reserved for the store's own files. This excludes `..` and absolute
/// paths.
///
/// @param text the name, at most [#LENGTH_MAX] ASCII characters
public record ObjectKey(String text) implements Comparable<ObjectKey> {
    /// Keeps the full key within S3's limit of 1,024 bytes, even with the longest address prefix.
    public static final int LENGTH_MAX = 500;

    /// Servers that store objects as files add suffixes, and file names are limited to 255 bytes.
    private static final int SEGMENT_LENGTH_MAX = 200;

    private static final String SEGMENT = "[A-Za-z0-9_=-][A-Za-z0-9._=-]*";
    private static final Pattern KEY = Pattern.compile(SEGMENT + "(/" + SEGMENT + ")*");

    /// @throws IllegalArgumentException if the text is not a valid key
    public ObjectKey {
        if (!valid(text)) {
            throw new IllegalArgumentException("invalid object key: '%s'".formatted(text));
        }
    }

    /// Parses a name from a listing. Returns empty if it is not a valid key.
    public static Optional<ObjectKey> ofListed(String text) {
        return valid(text) ? Optional.of(new ObjectKey(text)) : Optional.empty();
    }

    private static boolean valid(String text) {
        if (text.length() > LENGTH_MAX || !KEY.matcher(text).matches()) {
            return false;
        }
        for (var segment : text.split("/", -1)) {
            if (segment.length() > SEGMENT_LENGTH_MAX) {
                return false;
            }
        }
        return true;
    }

    /// Compares in byte order, which is the order of listings.
    @Override
    public int compareTo(ObjectKey other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}
