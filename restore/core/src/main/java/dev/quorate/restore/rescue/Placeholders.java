package dev.quorate.restore.rescue;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.snapshot.bolt.TreeWriter;
import dev.quorate.backup.snapshot.mvcc.LongTable;
import dev.quorate.restore.rescue.Anchors.Anchor;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.KeyRecord;
import dev.quorate.restore.rescue.read.Message;
import dev.quorate.restore.rescue.read.RaftLog;
import dev.quorate.restore.rescue.read.RaftRequest;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.LongPredicate;

/// Stand-ins for the keys and leases that later requests depend on and an incomplete base lacks.
///
/// One request with another outcome shifts all later revisions, so that every later guard fails.
/// The revisions between two anchors show how many of the requests on lacking keys succeeded, and
/// the stand-ins make that many succeed. Counting the other requests is only an estimate: etcd
/// applies them, and [ReplayCheck] tests the result.
final class Placeholders implements AutoCloseable {

    /// The value of every placeholder, and the start of the key that stands for a lease's keys.
    static final String MARK = "\377\377quorate placeholder ";

    private static final int COUNT_MAX = 300_000;

    /// Sorts placeholders after the real records of their revision.
    private static final long FIRST_SUB = 1L << 40;

    private static final long UNKNOWN = -1;
    private static final long DOUBTFUL = -2;
    private static final long REVOKED = Long.MIN_VALUE / 2;

    /// @param version 0 for a tombstone
    private record Placeholder(Bytes key, long revision, long version, long lease) {}

    /// A request whose outcome depends on what the base lacks, and what gives it each outcome.
    private record Guess(Bytes key, @Nullable Placeholder succeeds, @Nullable Placeholder fails) {}

    /// By key: the highest revision before the anchor that a guard expects, or 0.
    private final LongTable expected = new LongTable();

    /// The keys with a guard that expects a later revision, so that a write has succeeded.
    private final LongTable written = new LongTable();

    /// By key: the revision that the next guard must reach, or 0 if the key is deleted.
    private final LongTable revisions = new LongTable();

    private final LongTable leaseOfKey = new LongTable();
    private final LongTable keysOfLease = new LongTable();

    private final List<Guess> guesses = new ArrayList<>();

    /// What would let a request succeed that probably did not: a revocation, a delete without a
    /// guard, or a create of a doubtful key.
    private final List<Placeholder> unlikely = new ArrayList<>();

    private final PriorityQueue<Placeholder> chosen =
            new PriorityQueue<>(
                    Comparator.comparingLong(Placeholder::revision)
                            .thenComparing(Placeholder::key));
    private final NavigableSet<Long> leases = Contents.noLeases();
    private final Set<Long> unproven = new HashSet<>();
    private final RaftLog log;
    private final Anchor anchor;
    private final long before;
    private long sub = FIRST_SUB;

    Placeholders(RaftLog log, Anchor anchor) throws IOException {
        this.log = log;
        this.anchor = anchor;
        before = anchor.revision() - 1;
        for (int at = log.countUpTo(anchor.index() - 1); at < log.size(); at++) {
            var request = log.get(at).request();
            for (var guard : request.guards()) {
                long key = guard.key().hash(0);
                long revision = guard.target() == RaftRequest.Target.VERSION ? 0 : guard.expected();
                if (revision > before) {
                    written.put(key, 1);
                }
                // No key has revision 1.
                boolean lacking = revision > 1 && written.get(key, 0) == 0;
                expected.put(key, Math.max(expected.get(key, 0), lacking ? revision : 0));
            }
            for (var delete : request.deletes()) {
                expected.put(delete.key().hash(0), expected.get(delete.key().hash(0), 0));
            }
        }
    }

    /// Takes note of the next record of the base. A doubtful one does not decide whether a create
    /// succeeds.
    void found(KeyRecord record, boolean certain) throws IOException {
        long key = record.key().hash(0);
        long wanted = expected.get(key, Long.MAX_VALUE);
        if (record.main() >= wanted) {
            if (record.tombstone()) {
                revisions.put(key, 0);
            } else if (certain || wanted > 0) {
                revisions.put(key, record.main());
            } else {
                revisions.put(key, DOUBTFUL);
            }
        }
        attach(key, record.lease());
    }

