package dev.quorate.restore.keys;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// A [ValueFile] of changes, because one object can have more versions than fit in memory.
public final class KeyEventFile implements Closeable {
    /// The fields beside the key and the value: eight longs, five ints and two bytes.
    private static final int FIXED_BYTES = 8 * Long.BYTES + 5 * Integer.BYTES + 2;

    private static final List<KeyEvent.Kind> KINDS = List.of(KeyEvent.Kind.values());

    private final ValueFile file;
    private final List<LineageId> lineages = new ArrayList<>();

    public KeyEventFile(ScratchDirectory scratch) throws IOException {
        this.file = new ValueFile(scratch);
    }

    /// Appends a change, and returns its position.
    public long add(KeyEvent change) throws IOException {
        if (!lineages.contains(change.lineage())) {
            lineages.add(change.lineage());
        }
        ByteBuffer out =
                ByteBuffer.allocate(FIXED_BYTES + change.key().length + change.value().length)
                        .putInt(lineages.indexOf(change.lineage()))
                        .putLong(change.revision())
                        .putLong(change.sub())
                        .put((byte) KINDS.indexOf(change.kind()))
                        .putInt(change.key().length)
                        .put(change.key())
                        .putInt(change.value().length)
                        .put(change.value())
                        .putLong(change.valueBytes())
                        .putLong(change.createRevision())
                        .putLong(change.version())
                        .putLong(change.lease());
        put(out, change.notBefore());
        put(out, change.notAfter());
        out.put((byte) (change.timed() ? 1 : 0));
        return file.add(out.array());
    }

    private static void put(ByteBuffer out, Instant time) {
        long seconds = time.getEpochSecond();
        out.putLong(seconds).putInt(time.getNano());
    }

    public KeyEvent read(long position) throws IOException {
        ByteBuffer in = ByteBuffer.wrap(file.read(position));
        return new KeyEvent(
                lineages.get(in.getInt()),
                in.getLong(),
                in.getLong(),
                KINDS.get(in.get()),
                bytes(in),
                bytes(in),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                in.getLong(),
                Instant.ofEpochSecond(in.getLong(), in.getInt()),
                Instant.ofEpochSecond(in.getLong(), in.getInt()),
                in.get() != 0);
    }

    private static byte[] bytes(ByteBuffer in) {
        var bytes = new byte[in.getInt()];
        in.get(bytes);
        return bytes;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
