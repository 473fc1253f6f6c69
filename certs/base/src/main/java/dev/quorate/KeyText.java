package dev.quorate;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;

/// Converts binary keys and values to printable text and back. Unprintable bytes, which could
/// manipulate a terminal, are written as `\xNN`, and a backslash as `\\`.
public final class KeyText {
    private static final int ASCII_PRINTABLE_MIN = 0x20;
    private static final int ASCII_PRINTABLE_MAX = 0x7e;

    private static final Pattern SPECIAL = Pattern.compile("^-|[ !\"#$&'()*;<>?\\[\\]^`{|}~]");

    private KeyText() {}

    public static String of(byte[] bytes) {
        var text = new StringBuilder(bytes.length + 8);
        try {
            StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .codePoints()
                    .forEach(point -> append(text, point));
        } catch (CharacterCodingException binary) {
            text.setLength(0);
            for (byte one : bytes) {
                append(text, one);
            }
        }
        return text.toString();
    }

    /// Returns a name from etcd as an argument that [#parse] accepts. Everything that a shell or an
    /// option parser could interpret is escaped, so the name stays one word even if its quotes are
    /// lost.
    public static String argument(byte[] bytes) {
        return SPECIAL.matcher(of(bytes))
                .replaceAll(found -> "\\\\x%02x".formatted((int) found.group().charAt(0)));
    }

    public static String argument(String name) {
        return argument(name.getBytes(StandardCharsets.UTF_8));
    }

    private static void append(StringBuilder text, int point) {
        if (point == '\\') {
            text.append("\\\\");
        } else if (visible(point)) {
            text.appendCodePoint(point);
        } else {
            for (byte one : Character.toString(point).getBytes(StandardCharsets.UTF_8)) {
                escape(text, one);
            }
        }
    }

    private static void append(StringBuilder text, byte one) {
        if (one == '\\') {
            text.append("\\\\");
        } else if (one >= ASCII_PRINTABLE_MIN && one <= ASCII_PRINTABLE_MAX) {
            text.append((char) one);
        } else {
            escape(text, one);
        }
    }

    private static void escape(StringBuilder text, byte one) {
        text.append("\\x").append(HexFormat.of().toHexDigits(one));
    }

    /// Returns false for control characters, format characters such as bidirectional overrides, and
    /// characters without a glyph.
    private static boolean visible(int point) {
        return switch (Character.getType(point)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.PRIVATE_USE,
                    Character.UNASSIGNED,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR ->
                    false;
            default -> true;
        };
    }

    /// Parses user input or the output of [#of].
    ///
    /// @throws IllegalArgumentException for an escape other than `\\` and `\xNN`
    public static byte[] parse(String text) {
        var bytes = new ByteArrayOutputStream(text.length());
        int at = 0;
        while (at < text.length()) {
            int next = text.indexOf('\\', at);
            int end = next < 0 ? text.length() : next;
            bytes.writeBytes(text.substring(at, end).getBytes(StandardCharsets.UTF_8));
            at = next < 0 ? end : escaped(text, next, bytes);
        }
        return bytes.toByteArray();
    }

    private static int escaped(String text, int at, ByteArrayOutputStream bytes) {
        if (text.startsWith("\\\\", at)) {
            bytes.write('\\');
            return at + 2;
        }
        if (text.startsWith("\\x", at) && at + 4 <= text.length()) {
            try {
                bytes.write(HexFormat.fromHexDigits(text, at + 2, at + 4));
                return at + 4;
            } catch (NumberFormatException noDigits) {
                throw wrong(text, at, noDigits);
            }
        }
        throw wrong(text, at, null);
    }

    private static IllegalArgumentException wrong(String text, int at, @Nullable Throwable cause) {
        return new IllegalArgumentException(
                "invalid escape in '%s' at position %d: use \\xNN for a byte and \\\\ for a backslash"
                        .formatted(text, at + 1),
                cause);
    }
}
