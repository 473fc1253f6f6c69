package dev.quorate.backup.foreign;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Pattern;

/// A format that compresses, encrypts or archives a file, with the command that removes it.
enum Wrapper {
    GZIP("gzip", "\\x1f\\x8b", "gzip -dc"),
    /// pzstd starts with a skippable frame.
    ZSTD("zstd", "\\x28\\xb5\\x2f\\xfd|\\x50\\x2a\\x4d\\x18", "zstd -dc"),
    ZIP("zip", "PK\\x03\\x04", "unzip -p"),
    TAR("tar", ".{257}ustar", "tar -xOf"),
    XZ("xz", "\\xfd7zXZ\\x00", "xz -dc"),
    BZIP2("bzip2", "BZh[1-9]", "bzip2 -dc"),
    LZ4("lz4", "\\x04\\x22\\x4d\\x18", "lz4 -dc"),
    SEVEN_ZIP("7z", "7z\\xbc\\xaf\\x27\\x1c", "7z x -so"),
    AGE_PASSPHRASE("age", "age-encryption\\.org/v1\\n-> scrypt ", "age -d"),
    AGE(
            "age",
            "age-encryption\\.org/|-----BEGIN AGE ENCRYPTED FILE-----",
            "age -d -i IDENTITY_FILE"),
    /// A binary message starts with a session key for a recipient or a passphrase (RFC 9580, 5.1
    /// and 5.3).
    GPG(
            "GnuPG",
            "-----BEGIN PGP MESSAGE-----|(\\x84.|\\x85..|\\xc1..?)\\x03|[\\x8c\\xc3].[\\x04-\\x06]",
            "gpg -d");

    private static final int START_BYTES = 512;

    private final String label;
    private final Pattern start;
    private final String command;

    Wrapper(String label, String start, String command) {
        this.label = label;
        this.start = Pattern.compile(start, Pattern.DOTALL);
        this.command = command;
    }

    /// Recognizes the format by the first bytes, and leaves them in the stream.
    static Optional<Wrapper> of(BufferedInputStream in) throws IOException {
        in.mark(START_BYTES);
        var text = new String(in.readNBytes(START_BYTES), StandardCharsets.ISO_8859_1);
        in.reset();
        for (Wrapper wrapper : values()) {
            if (wrapper.start.matcher(text).lookingAt()) {
                return Optional.of(wrapper);
            }
        }
        return Optional.empty();
    }

    String label() {
        return label;
    }

    /// Returns the command that prints the content of the file that is appended to it.
    String command() {
        return command;
    }
}
