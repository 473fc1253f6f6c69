package dev.quorate.backup.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// An in-memory snapshot file that tests can corrupt at chosen offsets.
public final class SnapshotBytes {

    private byte[] bytes;
    private final int pageBytes;

    public SnapshotBytes(byte[] bytes, int pageBytes) {
        this.bytes = bytes;
        this.pageBytes = pageBytes;
    }

    public byte[] array() {
        return bytes;
    }

    public int length() {
        return bytes.length;
    }

    public int pages() {
        return bytes.length / pageBytes;
    }

    public SnapshotBytes resize(int length) {
        bytes = Arrays.copyOf(bytes, length);
        return this;
    }

    public SnapshotBytes flip(int offset, int bit) {
        bytes[offset] ^= (byte) (1 << bit);
        return this;
    }

    public SnapshotBytes setByte(int offset, int value) {
        bytes[offset] = (byte) value;
        return this;
    }

    public SnapshotBytes setShort(int offset, int value) {
        buffer().putShort(offset, (short) value);
        return this;
    }

    public SnapshotBytes setInt(int offset, long value) {
        buffer().putInt(offset, (int) value);
        return this;
    }

    public SnapshotBytes setLong(int offset, long value) {
        buffer().putLong(offset, value);
        return this;
    }

    public long longAt(int offset) {
        return buffer().getLong(offset);
    }

    public int intAt(int offset) {
        return buffer().getInt(offset);
    }

    /// Returns the offset of the root bucket's page.
    public int rootOffset() {
        return (int) longAt(32) * pageBytes;
    }

    /// Returns the offset of a bucket's header, which is its value in the root bucket.
    public int bucketOffset(String name) {
        int root = rootOffset();
        for (int i = 0; i < (buffer().getShort(root + 10) & 0xFFFF); i++) {
            int element = root + 16 + 16 * i;
            int key = element + intAt(element + 4);
            int keyLength = intAt(element + 8);
            if (new String(bytes, key, keyLength, StandardCharsets.UTF_8).equals(name)) {
                return key + keyLength;
            }
        }
        throw new IllegalArgumentException("no bucket " + name);
    }

    /// Returns the offset of the root page of a bucket that is not inline.
    public int treeOffset(String name) {
        return (int) longAt(bucketOffset(name)) * pageBytes;
    }

    /// Returns the offsets of the leaves of a bucket that is not inline, in key order.
    public List<Integer> leafOffsets(String name) {
        return leavesBelow(treeOffset(name));
    }

    private List<Integer> leavesBelow(int page) {
        if (bytes[page + 8] == 0x02) {
            return List.of(page);
        }
        var leaves = new ArrayList<Integer>();
        for (int i = 0; i < (buffer().getShort(page + 10) & 0xFFFF); i++) {
            leaves.addAll(leavesBelow((int) longAt(page + 16 + 16 * i + 8) * pageBytes));
        }
        return leaves;
    }

    /// Overwrites the root page of the `key` bucket with another page, and corrects the page ID.
    public SnapshotBytes collapseTo(int pageOffset) {
        int root = treeOffset("key");
        System.arraycopy(bytes, pageOffset, bytes, root, pageBytes);
        return setLong(root, root / pageBytes);
    }

    public SnapshotBytes withoutTrailer() {
        return resize(bytes.length - 32);
    }

    /// Recomputes the checksums of both meta pages.
    public SnapshotBytes fixMetaChecksums() {
        for (int page = 0; page < 2; page++) {
            int offset = page * pageBytes;
            setLong(offset + 72, metaChecksum(buffer(), offset));
        }
        return this;
    }

    /// Recomputes the trailer, so that only the structure checks can detect corruption.
    public SnapshotBytes fixTrailer() {
        return resize(bytes.length - 32).appendTrailer();
    }

    public SnapshotBytes appendTrailer() {
        int end = bytes.length;
        var digest = sha256().digest(bytes);
        resize(end + 32);
        System.arraycopy(digest, 0, bytes, end, 32);
        return this;
    }

    public Path write(Path directory) throws IOException {
        return Files.write(directory.resolve("snapshot.db"), bytes);
    }

    static long metaChecksum(ByteBuffer buffer, int offset) {
        long hash = 0xcbf29ce484222325L;
        for (int i = offset + 16; i < offset + 72; i++) {
            hash = (hash ^ (buffer.get(i) & 0xFF)) * 0x100000001b3L;
        }
        return hash;
    }

    private ByteBuffer buffer() {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
