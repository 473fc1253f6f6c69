package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.FileBytes;

import org.jspecify.annotations.Nullable;

import java.nio.charset.StandardCharsets;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/// Computes CRC-32C over ranges of a file, as etcd does over keys and values. Adjacent ranges are
/// merged, so a fully included leaf takes one update.
public final class RangeChecksum {

    private static final int CHUNK_BYTES = 64 * 1024;

    /// The CRC-32C polynomial, and x^8.
    private static final int POLYNOMIAL = 0x82F6_3B78;

    private static final int X_TO_THE_8TH = 1 << 23;

    /// The factors that shift a checksum by 1, 2, 4 and so on bytes.
    private static final int[] SHIFTS =
            IntStream.iterate(X_TO_THE_8TH, power -> product(power, power))
                    .limit(Long.SIZE)
                    .toArray();

    private final CRC32C checksum = new CRC32C();
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private @Nullable FileBytes source;
    private long start;
    private long end;
    private int before;
    private long length;
    private long lengthSinceJoin;

    public void addText(String text) {
        flush();
        var encoded = text.getBytes(StandardCharsets.ISO_8859_1);
        checksum.update(encoded);
        count(encoded.length);
    }

    public void add(FileBytes bytes, long from, long to) {
        if (from != end || bytes != source) {
            flush();
            source = bytes;
            start = from;
        }
        end = to;
    }

    /// Appends everything that was added to another checksum.
    public void join(RangeChecksum next) {
        join(next.value(), next.length);
    }

    /// Appends bytes of which only the checksum is known.
    void join(int crc32c, long bytes) {
        before = joined(value(), crc32c, bytes);
        length += bytes;
        checksum.reset();
        lengthSinceJoin = 0;
    }

    public int value() {
        flush();
        return joined(before, (int) checksum.getValue(), lengthSinceJoin);
    }

    /// Combines the checksums of two parts (zlib's `crc32_combine`). The first is shifted by as
    /// many zero bytes as the second part has, which is a polynomial multiplication.
    private static int joined(int first, int second, long secondLength) {
        int moved = first;
        for (long left = secondLength; left != 0; left &= left - 1) {
            moved = product(SHIFTS[Long.numberOfTrailingZeros(left)], moved);
        }
        return moved ^ second;
    }

    /// Multiplies two polynomials in the checksum's reversed bit order.
    private static int product(int left, int right) {
        int product = 0;
        int shifted = right;
        for (int bit = Integer.SIZE - 1; bit >= 0; bit--) {
            product ^= (left >> bit & 1) * shifted;
            shifted = shifted >>> 1 ^ (shifted & 1) * POLYNOMIAL;
        }
        return product;
    }

    /// Processes the pending range, after which its bytes may change.
    void flush() {
        while (source != null && start < end) {
            int part = (int) Math.min(CHUNK_BYTES, end - start);
            source.copy(start, chunk, 0, part);
            checksum.update(chunk, 0, part);
            start += part;
            count(part);
        }
    }

    private void count(int bytes) {
        length += bytes;
        lengthSinceJoin += bytes;
    }
}
