package dev.quorate.backup.store.fs;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Objects;

/// Reads the file of an object, with a time limit for each block.
final class ObjectStream extends InputStream {
    private static final int BLOCK_BYTES_MAX = 256 << 10;

    private final DirectoryCalls calls;
    private final FileChannel channel;
    private final long size;
    private long position;
    private ByteBuffer block = ByteBuffer.allocate(0);

    ObjectStream(DirectoryCalls calls, FileChannel channel, long position, long size) {
        this.calls = calls;
        this.channel = channel;
        this.position = position;
        this.size = size;
    }

    @Override
    public int read() throws IOException {
        return fill() ? Byte.toUnsignedInt(block.get()) : -1;
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, block.remaining());
        block.get(bytes, offset, count);
        return count;
    }

    /// Returns false at the end. Each block has its own buffer, because an abandoned read may fill
    /// it at any later time.
    private boolean fill() throws IOException {
        if (!block.hasRemaining() && position < size) {
            long from = position;
            ByteBuffer next = ByteBuffer.allocate((int) Math.min(size - from, BLOCK_BYTES_MAX));
            var _ = calls.transfer(() -> channel.read(next, from));
            block = next.flip();
            position += block.remaining();
        }
        return block.hasRemaining();
    }

    @Override
    public void close() {
        calls.cleanUp(channel::close);
    }
}
