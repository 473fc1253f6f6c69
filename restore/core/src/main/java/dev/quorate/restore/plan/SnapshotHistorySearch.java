package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// Searches the history inside a snapshot, which requires downloading it.
@FunctionalInterface
public interface SnapshotHistorySearch {
    /// One generation of a key, from its creation to its deletion.
    ///
    /// @param created the first revision at which the key is known to have existed
    /// @param deleted empty if the key still exists
    record Generation(long created, OptionalLong deleted) {
        /// Reads the generations of a key from a snapshot. Compaction removes older entries first,
        /// so every deletion after a remaining entry also remains.
        public static List<Generation> of(EntryCursor entries, byte[] key)
                throws SnapshotException {
            var generations = new ArrayList<Generation>();
            long created = 0;
            while (entries.next()) {
                if (entries.bumpMark() || !Arrays.equals(entries.key(), key)) {
                    continue;
                }
                if (entries.tombstone()) {
                    generations.add(
                            new Generation(
                                    created == 0 ? entries.main() : created,
                                    OptionalLong.of(entries.main())));
                    created = 0;
                } else if (created == 0) {
                    created = entries.createRevision();
                }
            }
            if (created != 0) {
                generations.add(new Generation(created, OptionalLong.empty()));
            }
            return generations;
        }

        /// Returns whether the key existed throughout a range of revisions.
        boolean spans(long first, long last) {
            return created < first && (deleted.isEmpty() || deleted.getAsLong() > last);
        }
    }

    /// Returns the generations of a key that a snapshot still contains, oldest first.
    List<Generation> generations(Manifest snapshot, byte[] key)
            throws IOException, InterruptedException;
}
