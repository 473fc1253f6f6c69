package dev.quorate.io;

import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;

/// The SHA-256 digest and the size of some content.
///
/// @param sha256 64 lower-case hexadecimal digits
public record ContentDigest(String sha256, long bytes) {
    public ContentDigest {
        sha256 = new Sha256(sha256).hex();
        if (bytes < 0) {
            throw new IllegalArgumentException("negative size: " + bytes);
        }
    }

    /// Completes a digest that has been given `bytes` bytes.
    public static ContentDigest of(MessageDigest digest, long bytes) {
        return new ContentDigest(Sha256.of(digest).hex(), bytes);
    }

    /// Reads a stream to its end, and does not close it.
    public static ContentDigest of(InputStream in) throws IOException {
        var digest = Sha256.newDigest();
        var buffer = new byte[64 << 10];
        var bytes = 0L;
        for (var read = in.read(buffer); read >= 0; read = in.read(buffer)) {
            digest.update(buffer, 0, read);
            bytes += read;
        }
        return of(digest, bytes);
    }
}
