package dev.quorate.app.activity;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.quorate.io.DurableFiles;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;

/// A ring of fixed-size slots, one for each minute of the last 31 days, in at most 5.5 MiB. A slot
/// with a wrong checksum counts as not observed, so corruption loses only the minutes it touches.
///
/// An extra slot at the start repeats the last counted revision.
public record MinuteFile(Path path) {
    static final Duration RETENTION = Duration.ofDays(31);
    private static final int SLOTS = (int) RETENTION.toMinutes();
    private static final int SLOT_BYTES = 128;
    private static final int CONTENT_BYTES = SLOT_BYTES - Integer.BYTES;
    private static final byte FORMAT = 1;

    /// What was observed in one minute.
    ///
    /// @param number minutes since the epoch
    /// @param watched whether the archiver was receiving changes; if not, the counts are unknown
    /// @param late how many of the puts and deletes may have been made in an earlier minute
    /// @param lineage the lineage of the revisions; empty if there were no changes
    /// @param databaseBytes 0 if no member responded
    public record Minute(
            long number,
            boolean watched,
            long puts,
            long deletes,
            long late,
            String lineage,
            long firstRevision,
            long lastRevision,
            long databaseBytes,
            long inUseBytes) {
        static Minute observed(long number, boolean watched, long databaseBytes, long inUseBytes) {
            return new Minute(number, watched, 0, 0, 0, "", 0, 0, databaseBytes, inUseBytes);
        }

        Instant start() {
            return startOf(number);
        }

        /// Adds a later observation of the same minute.
        Minute and(Minute later) {
            var changed = later.lineage.isEmpty() ? this : later;
            var sized = later.databaseBytes > databaseBytes ? later : this;
            return new Minute(
                    number,
                    watched || later.watched,
                    puts + later.puts,
                    deletes + later.deletes,
                    late + later.late,
                    changed.lineage,
                    changed.lineage.equals(lineage) ? firstRevision : later.firstRevision,
                    changed.lastRevision,
                    sized.databaseBytes,
                    sized.inUseBytes);
        }
    }

    public static MinuteFile of(StoredClusterState state) {
        return new MinuteFile(directory(state).resolve("minutes"));
    }

    /// Returns the directory of all activity files. It is not below `records`, which is part of the
    /// escrow, because it contains key prefixes.
    static Path directory(StoredClusterState state) {
        return state.directory().resolve("activity");
    }

    static long number(Instant time) {
        return Math.floorDiv(time.getEpochSecond(), 60);
    }

    static Instant startOf(long number) {
        return Instant.ofEpochSecond(number * 60);
    }

    /// Returns the observed minutes from `first` to `last`, in order.
    List<Minute> read(long first, long last) throws IOException {
        var minutes = new ArrayList<Minute>();
        try (var file = FileChannel.open(path)) {
            for (long next = Math.max(first, last - SLOTS + 1); next <= last; ) {
                int count = (int) Math.min(last - next + 1, SLOTS - Math.floorMod(next, SLOTS));
                var slots = read(file, offset(next), count);
                for (int i = 0; i < count; i++) {
                    long number = next++;
                    decode(slots.slice(i * SLOT_BYTES, SLOT_BYTES))
                            .filter(minute -> minute.number() == number)
                            .ifPresent(minutes::add);
                }
            }
        } catch (NoSuchFileException _) {
            // The daemon has not observed this cluster yet.
        }
        return minutes;
    }

    /// Returns the last added minute that has changes.
    Optional<Minute> lastChanged() throws IOException {
        if (!Files.exists(path)) {
            return Optional.empty();
        }
        try (var file = FileChannel.open(path)) {
            return decode(read(file, 0, 1));
        }
    }

    /// Adds observations to those in the file, without waiting for the disk.
    public void add(Collection<Minute> minutes) throws IOException {
        DurableFiles.directory(path.resolveSibling(""));
        try (var file =
                FileChannel.open(path, Set.of(CREATE, READ, WRITE), DurableFiles.OWNER_FILE)) {
            for (var minute : minutes) {
                // Written first, so that a crash cannot cause these revisions to be counted again.
                if (!minute.lineage().isEmpty()) {
                    file.write(encode(minute), 0);
                }
                long offset = offset(minute.number());
                var before =
                        decode(read(file, offset, 1))
                                .filter(old -> old.number() == minute.number());
                file.write(encode(before.map(old -> old.and(minute)).orElse(minute)), offset);
            }
        }
    }

    private static long offset(long number) {
        return (1L + Math.floorMod(number, SLOTS)) * SLOT_BYTES;
    }

    /// Reads slots. Those beyond the end of the file are zero.
    private static ByteBuffer read(FileChannel file, long offset, int count) throws IOException {
        var slots = ByteBuffer.allocate(count * SLOT_BYTES);
        while (slots.hasRemaining() && file.read(slots, offset + slots.position()) > 0) {}
        return slots.clear();
    }

    private static ByteBuffer encode(Minute minute) {
        var slot = ByteBuffer.allocate(SLOT_BYTES).put(FORMAT);
        slot.put((byte) minute.lineage().length()).put(minute.lineage().getBytes(US_ASCII));
        slot.putLong(minute.number()).put((byte) (minute.watched() ? 1 : 0));
        slot.putLong(minute.puts()).putLong(minute.deletes()).putLong(minute.late());
        slot.putLong(minute.firstRevision()).putLong(minute.lastRevision());
        slot.putLong(minute.databaseBytes()).putLong(minute.inUseBytes());
        return slot.putInt(CONTENT_BYTES, checksum(slot)).clear();
    }

    private static Optional<Minute> decode(ByteBuffer slot) {
        if (slot.get() != FORMAT || slot.getInt(CONTENT_BYTES) != checksum(slot)) {
            return Optional.empty();
        }
        var lineage = new byte[slot.get()];
        slot.get(lineage);
        return Optional.of(
                new Minute(
                        slot.getLong(),
                        slot.get() == 1,
                        slot.getLong(),
                        slot.getLong(),
                        slot.getLong(),
                        new String(lineage, US_ASCII),
                        slot.getLong(),
                        slot.getLong(),
                        slot.getLong(),
                        slot.getLong()));
    }

    private static int checksum(ByteBuffer slot) {
        var crc = new CRC32C();
        crc.update(slot.slice(0, CONTENT_BYTES));
        return (int) crc.getValue();
    }
}
