package dev.quorate.restore.rescue;

import dev.quorate.backup.snapshot.mvcc.LongTable;
import dev.quorate.restore.rescue.read.Database;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.LongList;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.Request;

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

    private static final long NONE = -1;
    private static final long SEVERAL = -2;

    private final RaftLog log;
    private final LongList indexes;
    private final LongList revisions;

    /// For each position in the log, the number of earlier puts and deletes, and of revocations.
    private final LongList writes;

    private final LongList revocations;

    Anchors(RaftLog log, List<Database> databases, Arena arena) throws IOException {
        this.log = log;
        indexes = new LongList(arena);
        revisions = new LongList(arena);
        writes = new LongList(arena);
        revocations = new LongList(arena);
        // By position: a revision from a record, or the negative of one from a guard.
        var found = new LongList(arena);
        try (var puts = new LongTable()) {
            readLog(puts, found);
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

    private void readLog(LongTable puts, LongList found) throws IOException {
        writes.add(0);
        revocations.add(0);
        try (var writers = new LongTable();
                var expected = new LongTable()) {
            for (int at = 0; at < log.size(); at++) {
                var request = log.get(at).request();
                boolean revokes = request.kind() == Request.Kind.REVOKE;
                writes.add(writes.get(at) + (request.writes() && !revokes ? 1 : 0));
                revocations.add(revocations.get(at) + (revokes ? 1 : 0));
                found.add(0);
                boolean stale = false;
                for (var guard : request.guards()) {
                    long key = guard.key().hash(0);
                    long revision = guard.expected();
                    if (guard.target() != Request.Target.MOD_REVISION
                            || revision <= 0
                            || revision >= KeyRecord.REVISION_MAX) {
                        continue;
                    }
                    if (revision <= expected.get(key, 0)) {
                        stale = true;
                    } else {
                        long writer = writers.get(key, NONE);
                        if (writer >= 0) {
                            found.set((int) writer, -revision);
                        }
                        writers.put(key, NONE);
                        expected.put(key, revision);
                    }
                }
                for (var put : request.puts()) {
                    long key = put.key().hash(0);
                    long both = put.value().hash(key);
                    puts.put(both, puts.get(both, NONE) == NONE ? at : SEVERAL);
                    if (!stale) {
                        writers.put(key, at);
                    }
                }
            }
        }
    }

    private void select(LongList found) {
        int previous = -1;
        for (int at = 0; at < found.size(); at++) {
            if (found.get(at) == 0) {
                continue;
            }
            if (previous >= 0) {
                long distance = Math.abs(found.get(at)) - Math.abs(found.get(previous));
                long certain = writes.get(at) - writes.get(previous);
                long possible = certain + revocations.get(at) - revocations.get(previous);
                // Two records allow for failed requests between them. A guard may be wrong itself.
                long least = found.get(at) > 0 && found.get(previous) > 0 ? 1 : certain;
                if (distance >= least && distance <= possible) {
                    add(previous, Math.abs(found.get(previous)));
                    add(at, Math.abs(found.get(at)));
                }
            }
            previous = at;
        }
    }

    private void add(int position, long revision) {
        if (revisions.size() == 0 || revision > revisions.get(revisions.size() - 1)) {
            indexes.add(log.get(position).index());
            revisions.add(revision);
        }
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

    /// Returns by how much the revisions between the anchors around an entry exceed the puts and
    /// deletes there, or -1 without such anchors.
    long surplus(long index) {
        int next = indexes.countUpTo(index);
        if (next == 0 || next == indexes.size()) {
            return -1;
        }
        return revisions.get(next)
                - revisions.get(next - 1)
                - writes.get(log.countUpTo(indexes.get(next) - 1))
                + writes.get(log.countUpTo(indexes.get(next - 1) - 1));
    }
}
