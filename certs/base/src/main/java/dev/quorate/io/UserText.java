package dev.quorate.io;

import dev.quorate.Text;

import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Reads every text file that a user supplies. The file may be a pipe.
public final class UserText {
    /// A kubeconfig with hundreds of clusters fits.
    public static final int BYTES_MAX = 4 << 20;

    private UserText() {}

    /// Signals a file that exists, and is not a text of an acceptable size.
    public static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1;

        private final String reason;

        private UnreadableException(String name, String reason) {
            super(name + " " + reason);
            this.reason = reason;
        }

        /// Returns the message without its subject, such as `is a directory`.
        public String reason() {
            return reason;
        }
    }

    /// Returns the text without its byte order mark. Line ends are unchanged.
    public static String read(Path file) throws IOException {
        return decode(file.toString(), bytes(file));
    }

    /// Returns the bytes of a file that must mean what it means to another program, such as PEM.
    public static byte[] bytes(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new UnreadableException(file.toString(), "is a directory");
        }
        try (InputStream in = Files.newInputStream(file)) {
            return withinLimit(file.toString(), in.readNBytes(BYTES_MAX + 1));
        }
    }

    private static byte[] withinLimit(String name, byte[] content) throws UnreadableException {
        if (content.length > BYTES_MAX) {
            throw new UnreadableException(
                    name,
                    "is larger than %s, the limit for a text file".formatted(Text.size(BYTES_MAX)));
        }
        return content;
    }

    /// Decodes UTF-8, or the encoding that a byte order mark names. No error quotes the content.
    ///
    /// @param name the subject of an error
    public static String decode(String name, byte[] content) throws IOException {
        var reader = new YamlUnicodeReader(new ByteArrayInputStream(withinLimit(name, content)));
        String text;
        try (reader) {
            text = reader.readAllAsString();
        } catch (CharacterCodingException _) {
            // The exception has no position, but a lenient decoder marks the place.
            String marked = new String(content, reader.getEncoding());
            throw notText(name, marked, '\uFFFD', "a byte of another encoding");
        }
        if (text.indexOf('\0') >= 0) {
            throw notText(name, text, '\0', "a zero byte");
        }
        return text;
    }

    private static UnreadableException notText(String name, String text, char bad, String found) {
        long line =
                1
                        + text.chars()
                                .takeWhile(each -> each != bad)
                                .filter(each -> each == '\n')
                                .count();
        return new UnreadableException(
                name,
                "is not text in UTF-8, or in UTF-16 with a byte order mark: line %d has %s"
                        .formatted(line, found));
    }
}
