package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.mvcc.LongTable;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.LongList;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.RaftRequest;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The log entries whose revisions are known. The log stores requests, and no revisions.
///
/// A surviving record ties a revision to the only entry with its key and value. So does a
/// transaction that expects the revision of a key's previous write, as those of Kubernetes do.
/// Either can mislead, so an anchor counts only if the writes up to its neighbor agree with it.
final class Anchors {

    /// A replay that begins with this entry must create this revision next.
    record Anchor(long index, long revision) {}

    /// Defers the search, which reads all pages and the whole log.
    interface Source {
        Anchors get() throws IOException;
    }

    private static final long NONE = -1;
    private static final long SEVERAL = -2;

    private final RaftLog log;
    private final LongList indexes;
    private final LongList revisions;

    /// For each position in the log, the number of earlier requests that probably created a
    /// revision, and of those that may have: revocations, and requests with an outdated guard.
    private final LongList writes;

    private final LongList unlikely;

    Anchors(RaftLog log, List<Database> databases, Arena arena) throws IOException {
        this.log = log;
        indexes = new LongList(arena);
        revisions = new LongList(arena);
        writes = new LongList(arena);
        unlikely = new LongList(arena);
        // By position: a revision from a record, or the negative of one from a guard.
        var found = new LongList(arena);
        try (var puts = new LongTable()) {
            readLog(puts, found, new LongList(arena));
            for (var database : databases) {
                for (long page = 0; page < database.pages().pages(); page++) {
                    for (var record : database.leaf(page, 0)) {
                        long at = puts.get(record.value().hash(record.key().hash(0)), NONE);
                        if (at >= 0 && !record.tombstone()) {
                            found.set((int) at, Math.max(found.get((int) at), record.main()));
                        }
                    }
                }
            }
        }
        select(found);
    }

    /// @param earlier by position: the previous write of the same key
    private void readLog(LongTable puts, LongList found, LongList earlier) throws IOException {
        writes.add(0);
        unlikely.add(0);
        try (var writers = new LongTable();
                var expected = new LongTable()) {
            for (int at = 0; at < log.size(); at++) {
                var request = log.get(at).request();
                boolean revokes = request.kind() == RaftRequest.Kind.REVOKE;

                found.add(0);
                earlier.add(NONE);
                boolean stale = false;
                for (var guard : request.guards()) {
                    long key = guard.key().hash(0);
                    long revision = guard.expected();
                    if (guard.target() != RaftRequest.Target.MOD_REVISION
                            || revision <= 0
                            || revision >= KeyRecord.REVISION_MAX) {
                        continue;
                    }
                    if (revision <= expected.get(key, 0)) {
                        stale = true;
                    } else {
                        // Any write since the last guard may be the one that succeeded.
                        for (long writer = writers.get(key, NONE);
                                writer >= 0 && found.get((int) writer) == 0;
                                writer = earlier.get((int) writer)) {
                            found.set((int) writer, -revision);
                        }
                        writers.put(key, NONE);
                        expected.put(key, revision);
                    }
                }
                writes.add(writes.get(at) + (request.writes() && !revokes && !stale ? 1 : 0));
                unlikely.add(unlikely.get(at) + (revokes || stale ? 1 : 0));
                for (var put : request.puts()) {
                    long key = put.key().hash(0);
                    long both = put.value().hash(key);
                    puts.put(both, puts.get(both, NONE) == NONE ? at : SEVERAL);
                    if (!stale) {
                        earlier.set(at, writers.get(key, NONE));
                        writers.put(key, at);
                    }
                }
            }
        }
    }

    private void select(LongList found) {
        int previous = -1;
        int accepted = -1;
        for (int at = 0; at < found.size(); at++) {
            if (found.get(at) == 0) {
                continue;
            }
            // A series begins with two records, or with two guards that fit exactly.
            if (accepted >= 0 && fits(found, accepted, at, false)) {
                accepted = add(at, found) ? at : accepted;
            } else if (previous >= 0
                    && fits(found, previous, at, found.get(at) < 0 || found.get(previous) < 0)) {
                if (accepted < 0) {
                    at = earliest(found, previous);
                } else {
                    add(previous, found);
                }
                accepted = add(at, found) ? at : accepted;
            }
            previous = at;
        }
    }

    /// Extends the first series backward.
    private int earliest(LongList found, int known) {
        int first = known;
        for (int at = known - 1; at >= 0; at--) {
            first = found.get(at) != 0 && fits(found, at, first, false) ? at : first;
        }
        return first;
    }

    /// @param exactly whether the likely writes between the two must all have succeeded
    private boolean fits(LongList found, int first, int second, boolean exactly) {
        long distance = Math.abs(found.get(second)) - Math.abs(found.get(first));
        long likely = writes.get(second) - writes.get(first);
        return distance >= (exactly ? Math.max(1, likely) : 1)
                && distance <= likely + unlikely.get(second) - unlikely.get(first);
    }

    private boolean add(int position, LongList found) {
        long revision = Math.abs(found.get(position));
        if (revisions.size() > 0 && revision <= revisions.get(revisions.size() - 1)) {
            return false;
        }
        indexes.add(log.get(position).index());
        revisions.add(revision);
        return true;
    }

    private Optional<Anchor> get(int at) {
        return at < 0 || at >= indexes.size()
                ? Optional.empty()
                : Optional.of(new Anchor(indexes.get(at), revisions.get(at)));
    }

    Optional<Anchor> lastUpTo(long revision) {
        return get(revisions.countUpTo(revision) - 1);
    }

    Optional<Anchor> firstAbove(long revision) {
        return get(revisions.countUpTo(revision));
    }

    Optional<Anchor> firstAfter(long index) {
        return get(indexes.countUpTo(index));
    }

    /// Returns the anchors above a revision, up to and including an index.
    Stream<Anchor> between(long revision, long lastIndex) {
        return IntStream.range(revisions.countUpTo(revision), indexes.countUpTo(lastIndex))
                .mapToObj(at -> get(at).orElseThrow());
    }
}
