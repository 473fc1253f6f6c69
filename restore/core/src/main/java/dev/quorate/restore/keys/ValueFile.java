package dev.quorate.restore.keys;

import dev.quorate.io.DiskReserve;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A scratch file of values, for a reader that holds only their positions and needs them again in
/// any order. Several threads may read it. Closing deletes it.
public final class ValueFile implements Closeable {
    private static final int BUFFER_BYTES = 64 << 10;

    private final Path file;
    private final FileChannel channel;
    private final DataOutputStream out;
    private long size;

    public ValueFile(ScratchDirectory scratch) throws IOException {
        this.file = scratch.newFile();
        this.channel =
                DiskReserve.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ);
        this.out =
                new DataOutputStream(
                        new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES));
    }

    /// Appends a value, and returns its position.
    public synchronized long add(byte[] value) throws IOException {
        long position = size;
        out.writeInt(value.length);
        out.write(value);
        size += Integer.BYTES + value.length;
        return position;
    }

    public byte[] read(long position) throws IOException {
        flush();
        int length = read(position, Integer.BYTES).getInt(0);
        return read(position + Integer.BYTES, length).array();
    }

    private synchronized void flush() throws IOException {
        out.flush();
    }

    private ByteBuffer read(long position, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, position + buffer.position()) < 0) {
                throw new EOFException(file.toString());
            }
        }
        return buffer;
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            Files.deleteIfExists(file);
        }
    }
}
