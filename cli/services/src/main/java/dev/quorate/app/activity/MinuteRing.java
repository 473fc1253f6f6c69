package dev.quorate.app.activity;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.quorate.io.DurableFiles;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.zip.CRC32C;

/// A file of fixed-size slots: a header, and a ring with one slot for each minute of the last 31
/// days.
///
/// A slot with a wrong checksum counts as not observed, so corruption loses only the minutes it
/// touches. Writes do not wait for the disk.
record MinuteRing(Path path, int slotBytes) {
    static final Duration RETENTION = Duration.ofDays(31);
    private static final int SLOTS = (int) RETENTION.toMinutes();
    private static final byte FORMAT = 1;

    /// Returns the valid slots from minute `first` to `last`, in order.
    ///
    /// @param number tells a slot's minute, because the slot may be from an earlier turn of the
    ///   ring
    <T> List<T> read(
            long first, long last, Function<ByteBuffer, T> decoder, ToLongFunction<T> number)
            throws IOException {
        var found = new ArrayList<T>();
        try (var file = FileChannel.open(path)) {
            for (long next = Math.max(first, last - SLOTS + 1); next <= last; ) {
                int count = (int) Math.min(last - next + 1, SLOTS - Math.floorMod(next, SLOTS));
                ByteBuffer slots = readSlots(file, offset(next), count);
                for (int i = 0; i < count; i++) {
                    long expected = next++;
                    content(slots.slice(i * slotBytes, slotBytes))
                            .map(decoder)
                            .filter(each -> number.applyAsLong(each) == expected)
                            .ifPresent(found::add);
                }
            }
        } catch (NoSuchFileException _) {
            // The daemon has not observed this cluster yet.
        }
        return found;
    }

    Optional<ByteBuffer> readHeader() throws IOException {
        try (var file = FileChannel.open(path)) {
            return content(readSlots(file, 0, 1));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    void write(long minute, Consumer<ByteBuffer> encoder) throws IOException {
        writeAt(offset(minute), encoder);
    }

    void writeHeader(Consumer<ByteBuffer> encoder) throws IOException {
        writeAt(0, encoder);
    }

    private void writeAt(long offset, Consumer<ByteBuffer> encoder) throws IOException {
        ByteBuffer slot = ByteBuffer.allocate(slotBytes).put(FORMAT);
        encoder.accept(slot);
        slot.putInt(contentBytes(), checksum(slot)).clear();
        DurableFiles.directory(path.resolveSibling(""));
        try (var file = FileChannel.open(path, Set.of(CREATE, WRITE), DurableFiles.OWNER_FILE)) {
            file.write(slot, offset);
        }
    }

    private long offset(long minute) {
        return (1L + Math.floorMod(minute, SLOTS)) * slotBytes;
    }

    /// Reads slots. Those beyond the end of the file are zero.
    private ByteBuffer readSlots(FileChannel file, long offset, int count) throws IOException {
        var slots = ByteBuffer.allocate(count * slotBytes);
        while (slots.hasRemaining() && file.read(slots, offset + slots.position()) > 0) {}
        return slots.clear();
    }

    private Optional<ByteBuffer> content(ByteBuffer slot) {
        boolean valid = slot.get() == FORMAT && slot.getInt(contentBytes()) == checksum(slot);
        return valid ? Optional.of(slot) : Optional.empty();
    }

    private int contentBytes() {
        return slotBytes - Integer.BYTES;
    }

    private int checksum(ByteBuffer slot) {
        var crc = new CRC32C();
        crc.update(slot.slice(0, contentBytes()));
        return (int) crc.getValue();
    }
}
