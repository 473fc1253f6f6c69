package dev.quorate.manager.host;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;

import dev.quorate.io.DiskReserve;
import dev.quorate.io.Sha256;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Hashes and compresses a file once for all uploads that have a copy of it, whether they run at
/// the same time or in turn. The first upload that reaches a chunk does the work, and leaves the
/// compressed chunk in a temporary file for the others. So sending begins at once.
public final class PackedFile implements Closeable {
    private static final int CHUNK_BYTES = 1 << 20;

    /// The place of a compressed chunk in the temporary file.
    private record Extent(FileChannel spool, long offset, int bytes) {}

    private final MessageDigest digest = Sha256.newDigest();

    /// By the chunk's offset in the original file.
    private final Map<Long, Extent> spooled = new ConcurrentHashMap<>();

    private boolean spooling;
    private volatile long hashedBytes;
    private @Nullable Sha256 checksum;
    private @Nullable Compression compression;
    private @Nullable FileChannel spool;

    private PackedFile(boolean spooling) {
        this.spooling = spooling;
    }

    /// Returns an instance for several uploads, which must be closed after them.
    public static PackedFile shared() {
        return new PackedFile(true);
    }

    static PackedFile sentOnce() {
        return new PackedFile(false);
    }

    synchronized Compression compression(Path copy) throws IOException {
        if (compression == null) {
            compression = Compression.suiting(copy);
        }
        return compression;
    }

    /// Sends the first bytes of the file, and returns their digest. All callers must pass the same
    /// content, length and compression.
    Sha256 writeTo(OutputStream out, Path copy, long bytes, Compression chosen) throws IOException {
        try (FileChannel file = FileChannel.open(copy)) {
            for (long offset = 0; offset < bytes; offset += CHUNK_BYTES) {
                int length = (int) Math.min(CHUNK_BYTES, bytes - offset);
                byte[] packed = null;
                if (offset >= hashedBytes) {
                    packed = packIfFirst(file, copy, offset, length, chosen);
                }
                out.write(packed != null ? packed : reuse(file, offset, length, chosen));
            }
        }
        return checksum();
    }

    /// Returns null if another upload has reached the chunk first.
    private synchronized byte @Nullable [] packIfFirst(
            FileChannel file, Path copy, long offset, int length, Compression chosen)
            throws IOException {
        if (offset < hashedBytes) {
            return null;
        }

        byte[] chunk = read(file, offset, length);
        byte[] packed = chosen.pack(chunk);
        // This machine may be one of the hosts, so the disk keeps room for a member's data.
        if (spooling && chosen != Compression.NONE && DiskReserve.hasRoom(copy, file.size())) {
            spooled.put(offset, append(packed, copy));
        }
        digest.update(chunk);
        hashedBytes += length;
        return packed;
    }

    private Extent append(byte[] packed, Path copy) throws IOException {
        if (spool == null) {
            // The name is removed at once, so a killed command leaves nothing behind.
            spool =
                    DiskReserve.open(
                            copy.resolveSibling("packed"), CREATE_NEW, READ, DELETE_ON_CLOSE);
        }

        var extent = new Extent(spool, spool.position(), packed.length);
        for (var bytes = ByteBuffer.wrap(packed); bytes.hasRemaining(); ) {
            spool.write(bytes);
        }
        return extent;
    }

    private byte[] reuse(FileChannel file, long offset, int length, Compression chosen)
            throws IOException {
        Extent extent = spooled.get(offset);
        if (extent == null) {
            return chosen.pack(read(file, offset, length));
        }
        return read(extent.spool(), extent.offset(), extent.bytes());
    }

    private synchronized Sha256 checksum() {
        if (checksum == null) {
            checksum = Sha256.of(digest);
        }
        return checksum;
    }

    private static byte[] read(FileChannel file, long offset, int length) throws IOException {
        var bytes = ByteBuffer.allocate(length);
        while (bytes.hasRemaining()) {
            if (file.read(bytes, offset + bytes.position()) < 0) {
                throw new EOFException("a file became shorter while it was uploaded");
            }
        }
        return bytes.array();
    }

    @Override
    public synchronized void close() throws IOException {
        spooling = false;
        if (spool != null) {
            spool.close();
        }
    }
}