    private void attach(long key, long lease) throws IOException {
        long old = leaseOfKey.get(key, 0);
        if (old != lease) {
            keysOfLease.put(hash(old), keysOfLease.get(hash(old), 0) - 1);
            keysOfLease.put(hash(lease), keysOfLease.get(hash(lease), 0) + 1);
            leaseOfKey.put(key, lease);
        }
    }

    private static long hash(long lease) {
        return Bytes.EMPTY.hash(lease);
    }

    /// Chooses the placeholders, after [#found] has seen the whole base.
    ///
    /// @param lost whether the base may lack a record at a revision
    /// @param leasesLost whether the base has no `lease` bucket
    void choose(Anchors anchors, LongPredicate lost, boolean leasesLost) throws IOException {
        long revision = anchor.revision();
        try (var known = new LongTable()) {
            for (int at = 0; at < log.size() && count() < COUNT_MAX; at++) {
                var entry = log.get(at);
                var request = entry.request();
                long lease = request.number();
                boolean replayed = entry.index() >= anchor.index();
                if (request.kind()
                        == (replayed ? RaftRequest.Kind.GRANT : RaftRequest.Kind.REVOKE)) {
                    known.put(hash(lease), 1);
                }
                if (!replayed || !request.writes()) {
                    continue;
                }
                var own =
                        anchors.firstAfter(entry.index() - 1)
                                .filter(next -> next.index() == entry.index());
                if (own.isPresent()) {
                    settle(own.get().revision() - revision, true);
                    revision = own.get().revision();
                }
                if (request.kind() == RaftRequest.Kind.REVOKE) {
                    // A revocation creates a revision only if the lease has keys.
                    boolean hasKeys = keysOfLease.get(hash(lease), 0) > 0;
                    if (known.get(hash(lease), 0) == 0 && leases.add(lease) && !hasKeys) {
                        var key = Bytes.of((MARK + lease).getBytes(ISO_8859_1));
                        unlikely.add(new Placeholder(key, before, 1, lease));
                    }
                    revision += hasKeys ? 1 : 0;
                    keysOfLease.put(hash(lease), REVOKED);
                    continue;
                }
                revision += counts(request, own.isPresent(), lost) ? 1 : 0;
                request.puts().stream()
                        .map(RaftRequest.Put::lease)
                        .filter(id -> leasesLost && id != 0 && known.get(hash(id), 0) == 0)
                        .forEach(leases::add);
            }
        }
        settle(guesses.size(), false);
    }

    private int count() {
        return chosen.size() + leases.size() + unlikely.size() + guesses.size() + unproven.size();
    }

    /// Returns whether a put, delete or transaction creates a revision, unless that is a guess.
    private boolean counts(RaftRequest request, boolean succeeded, LongPredicate lost)
            throws IOException {
        boolean counts = true;
        long reached = before + 1;
        if (request.guards().size() == 1) {
            var guard = request.guards().getFirst();
            long number = guard.expected();
            long current = current(guard.key());
            boolean exact = guard.target() == RaftRequest.Target.MOD_REVISION;
            if (current < 0 && lacks(guard, lost)) {
                counts = succeeded || written.get(guard.key().hash(0), 0) > 0;
                guess(request, guard, counts);
            } else if (!succeeded
                    && (current < 0
                            || (number == 0) != (current == 0)
                            || (exact && number < current))) {
                return false;
            }
            reached = Math.max(reached, exact ? number + 1 : 0);
        } else if (request.puts().isEmpty() && request.deletes().getFirst().end().length() == 0) {
            var key = request.deletes().getFirst().key();
            counts = current(key) > 0 || current(key) == DOUBTFUL;
            if (current(key) == UNKNOWN) {
                unlikely.add(new Placeholder(key, before, 1, 0));
            }
        }
        for (var delete : request.deletes()) {
            revisions.put(delete.key().hash(0), 0);
            attach(delete.key().hash(0), 0);
        }
        for (var put : request.puts()) {
            revisions.put(put.key().hash(0), reached);
            attach(put.key().hash(0), put.lease());
        }
        return counts;
    }

