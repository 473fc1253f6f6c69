package dev.quorate.restore.rescue.read;

import dev.quorate.backup.snapshot.bolt.FileBytes;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The readable entries of one member's log, or of several merged logs. Indexes ascend and may have
/// gaps.
public final class RaftLog {

    /// Raft's order of logs: by the last term, and then by the last index.
    public static final Comparator<RaftLog> ORDER =
            Comparator.comparingLong((RaftLog log) -> log.lastTerm)
                    .thenComparingLong(log -> log.lastIndex);

    private static final int OFFSET_BITS = 44;
    private static final long INDEX_MAX = 1L << 60;

    /// @param data the encoded request, or the change of membership
    public record Entry(long index, long term, Bytes data) {

        public RaftRequest request() {
            return RaftRequest.of(data);
        }
    }

    private final List<FileBytes> files = new ArrayList<>();
    private final LongList indexes;

    /// For each entry, the number of its file and the offset of its frame.
    private final LongList places;

    private long memberId;
    private long clusterId;
    private long commit;
    private long snapshot;
    private long lastIndex;
    private long lastTerm;
    private boolean interrupted;
    private boolean bootstrapDamaged;
    private boolean restored;
    private boolean complete;

    RaftLog(Arena arena) {
        indexes = new LongList(arena);
        places = new LongList(arena);
    }

    /// The result of reading one file.
    ///
    /// @param damagedAt the offset of the first damage that valid records follow, or -1
    /// @param end the end of the last valid record
    /// @param torn whether anything but zeros follows it
    record Reading(long damagedAt, long end, boolean torn) {}

    /// Adds the records of the next file.
    Reading read(FileBytes bytes) throws IOException {
        files.add(bytes);
        var file = new WalFile(bytes);
        long damagedAt = -1;
        long end = 0;
        for (var frame = file.next(); frame != null; frame = file.next()) {
            if (!add(frame, file.skipped()) || file.skipped()) {
                damagedAt = damagedAt < 0 ? end : damagedAt;
            }
            end = frame.end();
        }
        boolean torn = end == 0 || !file.restIsEmpty();
        interrupted |= torn;
        // etcd preallocates its files. It removes that space when it cuts off a torn record or
        // begins the next file, so a newest file without it has lost its continuation.
        complete = !interrupted && end < bytes.length();
        return new Reading(damagedAt, end, torn);
    }

    /// Returns false if the record is invalid. The checksum does not cover its type.
    private boolean add(WalFile.Frame frame, boolean afterDamage) {
        interrupted |= afterDamage;
        var fields = new Message(frame.data());
        long first = fields.number(1);
        long second = fields.number(2);
        long third = fields.number(3);
        if (frame.type() == WalFile.ENTRY && first <= 1 && valid(second) && valid(third)) {
            addEntry(third, second, (files.size() - 1L) << OFFSET_BITS | frame.offset());
        } else if (frame.type() == WalFile.HARD_STATE && !fields.has(4)) {
            commit = valid(third) ? third : commit;
        } else if (frame.type() == WalFile.SNAPSHOT && !fields.has(4)) {
            addSnapshot(first, second);
        } else if (frame.type() == WalFile.METADATA && fields.highest() == 2) {
            memberId = first;
            clusterId = second;
        } else if (frame.type() != WalFile.CHECKSUM) {
            interrupted = true;
            return false;
        }
        return true;
    }

    private static boolean valid(long number) {
        return number > 0 && number < INDEX_MAX;
    }

    private void addEntry(long index, long term, long place) {
        // An entry replaces the one with its index and all later ones.
        if (index <= lastIndex) {
            dropAfter(index - 1);
        }
        // The lost records may have replaced entries that were not committed.
        if (size() > 0
                && (interrupted || index != indexes.get(size() - 1) + 1)
                && get(size() - 1).term() != term) {
            dropAfter(commit);
        }
        bootstrapDamaged |= interrupted && lastTerm <= 1;
        interrupted = false;
        indexes.add(index);
        places.add(place);
        lastIndex = index;
        lastTerm = term;
    }

    private void addSnapshot(long index, long term) {
        if (!valid(index) || !valid(term)) {
            return;
        }
        // Term 1 has only the first members' entries, so only a restore takes a snapshot in it.
        restored |= term == 1;
        snapshot = Math.max(snapshot, index);
        if (index > lastIndex || find(index).filter(entry -> entry.term() != term).isPresent()) {
            // The leader has sent this snapshot, and it replaces entries that were not committed.
            dropAfter(term == lastTerm ? index : Math.min(commit, index - 1));
            lastIndex = index;
            lastTerm = term;
        }
    }

    private void dropAfter(long index) {
        indexes.truncate(indexes.countUpTo(index));
        places.truncate(indexes.size());
    }

    /// Continues with the most recent log, and fills its gaps with entries of the other logs that
    /// it does not contradict.
    public static RaftLog merge(List<RaftLog> logs, Arena arena) {
        var ranked =
                logs.stream().sorted(ORDER.thenComparing(log -> log.complete).reversed()).toList();
        var merged = ranked.getFirst();
        for (var other : ranked.subList(1, ranked.size())) {
            merged = merged.filledFrom(other, arena);
        }
        return merged;
    }

