package dev.quorate.restore.rescue;

import dev.quorate.restore.rescue.RescueResult.Range;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.KeyRecord;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BiPredicate;

/// Fills holes with the records of any leaves in the files, in one ascending pass.
///
/// A leaf had every record of its range when it was written, and compaction only removes records.
/// So a record was superseded if another leaf spans its revision without it, and only the revisions
/// that no leaf spans are lost.
final class LoosePages {

    private static final int LEAVES_MAX = 2_000_000;
    private static final int OPEN_RECORDS_MAX = 200_000;
    private static final int RANGES_MAX = 10_000;

    private record Leaf(Database database, int page, long main, long sub) {}

    private final List<Leaf> leaves = new ArrayList<>();
    private final PriorityQueue<Deque<KeyRecord>> open =
            new PriorityQueue<>(Comparator.comparing(records -> records.element().name()));
    private final List<Range> lost = new ArrayList<>();
    private int next;
    private int openRecords;

    /// Whether a leaf spans the revisions between the last record and the next.
    private boolean spanned;

    /// @param holes tells whether a range of revisions, both inclusive, overlaps a hole
    LoosePages(List<Database> databases, BiPredicate<Long, Long> holes) {
        for (var database : databases) {
            for (int page = 0;
                    page < database.pages().pages() && leaves.size() < LEAVES_MAX;
                    page++) {
                var records = database.leaf(page, 0);
                if (!records.isEmpty()
                        && holes.test(records.getFirst().main(), records.getLast().main())) {
                    var first = records.getFirst();
                    leaves.add(new Leaf(database, page, first.main(), first.sub()));
                }
            }
        }
        leaves.sort(Comparator.comparingLong(Leaf::main).thenComparingLong(Leaf::sub));
    }

    /// Starts the pass again.
    void rewind() {
        open.clear();
        lost.clear();
        next = 0;
        openRecords = 0;
        spanned = false;
    }

    /// Passes on the records of the next hole.
    void fill(byte[] from, byte[] below, KeyRecord.Sink sink) throws IOException {
        var start = Bytes.of(from);
        var end = Bytes.of(below);
        KeyRecord previous = null;
        for (var record = peek();
                record != null && record.name().compareTo(end) < 0;
                record = peek()) {
            boolean gap = !spanned && !record.name().sameAs(start);
            int spanning = open.size();
            while (!open.isEmpty() && open.element().element().name().sameAs(record.name())) {
                var records = open.remove();
                records.remove();
                openRecords--;
                spanning--;
                if (!records.isEmpty()) {
                    open.add(records);
                }
            }
            spanned = !open.isEmpty();
            if (record.name().compareTo(start) >= 0) {
                if (gap) {
                    lose(from, previous, record.main(), record.sub());
                }
                if (spanning == 0) {
                    sink.accept(record);
                }
                previous = record;
            }
        }
        if (!spanned) {
            boolean withinRevision = !end.sameAs(Bytes.of(KeyRecord.name(end.number(), 0)));
            lose(from, previous, KeyRecord.main(below), withinRevision ? Long.MAX_VALUE : 0);
        }
    }

    /// Returns the lowest remaining record, after opening all leaves that span it.
    private @Nullable KeyRecord peek() {
        for (; next < leaves.size(); next++) {
            var leaf = leaves.get(next);
            if (!open.isEmpty()) {
                var lowest = open.element().element();
                if (leaf.main > lowest.main()
                        || (leaf.main == lowest.main() && leaf.sub > lowest.sub())) {
                    break;
                }
            }
            var records = new ArrayDeque<>(leaf.database.leaf(leaf.page, 0));
            if (openRecords < OPEN_RECORDS_MAX && !records.isEmpty()) {
                openRecords += records.size();
                open.add(records);
            }
        }
        return open.isEmpty() ? null : open.element().element();
    }

    /// Records the revisions between two surviving records as lost. A transaction with several
    /// records may have had more.
    private void lose(byte[] from, @Nullable KeyRecord previous, long main, long sub) {
        if (previous != null && previous.main() == main && previous.sub() + 1 == sub) {
            return;
        }
        long first;
        if (previous == null) {
            first = Math.max(2, KeyRecord.main(from));
        } else if (previous.sub() == 0) {
            first = Math.min(previous.main() + 1, main);
        } else {
            first = Math.min(previous.main(), main);
        }
        long last = sub == 0 ? main - 1 : main;
        if (first > last) {
            return;
        }
        if (!lost.isEmpty() && (lost.getLast().to() + 1 >= first || lost.size() == RANGES_MAX)) {
            first = lost.removeLast().from();
        }
        lost.add(new Range(first, last));
    }

    /// Returns the revisions of the holes so far that no leaf spans.
    List<Range> lost() {
        return List.copyOf(lost);
    }
}
