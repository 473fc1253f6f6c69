package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.FileBytes;

/// Computes two independent seeded hashes of a user's key.
public final class KeyHash {

    private static final long FACTOR_FIRST = 0x9E3779B97F4A7C15L;
    private static final long FACTOR_SECOND = 0xC2B2AE3D27D4EB4FL;

    private final long firstSeed;
    private final long secondSeed;
    private long first;
    private long second;

    public KeyHash(long seed) {
        this.firstSeed = mix(seed, FACTOR_FIRST);
        this.secondSeed = mix(seed ^ FACTOR_FIRST, FACTOR_SECOND);
    }

    /// Hashes the key of an entry.
    public void of(Entry entry) {
        of(entry.bytes(), entry.keyOffset(), entry.keyLength());
    }

    /// Hashes a range of bytes.
    public void of(FileBytes bytes, long offset, long length) {
        long left = firstSeed ^ length;
        long right = secondSeed ^ length;
        long at = offset;
        long end = at + length;
        for (; at + Long.BYTES <= end; at += Long.BYTES) {
            long word = bytes.longAt(at);
            left = mix(left ^ word, FACTOR_FIRST);
            right = mix(right ^ word, FACTOR_SECOND);
        }
        long rest = 0;
        if (at < end && length >= Long.BYTES) {
            // This overlaps bytes that were already hashed, which is safe because the length is
            // part of the hash.
            rest = bytes.longAt(end - Long.BYTES);
        } else {
            for (; at < end; at++) {
                rest = rest << Byte.SIZE | bytes.unsignedByte(at);
            }
        }
        first = mix(mix(left ^ rest, FACTOR_SECOND), firstSeed);
        second = mix(mix(right ^ rest, FACTOR_FIRST), secondSeed);
    }

    public long first() {
        return first;
    }

    long second() {
        return second;
    }

    private static long mix(long left, long right) {
        return Math.unsignedMultiplyHigh(left, right) ^ left * right;
    }
}
