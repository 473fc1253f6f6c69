package dev.quorate.backup.log.segment;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Computes chain hashes one revision at a time.
final class RevisionDigest {
    private final ChainKey.Hasher sum;
    private final ByteBuffer number = ByteBuffer.allocate(Long.BYTES + Integer.BYTES + 1);
    private byte[] hash;
    private byte @Nullable [] before;

    RevisionDigest(ChainHash before, ChainKey key) {
        this.hash = before.bytes();
        this.sum = key.hasher();
    }

    void begin(long revision) {
        sum.reset();
        sum.update(hash);
        number.clear().putLong(revision);
        sum.update(number.flip());
    }

    void event(boolean deletion, ByteBuffer keyValue) {
        number.clear().put(SegmentFormat.eventTag(deletion)).putInt(keyValue.remaining());
        sum.update(number.flip());
        sum.update(keyValue);
    }

    void end() {
        before = hash;
        hash = sum.finish();
    }

    /// Returns the chain hash before the last completed revision.
    Optional<ChainHash> before() {
        return Optional.ofNullable(before).map(ChainHash::of);
    }

    ChainHash hash() {
        return ChainHash.of(hash);
    }
}
