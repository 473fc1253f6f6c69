package dev.quorate.backup.snapshot;

import static dev.quorate.backup.snapshot.bolt.PageLayout.TRAILER_BYTES;

import dev.quorate.io.Sha256;

import java.io.OutputStream;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;
import java.util.zip.CRC32C;

/// Computes the checksums of a snapshot while it arrives, so that [SnapshotFile#verifyReceived]
/// need not hash the file. SHA-256 cannot use several threads, and is the slowest part of a
/// verification.
public final class StreamDigest extends OutputStream {
    private final MessageDigest sha256 = Sha256.newDigest();
    private final CRC32C crc32c = new CRC32C();

    /// The last bytes, which are not in `sha256` yet because they may be the trailer.
    private byte[] tail = new byte[0];

    private long bytes;

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] buffer, int offset, int length) {
        crc32c.update(buffer, offset, length);
        bytes += length;

        int fromBuffer = Math.min(length, TRAILER_BYTES);
        int fromTail = Math.min(tail.length, TRAILER_BYTES - fromBuffer);
        sha256.update(tail, 0, tail.length - fromTail);
        sha256.update(buffer, offset, length - fromBuffer);

        var next = new byte[fromTail + fromBuffer];
        System.arraycopy(tail, tail.length - fromTail, next, 0, fromTail);
        System.arraycopy(buffer, offset + length - fromBuffer, next, fromTail, fromBuffer);
        tail = next;
    }

    /// Returns the checksums, if the stream was a database of this size and its correct trailer.
    Optional<DatabaseDigest.Result> ofIntact(long databaseBytes) {
        byte[] trailer = DatabaseDigest.copyOf(sha256).digest();
        if (bytes != databaseBytes + TRAILER_BYTES || !Arrays.equals(trailer, tail)) {
            return Optional.empty();
        }
        var hex = HexFormat.of();
        return Optional.of(
                new DatabaseDigest.Result(
                        hex.formatHex(trailer),
                        hex.formatHex(DatabaseDigest.copyOf(sha256).digest(trailer)),
                        (int) crc32c.getValue(),
                        Optional.empty()));
    }
}