    private long current(Bytes key) {
        boolean revoked = keysOfLease.get(hash(leaseOfKey.get(key.hash(0), 0)), 0) < REVOKED / 2;
        return revoked ? 0 : revisions.get(key.hash(0), UNKNOWN);
    }

    /// Returns whether a guard may be right about a key that the base lacks. A guard below the
    /// highest for its key is from a client with an outdated copy.
    private boolean lacks(RaftRequest.Guard guard, LongPredicate lost) {
        long number = guard.expected();
        return guard.target() == RaftRequest.Target.VERSION
                ? number >= 0 && number <= before
                : number == expected.get(guard.key().hash(0), 0)
                        && (number == 0 || lost.test(number));
    }

    private void guess(RaftRequest request, RaftRequest.Guard guard, boolean succeeded) {
        var key = guard.key();
        long number = guard.expected();
        boolean version = guard.target() == RaftRequest.Target.VERSION;
        // The estimates assume that the key gets the request's lease either way.
        long lease = request.puts().isEmpty() ? 0 : request.puts().getFirst().lease();
        var other = new Placeholder(key, before, version ? number + 1 : 1, lease);
        var match = new Placeholder(key, version ? before : number, version ? number : 1, 0);
        Guess guess;
        if (number > 0) {
            guess = new Guess(key, match, number == before ? null : other);
        } else if (current(key) == DOUBTFUL) {
            guess = new Guess(key, new Placeholder(key, before, 0, 0), null);
        } else {
            guess = new Guess(key, null, other);
        }
        if (succeeded) {
            add(guess.succeeds());
        } else if (guess.succeeds() != null && guess.succeeds().version() == 0) {
            unlikely.add(guess.succeeds());
        } else {
            // If a delete is wrongly made to fail, the next create of its key fails too.
            guesses.add(request.puts().isEmpty() ? 0 : guesses.size(), guess);
        }
    }

    /// Lets a number of the open guesses succeed, and then the unlikely requests.
    ///
    /// @param counted whether an anchor has given the number
    private void settle(long successes, boolean counted) {
        boolean decided =
                counted && (successes <= 0 || successes >= guesses.size() + unlikely.size());
        for (int i = 0; i < guesses.size(); i++) {
            add(i < successes ? guesses.get(i).succeeds() : guesses.get(i).fails());
            if (!decided) {
                unproven.add(guesses.get(i).key().hash(0));
            }
        }
        for (int i = 0; i < Math.min(unlikely.size(), successes - guesses.size()); i++) {
            add(unlikely.get(i));
            if (!decided) {
                unproven.add(unlikely.get(i).key().hash(0));
            }
        }
        guesses.clear();
        unlikely.clear();
    }

    private void add(@Nullable Placeholder next) {
        if (next != null
                && next.key().length() > 0
                && next.key().length() < 1 << 20
                && before > 0) {
            chosen.add(next);
            if (next.lease() != 0) {
                leases.add(next.lease());
            }
        }
    }

    /// Returns the hashes of the keys whose value depends on an unproven guess.
    Set<Long> doubtful() {
        return unproven;
    }

    /// Writes the remaining placeholders below a revision, and returns their number.
    int writeBelow(long revision, TreeWriter out) throws IOException {
        int count = 0;
        for (; !chosen.isEmpty() && chosen.element().revision() < revision; count++) {
            var next = chosen.remove();
            var name = KeyRecord.name(next.revision(), sub++);
            var fields = new Message.Writer().bytes(1, next.key().copy(Integer.MAX_VALUE));
            if (next.version() == 0) {
                name = ByteBuffer.allocate(name.length + 1).put(name).put((byte) 't').array();
            } else {
                fields.number(2, next.revision())
                        .number(3, next.revision())
                        .number(4, next.version())
                        .bytes(5, MARK.getBytes(ISO_8859_1))
                        .number(6, next.lease());
            }
            out.add(name, fields.toArray());
        }
        return count;
    }

    NavigableSet<Long> leases() {
        return leases;
    }

    /// Frees the tables. The chosen placeholders remain.
    @Override
    public void close() {
        List.of(expected, written, revisions, leaseOfKey, keysOfLease).forEach(LongTable::close);
    }
}
