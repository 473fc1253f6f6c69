package dev.quorate.backup.snapshot.mvcc;

import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;

/// A compaction that is applied while a file is written (`mvcc/key_index.go` and
/// `mvcc/kvstore_compaction.go` of etcd 3.4 to 3.7). Of the entries up to the revision, it keeps
/// only each live key's newest put, and tombstones at exactly that revision if etcd would keep
/// them.
///
/// @param revision 0 for no compaction
/// @param bumped whether the revision is a bump marker after all entries
public record Compaction(long revision, TombstoneRule tombstoneRule, boolean bumped) {

    public static final Compaction NONE = new Compaction(0, TombstoneRule.KEPT, false);

    /// @throws RebuildException if the revision would overflow
    public static Compaction bump(long revision, long revisions) throws RebuildException {
        if (revision > Long.MAX_VALUE - 1 - revisions) {
            throw new RebuildException(
                    RebuildException.Reason.COMPACTION_OUT_OF_RANGE,
                    "cannot bump revision %d by %d: the result is too large"
                            .formatted(revision, revisions));
        }
        return new Compaction(revision + revisions, TombstoneRule.KEPT, true);
    }

    /// Returns whether an entry survives the compaction.
    ///
    /// @param number the entry's position in the history, from 1
    /// @param newest the positions of each key's newest put up to the compaction
    public boolean keeps(Entry entry, long number, OffHeapBitSet newest) {
        return entry.main() > revision
                || newest.contains(number)
                || (entry.tombstone()
                        && entry.main() == revision
                        && tombstoneRule == TombstoneRule.KEPT);
    }
}
