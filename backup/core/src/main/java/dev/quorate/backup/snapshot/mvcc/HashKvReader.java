package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.function.LongPredicate;

/// Computes HashKV for any revision and compact revision. It takes one pass without compaction, and
/// otherwise one pass to index the newest entries and one to compute the hash.
public final class HashKvReader {

    private final EntryHistory history;
    private final long seed;

    public HashKvReader(EntryHistory history, long seed) {
        this.history = history;
        this.seed = seed;
    }

    /// Computes the hash, or explains why the history does not allow it.
    ///
    /// @param lastRevision the history's last revision
    /// @param compacted the revision up to which the history may be incomplete, or -1
    public HashKv compute(long revision, long compactRevision, long lastRevision, long compacted)
            throws IOException, InterruptedException {
        if (revision < 0 || revision > lastRevision) {
            return new HashKv.NotComparable(
                    "the history ends at revision %d, before %d".formatted(lastRevision, revision));
        }
        if (Math.max(compactRevision, 0) < Math.max(compacted, 0)) {
            return new HashKv.NotComparable(
                    "the history is compacted at revision %d, after %d"
                            .formatted(compacted, compactRevision));
        }
        if (revision < compactRevision) {
            return new HashKv.NotComparable(
                    "revision %d is below the compact revision %d"
                            .formatted(revision, compactRevision));
        }
        return hash(revision, compactRevision);
    }

    private HashKv.Hash hash(long revision, long compactRevision)
            throws IOException, InterruptedException {
        if (compactRevision <= 0) {
            int value = sum(revision, compactRevision, entry -> true);
            return new HashKv.Hash(revision, compactRevision, value, value);
        }
        try (var arena = Arena.ofConfined()) {
            var kept = newestPuts(revision, arena);
            if (!kept.isEmpty()) {
                int value = sum(revision, compactRevision, kept::contains);
                return new HashKv.Hash(revision, compactRevision, value, value);
            }
        }
        return new HashKv.Hash(
                revision,
                compactRevision,
                hashWithoutLiveKeys(revision, compactRevision),
                sum(revision, compactRevision, entry -> false));
    }

    /// Handles a revision at which no key exists. etcd then filters nothing (`kvHasher` checks the
    /// length of its keep set), so the hash covers whatever a finished compaction leaves in the
    /// file.
    public int hashWithoutLiveKeys(long revision, long compactRevision)
            throws IOException, InterruptedException {
        try (var arena = Arena.ofConfined()) {
            var kept = newestPuts(compactRevision, arena);
            return sum(revision, compactRevision, kept::contains);
        }
    }

    /// Returns the positions of the puts that are the newest entry of their key at a revision.
    public OffHeapBitSet newestPuts(long revision, Arena arena)
            throws IOException, InterruptedException {
        try (var index = index(revision)) {
            return index.newestPuts(arena);
        }
    }

    /// @param kept selects, by position, the included entries at or below the compact revision
    int sum(long revision, long compactRevision, LongPredicate kept)
            throws IOException, InterruptedException {
        var sum = new HashKvSum(compactRevision, kept);
        history.forEachUpTo(revision, sum::add);
        return sum.value();
    }

    private KeyIndex index(long revision) throws IOException, InterruptedException {
        var index = new KeyIndex(seed);
        try {
            history.forEachUpTo(revision, index::record);
        } catch (Throwable e) {
            index.close();
            throw e;
        }
        return index;
    }
}