    private RaftLog filledFrom(RaftLog other, Arena arena) {
        var merged = new RaftLog(arena);
        merged.files.addAll(files);
        merged.files.addAll(other.files);
        int count = other.indexes.countUpTo(Math.min(lastIndex, other.lastAgreedWith(this)));
        for (int own = 0, theirs = 0; own < size() || theirs < count; ) {
            long ownIndex = own < size() ? indexes.get(own) : Long.MAX_VALUE;
            long theirIndex = theirs < count ? other.indexes.get(theirs) : Long.MAX_VALUE;
            merged.indexes.add(Math.min(ownIndex, theirIndex));
            merged.places.add(
                    ownIndex <= theirIndex
                            ? places.get(own++)
                            : other.places.get(theirs) + ((long) files.size() << OFFSET_BITS));
            theirs += theirIndex <= ownIndex ? 1 : 0;
        }
        merged.commit = Math.max(commit, other.commit);
        merged.lastIndex = lastIndex;
        merged.lastTerm = lastTerm;
        merged.complete = complete;
        merged.restored = restored || other.restored;
        merged.bootstrapDamaged = !fromStart() && !other.fromStart();
        return merged;
    }

    /// Returns the last index up to which this log is committed or confirmed by a log that is at
    /// least as recent. Later entries belong to a term that was superseded.
    public long lastAgreedWith(RaftLog recent) {
        for (int at = size() - 1; at >= 0 && indexes.get(at) > commit; at--) {
            var entry = get(at);
            if (entry.term() == recent.lastTerm
                    || recent.find(entry.index())
                            .filter(e -> e.term() == entry.term())
                            .isPresent()) {
                return at == size() - 1 ? lastIndex : entry.index();
            }
        }
        return size() > 0 && indexes.get(size() - 1) == lastIndex ? commit : lastIndex;
    }

    /// Returns whether two logs differ in an entry that Raft would keep identical.
    boolean conflictsWith(RaftLog other) {
        return entries(0, commit)
                .anyMatch(entry ->
                        other.find(entry.index())
                                .filter(same -> same.term() == entry.term() && same.term() > 1)
                                .filter(same -> !same.data().sameAs(entry.data()))
                                .isPresent());
    }

    /// Returns whether two logs have committed a common request, and agree wherever both have
    /// committed an entry. Every request has an ID with the time in it (`pkg/idutil`), so no other
    /// bootstrap repeats it. Term 1 is the same in every bootstrap.
    boolean sharesHistoryWith(RaftLog other) {
        boolean shared = false;
        int committed = countUpTo(Math.min(commit, other.commit));
        for (int at = 0; at < committed; at++) {
            Entry own = get(at);
            Optional<Entry> theirs = other.find(own.index());
            if (theirs.isEmpty()) {
                continue;
            }
            if (theirs.get().term() != own.term()) {
                return false;
            }
            if (own.term() > 1) {
                if (!theirs.get().data().sameAs(own.data())) {
                    return false;
                }
                shared |= own.data().length() > 0;
            }
        }
        return shared;
    }

    public int size() {
        return indexes.size();
    }

    /// Returns the entry at a position, from 0.
    public Entry get(int position) {
        long place = places.get(position);
        var frame =
                WalFile.frame(
                        files.get((int) (place >>> OFFSET_BITS)), place & (1L << OFFSET_BITS) - 1);
        var fields = new Message(frame == null ? Bytes.EMPTY : frame.data());
        return new Entry(indexes.get(position), fields.number(2), fields.bytes(4));
    }

    /// Returns the number of entries up to an index.
    public int countUpTo(long index) {
        return indexes.countUpTo(index);
    }

    public Optional<Entry> find(long index) {
        int count = countUpTo(index);
        return count > 0 && indexes.get(count - 1) == index
                ? Optional.of(get(count - 1))
                : Optional.empty();
    }

    /// Returns the entries after one index, up to and including another.
    public Stream<Entry> entries(long after, long last) {
        return IntStream.range(countUpTo(after), countUpTo(last)).mapToObj(this::get);
    }

    /// Returns the last index that follows an index without a gap, or else that index.
    public long reach(long after) {
        long reach = after;
        for (int at = countUpTo(after); at < size() && indexes.get(at) == reach + 1; at++) {
            reach++;
        }
        return reach;
    }

    /// Returns the first index that precedes an index without a gap, or else that index.
    public long runStart(long index) {
        long start = index;
        for (int at = countUpTo(index - 1) - 1; at >= 0 && indexes.get(at) == start - 1; at--) {
            start--;
        }
        return start;
    }

    /// Returns whether the log has every write of its cluster up to the first gap. The log of a
    /// restored cluster also starts at index 1, but lacks the restored keys.
    public boolean fromStart() {
        return find(1).isPresent() && !restored && !bootstrapDamaged;
    }

    public boolean restored() {
        return restored;
    }

    /// Returns whether nothing suggests that the end of the log is missing.
    public boolean complete() {
        return complete && commit <= lastIndex;
    }

    /// Returns the index of the last entry, or of a later snapshot from the leader.
    public long lastIndex() {
        return lastIndex;
    }

    /// Returns the stored commit index. etcd does not sync it, so it can lag behind acknowledged
    /// writes (`wal/wal.go`, `Save`).
    public long commit() {
        return commit;
    }

    /// Returns the index of the newest Raft snapshot that etcd would start from, or 0.
    long snapshot() {
        return snapshot <= commit ? snapshot : 0;
    }

    /// Returns 0 if it is unknown.
    public long memberId() {
        return memberId;
    }

    /// Returns 0 if it is unknown.
    public long clusterId() {
        return clusterId;
    }
}
