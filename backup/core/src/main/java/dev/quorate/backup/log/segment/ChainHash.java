package dev.quorate.backup.log.segment;

import dev.quorate.backup.format.LineageId;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/// The chain hash H(r), which covers all changes of a chain up to revision r but not their
/// timestamps. H(r) = SHA-256(H(r - 1), r, events of r). An encrypted archive uses HMAC-SHA-256
/// with the chain key instead.
///
/// @param hex 64 lowercase hexadecimal digits
public record ChainHash(String hex) {
    static final int BYTES = 32;

    private static final byte[] START = "quorate log start\n".getBytes(StandardCharsets.US_ASCII);

    static ChainHash of(byte[] digest) {
        if (digest.length != BYTES) {
            throw new IllegalArgumentException("expected 32 bytes, got " + digest.length);
        }
        return new ChainHash(HexFormat.of().formatHex(digest));
    }

    /// Returns the initial hash of a chain, which is derived from the lineage and start revision.
    public static ChainHash start(LineageId lineage, long revision, ChainKey key) {
        var sum = key.hasher();
        sum.update(START);
        sum.update(lineage.text().getBytes(StandardCharsets.US_ASCII));
        sum.update(ByteBuffer.allocate(Long.BYTES).putLong(revision).flip());
        return of(sum.finish());
    }

    byte[] bytes() {
        return HexFormat.of().parseHex(hex);
    }

    @Override
    public String toString() {
        return hex.substring(0, 8);
    }
}
