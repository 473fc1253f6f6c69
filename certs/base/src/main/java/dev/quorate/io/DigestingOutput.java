package dev.quorate.io;

import java.io.IOException;
import java.io.OutputStream;
import java.security.MessageDigest;

/// Counts and digests the bytes that it passes to a sink. Flushing and closing it have no effect.
public final class DigestingOutput extends OutputStream {
    private final ByteSink sink;
    private final MessageDigest digest = Sha256.newDigest();
    private long bytes;

    public DigestingOutput(ByteSink sink) {
        this.sink = sink;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] buffer, int offset, int length) throws IOException {
        sink.write(buffer, offset, length);
        digest.update(buffer, offset, length);
        bytes += length;
    }

    /// Completes the digest. Call it once, after the last write.
    public ContentDigest digest() {
        return ContentDigest.of(digest, bytes);
    }
}
