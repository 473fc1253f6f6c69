package dev.quorate.backup.snapshot;

import dev.quorate.Text;
import dev.quorate.backup.snapshot.bolt.BoltBuckets;
import dev.quorate.backup.snapshot.bolt.Corruption;
import dev.quorate.backup.snapshot.bolt.Corruption.Kind;
import dev.quorate.backup.snapshot.bolt.OffHeapBitSet;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// Checks that the `key` bucket has the revisions that the metadata implies. No parent page limits
/// the keys of a bucket's root page, so any page in its place forms a valid but incomplete tree.
final class RevisionCheck {

    /// An interrupted commit also leaves a few pages with newer revisions.
    private static final int NEWER_PAGES_IGNORED = 32;

    private final BoltBuckets contents;
    private final SnapshotState state;
    private final long compacted;
    private final boolean streamed;
    private long last = 1;
    private long lastOffset;
    private @Nullable SnapshotException gap;
    private long newerPages;
    private long newestLost;

    /// @param streamed whether a member sent the file. A member reuses free pages while it sends
    ///   them (`Tx.WriteTo` in bbolt), so newer revisions in those pages are normal.
    RevisionCheck(BoltBuckets contents, SnapshotState state, boolean streamed) {
        this.contents = contents;
        this.state = state;
        this.compacted = state.compactRevision();
        this.streamed = streamed;
    }

    void add(EntryCursor entry) {
        long previous = Math.max(last, compacted);
        last = Math.max(last, entry.main());
        lastOffset = entry.dataOffset();
        if (last - previous > 1 && gap == null && !entry.bumpMark()) {
            gap =
                    new SnapshotException(
                            Kind.REVISIONS_MISSING,
                            lastOffset,
                            "the history skips from revision %d to %d".formatted(previous, last));
        }
    }

    /// Throws if revisions are missing, and returns a warning if they may be missing.
    ///
    /// @param reached all pages in use; this method adds others
    Optional<Corruption> finish(OffHeapBitSet reached)
            throws SnapshotException, InterruptedException {
        if (gap != null) {
            throw gap;
        }
        long used = reached.size();
        long threshold = Math.max(used, NEWER_PAGES_IGNORED);
        if (last < compacted || (!streamed && contents.meta().highWaterMark() - used > threshold)) {
            readUnreferenced(reached);
        }
        var end = "the history ends at revision " + last;
        if (last < compacted) {
            end += ", before the compact revision " + compacted;
            if (newestLost > 0) {
                throw new SnapshotException(
                        Kind.REVISIONS_MISSING,
                        lastOffset,
                        "%s, but an unreferenced page has revision %d".formatted(end, newestLost));
            }
            // Before 3.4.34 and 3.5.16, a compaction removed tombstones at its own revision. A
            // storage version means 3.6 or later, but an older version may have compacted the file.
            if (state.storageVersion() != null) {
                return warning(end);
            }
        }
        return newerPages > threshold
                ? warning(
                        "%s, but %s have revisions up to %d"
                                .formatted(
                                        end,
                                        Text.count(newerPages, "unreferenced page"),
                                        newestLost))
                : Optional.empty();
    }

    private Optional<Corruption> warning(String cause) {
        return Optional.of(
                new Corruption(
                        Kind.REVISIONS_MISSING, lastOffset, "keys may be missing: " + cause));
    }

    private void readUnreferenced(OffHeapBitSet reached) throws InterruptedException {
        for (long page = 0; page < contents.meta().highWaterMark(); page++) {
            SnapshotScan.allowInterrupt(page);
            if (!reached.contains(page) && contents.isLeaf(page)) {
                try {
                    readLeaf(page, reached);
                } catch (SnapshotException _) {
                    // The page belonged to another bucket, or was partly overwritten.
                }
            }
        }
    }

    private void readLeaf(long page, OffHeapBitSet reached) throws SnapshotException {
        var entry = new EntryCursor(contents.bytes(), contents.subtree(reached, page));
        boolean newer = false;
        while (entry.nextRevisionKey()) {
            newer = !streamed && entry.main() > Math.max(last, compacted);
            // Every version keeps a put at the compact revision.
            if (newer || (entry.main() == compacted && !entry.tombstone())) {
                newestLost = Math.max(newestLost, entry.main());
            }
        }
        if (newer) {
            newerPages += Math.ceilDiv(entry.dataEnd(), contents.meta().pageBytes()) - page;
        }
    }
}
