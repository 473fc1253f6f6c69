package dev.quorate.backup.format;

import dev.quorate.TransferListener;
import dev.quorate.io.ContentDigest;
import dev.quorate.io.Sha256;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;

/// Counts and hashes the bytes that are read through it.
public final class DigestingInput extends FilterInputStream {
    private final TransferListener listener;
    private final MessageDigest digest = Sha256.newDigest();
    private long bytes;

    public DigestingInput(InputStream in, TransferListener listener) {
        super(in);
        this.listener = listener;
    }

    @Override
    public int read() throws IOException {
        var one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        int read = super.read(buffer, offset, length);
        if (read > 0) {
            digest.update(buffer, offset, read);
            bytes += read;
            listener.transferred(read);
        }
        return read;
    }

    @Override
    public long skip(long count) {
        throw new UnsupportedOperationException("skipped bytes would not be hashed");
    }

    @Override
    public boolean markSupported() {
        return false;
    }

    public long bytes() {
        return bytes;
    }

    /// Reads to the end of the stream and returns the digest of all bytes.
    public ContentDigest drain() throws IOException {
        var buffer = new byte[64 << 10];
        int read = read(buffer, 0, buffer.length);
        while (read >= 0) {
            read = read(buffer, 0, buffer.length);
        }
        return ContentDigest.of(digest, bytes);
    }
}
