package dev.quorate.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/// A SHA-256 digest.
///
/// @param hex 64 lower-case hexadecimal digits
public record Sha256(String hex) {
    private static final Pattern HEX = Pattern.compile("[0-9a-f]{64}");

    public Sha256 {
        if (!HEX.matcher(hex).matches()) {
            throw new IllegalArgumentException(
                    "'%s' is not a SHA-256 digest: expected 64 hexadecimal digits".formatted(hex));
        }
    }

    /// Parses hexadecimal digits in upper or lower case.
    ///
    /// @throws IllegalArgumentException when it is not 64 hexadecimal digits
    public static Sha256 parse(String text) {
        return new Sha256(text.strip().toLowerCase(Locale.ROOT));
    }

    /// Digests a file, which takes about 60 ms for an etcd binary of 27 MB.
    public static Sha256 of(Path file) throws IOException {
        try (var in = Files.newInputStream(file)) {
            return new Sha256(ContentDigest.of(in).sha256());
        }
    }

    public static Sha256 ofBytes(byte[] content) {
        return new Sha256(HexFormat.of().formatHex(newDigest().digest(content)));
    }

    /// Completes a digest from [#newDigest].
    public static Sha256 of(MessageDigest digest) {
        return new Sha256(HexFormat.of().formatHex(digest.digest()));
    }

    public static MessageDigest newDigest() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    @Override
    public String toString() {
        return hex;
    }
}
