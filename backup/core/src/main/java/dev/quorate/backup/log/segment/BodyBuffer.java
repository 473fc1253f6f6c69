package dev.quorate.backup.log.segment;

import com.github.luben.zstd.ZstdIOException;

import dev.quorate.backup.encryption.DecryptionException;
import dev.quorate.backup.snapshot.mvcc.EncodedKeyValue;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/// Reads the uncompressed body of a segment through one buffer, in which the events stay. It reads
/// no more bytes than the footer states.
final class BodyBuffer implements Closeable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final InputStream in;
    private final long statedBytes;
    private ByteBuffer buffer;
    private long bytesLeft;

    /// @param consumedBytes the bytes that were already read from the stream
    BodyBuffer(InputStream in, long statedBytes, int consumedBytes) {
        this.in = in;
        this.statedBytes = statedBytes;
        this.bytesLeft = statedBytes - consumedBytes;
        this.buffer = ByteBuffer.allocate(Math.clamp(statedBytes, Long.BYTES, BUFFER_BYTES)).flip();
    }

    long bytesLeft() {
        return bytesLeft;
    }

    byte readByte() throws IOException {
        return take(1).get();
    }

    int readInt() throws IOException {
        return take(Integer.BYTES).getInt();
    }

    long readLong() throws IOException {
        return take(Long.BYTES).getLong();
    }

    /// Moves the event to the next bytes, which stay valid until the next read.
    void read(int length, EncodedKeyValue event) throws IOException {
        int start = take(length).position();
        event.moveTo(buffer.array(), start, length);
        buffer.position(start + length);
    }

    private ByteBuffer take(int bytes) throws IOException {
        bytesLeft -= bytes;
        if (bytesLeft < 0) {
            throw wrongSize("longer");
        }
        if (buffer.remaining() < bytes) {
            fill(bytes);
        }
        return buffer;
    }

    private void fill(int bytes) throws IOException {
        buffer.compact();
        while (buffer.position() < bytes) {
            if (!buffer.hasRemaining()) {
                // The buffer grows with the data that arrives, so a wrong length costs no memory.
                int capacity = Math.min(bytes, 2 * buffer.capacity());
                buffer = ByteBuffer.allocate(capacity).put(buffer.flip());
            }
            int read = decompress();
            if (read < 0) {
                throw wrongSize("shorter");
            }
            buffer.position(buffer.position() + read);
        }
        buffer.flip();
    }

    private int decompress() throws IOException {
        try {
            return in.read(buffer.array(), buffer.position(), buffer.remaining());
        } catch (EOFException _) {
            return -1;
        } catch (ZstdIOException | DecryptionException malformed) {
            throw new SegmentException(
                    SegmentException.Kind.CHAIN_BROKEN,
                    "cannot decode the body: " + malformed.getMessage(),
                    malformed);
        }
    }

    private SegmentException wrongSize(String comparison) {
        return new SegmentException(
                SegmentException.Kind.CHAIN_BROKEN,
                "uncompressed body is %s than %d bytes".formatted(comparison, statedBytes));
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
