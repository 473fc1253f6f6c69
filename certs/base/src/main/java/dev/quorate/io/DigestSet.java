package dev.quorate.io;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Collection;
import java.util.HexFormat;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// An immutable set of SHA-256 digests in a compact form: the first 20 bytes of each, in ascending
/// order.
public final class DigestSet {
    public static final DigestSet EMPTY = new DigestSet(new byte[0]);

    private static final int ENTRY_BYTES = 20;

    private final byte[] entries;

    private DigestSet(byte[] entries) {
        this.entries = entries;
    }

    public static DigestSet of(Collection<Sha256> digests) {
        return sorted(digests.stream().map(DigestSet::entry));
    }

    /// Decodes the result of [#encoded]. An entry that is out of order may not be found.
    ///
    /// @throws IllegalArgumentException if the last entry is incomplete
    public static DigestSet decode(byte[] encoded) {
        if (encoded.length % ENTRY_BYTES != 0) {
            throw new IllegalArgumentException("the list of digests is truncated");
        }
        return new DigestSet(encoded.clone());
    }

    public byte[] encoded() {
        return entries.clone();
    }

    public int size() {
        return entries.length / ENTRY_BYTES;
    }

    public boolean contains(Sha256 digest) {
        byte[] wanted = entry(digest);
        int low = 0;
        int high = size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = Arrays.compareUnsigned(range(middle, middle + 1), wanted);
            if (order == 0) {
                return true;
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return false;
    }

    /// Returns at most `count` entries, starting at an index.
    public DigestSet slice(int from, int count) {
        return new DigestSet(range(from, Math.min(size(), from + count)));
    }

    public DigestSet union(DigestSet other) {
        return sorted(Stream.concat(stream(), other.stream()));
    }

    private Stream<byte[]> stream() {
        return IntStream.range(0, size()).mapToObj(index -> range(index, index + 1));
    }

    private byte[] range(int from, int to) {
        return Arrays.copyOfRange(entries, from * ENTRY_BYTES, to * ENTRY_BYTES);
    }

    private static byte[] entry(Sha256 digest) {
        return HexFormat.of().parseHex(digest.hex(), 0, 2 * ENTRY_BYTES);
    }

    private static DigestSet sorted(Stream<byte[]> entries) {
        var distinct = new TreeSet<byte[]>(Arrays::compareUnsigned);
        entries.forEach(distinct::add);
        var bytes = new ByteArrayOutputStream();
        distinct.forEach(bytes::writeBytes);
        return new DigestSet(bytes.toByteArray());
    }
}
