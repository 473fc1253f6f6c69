package dev.quorate.app.activity;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/// The writes and the database size of each minute, in a [MinuteRing] of at most 5.5 MiB. The
/// header repeats the last counted revision.
public record MinuteFile(Path path) {
    private static final int SLOT_BYTES = 128;

    /// The activity that was observed in one minute.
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
            Optional<LineageId> lineage,
            long firstRevision,
            long lastRevision,
            long databaseBytes,
            long inUseBytes) {
        static Minute observed(long number, boolean watched, long databaseBytes, long inUseBytes) {
            return new Minute(
                    number, watched, 0, 0, 0, Optional.empty(), 0, 0, databaseBytes, inUseBytes);
        }

        boolean isOf(LineageId other) {
            return lineage.equals(Optional.of(other));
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
        return ring().read(first, last, MinuteFile::decode, Minute::number);
    }

    /// Returns the last added minute that has changes.
    Optional<Minute> lastChanged() throws IOException {
        return ring().readHeader().map(MinuteFile::decode);
    }

    /// Adds observations to those in the file, without waiting for the disk.
    public void add(Collection<Minute> minutes) throws IOException {
        for (Minute minute : minutes) {
            // Written first, so that a crash cannot cause these revisions to be counted again.
            if (minute.lineage().isPresent()) {
                ring().writeHeader(slot -> encode(minute, slot));
            }
            List<Minute> before = read(minute.number(), minute.number());
            Minute sum = before.isEmpty() ? minute : before.getFirst().and(minute);
            ring().write(minute.number(), slot -> encode(sum, slot));
        }
    }

    private MinuteRing ring() {
        return new MinuteRing(path, SLOT_BYTES);
    }

    private static void encode(Minute minute, ByteBuffer slot) {
        byte[] lineage = minute.lineage().map(LineageId::text).orElse("").getBytes(US_ASCII);
        slot.put((byte) lineage.length).put(lineage);
        slot.putLong(minute.number()).put((byte) (minute.watched() ? 1 : 0));
        slot.putLong(minute.puts()).putLong(minute.deletes()).putLong(minute.late());
        slot.putLong(minute.firstRevision()).putLong(minute.lastRevision());
        slot.putLong(minute.databaseBytes()).putLong(minute.inUseBytes());
    }

    private static Minute decode(ByteBuffer slot) {
        var lineage = new byte[slot.get()];
        slot.get(lineage);
        return new Minute(
                slot.getLong(),
                slot.get() == 1,
                slot.getLong(),
                slot.getLong(),
                slot.getLong(),
                LineageId.parse(new String(lineage, US_ASCII)),
                slot.getLong(),
                slot.getLong(),
                slot.getLong(),
                slot.getLong());
    }
}
