package dev.quorate.restore.rescue.read;

import dev.quorate.backup.snapshot.bolt.FileBytes;
import dev.quorate.backup.snapshot.mvcc.KeyHash;
import dev.quorate.io.ByteSink;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;

/// A range of a mapped file or an array. Its content is not copied.
public record Bytes(FileBytes in, long offset, long length) implements Comparable<Bytes> {

    public static final Bytes EMPTY = of(new byte[0]);

    private static final long SEED = new SecureRandom().nextLong();
    private static final int CHUNK_BYTES = 64 << 10;

    public static Bytes of(byte[] array) {
        return new Bytes(FileBytes.of(array), 0, array.length);
    }

    /// Compares the content in bbolt's key order.
    @Override
    public int compareTo(Bytes other) {
        return in.compare(offset, length, other.in, other.offset, other.length);
    }

    public boolean sameAs(Bytes other) {
        return length == other.length && compareTo(other) == 0;
    }

    /// Hashes the content together with a number. The result differs between processes, so that
    /// collisions cannot be crafted.
    public long hash(long with) {
        var hash = new KeyHash(SEED + with);
        hash.of(in, offset, length);
        return hash.first();
    }

    /// Copies the content, or its start if it is longer than `bytesMax`.
    public byte[] copy(int bytesMax) {
        return in.copy(offset, (int) Math.min(length, bytesMax));
    }

    /// Returns up to 64 KiB as text with one character per byte.
    public String text() {
        return new String(copy(CHUNK_BYTES), StandardCharsets.ISO_8859_1);
    }

    /// Returns the first eight bytes as a big-endian number, or 0 if there are fewer.
    public long number() {
        return length < Long.BYTES ? 0 : in.bigEndianLong(offset);
    }

    void writeTo(ByteSink sink) throws IOException {
        var chunk = new byte[(int) Math.min(length, CHUNK_BYTES)];
        for (long at = 0; at < length; at += chunk.length) {
            int count = (int) Math.min(chunk.length, length - at);
            in.copy(offset + at, chunk, 0, count);
            sink.write(chunk, 0, count);
        }
    }
}
