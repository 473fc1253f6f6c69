package dev.quorate.backup.inspect;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;
import dev.quorate.backup.snapshot.mvcc.KeyIndex;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;

/// Compares the histories in two snapshot files of one cluster. Revisions alone cannot do that: a
/// leader without quorum logs requests under revisions that the majority uses for other writes.
public final class Divergence {
    private Divergence() {}

    /// The changes after a revision.
    ///
    /// @param keys the written keys that still exist
    /// @param deletions the deletions that no compaction has removed
    public record Changes(long keys, long deletions) {}

    /// Returns the last revision up to which `reference` has every change in `file`. What the
    /// reference has compacted was committed, and so counts as shared.
    public static long sharedRevision(Path file, Path reference) throws IOException {
        try (var own = SnapshotFile.open(file);
                var other = SnapshotFile.open(reference)) {
            long last = Math.min(own.revision(), other.revision());
            long first = Math.max(1, other.state().compactRevision() + 1);
            EntryCursor entry = own.entriesFrom(first);
            EntryCursor candidate = other.entriesFrom(first);
            while (entry.next() && entry.main() <= last) {
                if (!advanceTo(candidate, entry)) {
                    return entry.main() - 1;
                }
            }
            return last;
        }
    }

    /// Skips what the other file has compacted, and returns whether the same change follows.
    private static boolean advanceTo(EntryCursor cursor, EntryCursor wanted) throws IOException {
        while (cursor.next() && cursor.main() <= wanted.main()) {
            if (cursor.main() == wanted.main() && cursor.sub() == wanted.sub()) {
                return Arrays.equals(cursor.encodedKeyValue(), wanted.encodedKeyValue());
            }
        }
        return false;
    }

    public static Changes changesAfter(Path file, long revision) throws IOException {
        try (var snapshot = SnapshotFile.open(file);
                var index = new KeyIndex(snapshot.seed())) {
            long deletions = 0;
            for (EntryCursor entry = snapshot.entriesFrom(revision + 1); entry.next(); ) {
                index.record(entry);
                if (entry.tombstone()) {
                    deletions++;
                }
            }
            index.flush();
            return new Changes(index.readable(), deletions);
        }
    }
}
