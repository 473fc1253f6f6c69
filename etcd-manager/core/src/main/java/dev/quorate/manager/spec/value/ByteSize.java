package dev.quorate.manager.spec.value;

import java.util.Locale;
import java.util.regex.Pattern;

/// A non-negative size in spec syntax: `8GiB`, `512MiB` or a number of bytes.
public record ByteSize(long bytes) {
    private static final Pattern PLAIN = Pattern.compile("0|[1-9][0-9]*");
    private static final Pattern WITH_UNIT = Pattern.compile("(0|[1-9][0-9]*)(KiB|MiB|GiB|TiB)");
    private static final Pattern OTHER_UNIT = Pattern.compile("([0-9]+) *([KMGTkmgt])i?[Bb]?");

    public ByteSize {
        if (bytes < 0) {
            throw new IllegalArgumentException("size must not be negative: " + bytes);
        }
    }

    /// Parses a whole number of `KiB`, `MiB`, `GiB`, `TiB` or bytes.
    ///
    /// @throws IllegalArgumentException if the text is not a valid size
    public static ByteSize parse(String text) {
        try {
            if (PLAIN.matcher(text).matches()) {
                return new ByteSize(Long.parseLong(text));
            }
            var size = WITH_UNIT.matcher(text);
            if (size.matches()) {
                var count = Long.parseLong(size.group(1));
                return new ByteSize(Math.multiplyExact(count, unit(size.group(2).charAt(0))));
            }
        } catch (NumberFormatException | ArithmeticException tooLarge) {
            throw new IllegalArgumentException(Excerpt.of(text) + " is too large", tooLarge);
        }
        var similar = OTHER_UNIT.matcher(text);
        if (similar.matches()) {
            throw new IllegalArgumentException(
                    "%s is not a valid size: the unit must be %siB (a power of 1024), without a space"
                            .formatted(
                                    Excerpt.of(text), similar.group(2).toUpperCase(Locale.ROOT)));
        }
        throw new IllegalArgumentException(Excerpt.of(text) + " is not a valid size");
    }

    /// Returns the shortest text that [#parse] reads as this size.
    @Override
    public String toString() {
        for (var name : new String[] {"TiB", "GiB", "MiB", "KiB"}) {
            var unit = unit(name.charAt(0));
            if (bytes != 0 && bytes % unit == 0) {
                return bytes / unit + name;
            }
        }
        return Long.toString(bytes);
    }

    private static long unit(char letter) {
        return switch (letter) {
            case 'K' -> 1L << 10;
            case 'M' -> 1L << 20;
            case 'G' -> 1L << 30;
            default -> 1L << 40;
        };
    }
}
