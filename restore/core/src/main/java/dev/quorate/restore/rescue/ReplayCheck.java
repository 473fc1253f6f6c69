package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.bolt.TreeWriter;
import dev.quorate.backup.snapshot.mvcc.Entry;
import dev.quorate.backup.snapshot.mvcc.LongTable;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.LongList;
import dev.quorate.restore.rescue.read.Message;
import dev.quorate.restore.rescue.read.RaftLog;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.List;

/// Compares a replay with what is known of the real history. A request with another outcome shifts
/// all later revisions, so the puts on surviving pages no longer reappear.
///
/// Values are compared only by length, because those on the pages may have flipped bits.
final class ReplayCheck implements AutoCloseable {

    private final LongTable puts = new LongTable();
    private final LongTable corrections = new LongTable();

    /// Groups of numbers that the two tables point to.
    private final LongList numbers;

    private final long after;
    private final long revision;
    private long firstMismatch = Long.MAX_VALUE;

    /// @param base the revision at which the replay began
    ReplayCheck(SnapshotFile replayed, long base, Arena arena) throws IOException {
        numbers = new LongList(arena);
        after = Math.max(base, replayed.state().compactRevision());
        revision = replayed.revision();
        for (var entry = replayed.entriesFrom(after + 1); entry.next(); ) {
            if (!entry.tombstone()) {
                puts.put(Bytes.of(entry.key()).hash(entry.main()), numbers.size());
                numbers.add(entry.valueLength());
                numbers.add(entry.version());
                numbers.add(entry.createRevision());
            }
        }
    }

    void compare(List<Database> databases) throws IOException {
        for (var database : databases) {
            for (long page = 0; page < database.pages().pages(); page++) {
                for (var record : database.leaf(page, after)) {
                    if (record.main() > after && record.main() <= revision && !record.tombstone()) {
                        compare(record);
                    }
                }
            }
        }
    }

    private void compare(KeyRecord record) throws IOException {
        int at = (int) puts.get(record.key().hash(record.main()), -1);
        long length = at < 0 ? -1 : numbers.get(at);
        // A put with `ignore_value` repeats the value of a placeholder.
        if (length != record.value().length() && length != Placeholders.MARK.length()) {
            firstMismatch = Math.min(firstMismatch, record.main());
        } else if (numbers.get(at + 1) != record.version()
                || numbers.get(at + 2) != record.createRevision()) {
            long generation = record.key().hash(numbers.get(at + 2));
            if (corrections.get(generation, -1) < 0) {
                corrections.put(generation, numbers.size());
                numbers.add(record.version() - numbers.get(at + 1));
                numbers.add(record.createRevision());
            }
        }
    }

    /// Requires that an entry has created the revision that a client later expected.
    void compare(RaftLog.Entry entry, long expected) {
        if (entry.request().puts().stream()
                .allMatch(put -> puts.get(put.key().hash(expected), -1) < 0)) {
            firstMismatch = Math.min(firstMismatch, expected);
        }
    }

    /// Returns the first revision that differs, or `Long.MAX_VALUE`.
    long firstMismatch() {
        return firstMismatch;
    }

    /// Writes an entry. A key whose earlier records the base lacked gets the version and create
    /// revision that a surviving record shows.
    void write(Entry entry, TreeWriter out) throws IOException {
        int at =
                corrections.isEmpty() || entry.tombstone() || entry.main() <= after
                        ? -1
                        : (int)
                                corrections.get(
                                        Bytes.of(entry.key()).hash(entry.createRevision()), -1);
        if (at < 0 || numbers.get(at + 1) > entry.main()) {
            int name = entry.revisionKeyLength();
            out.add(
                    entry.bytes(),
                    entry.dataOffset(),
                    name,
                    entry.dataEnd() - entry.dataOffset() - name);
            return;
        }
        out.add(
                KeyRecord.name(entry.main(), entry.sub()),
                new Message.Writer()
                        .bytes(1, entry.key())
                        .number(2, numbers.get(at + 1))
                        .number(3, entry.main())
                        .number(4, Math.max(1, entry.version() + numbers.get(at)))
                        .bytes(5, entry.value())
                        .number(6, entry.lease())
                        .toArray());
    }

    @Override
    public void close() {
        puts.close();
        corrections.close();
    }
}
