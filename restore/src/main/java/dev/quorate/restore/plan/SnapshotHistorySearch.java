package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.EntryCursor;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// Looks into the history that a snapshot itself still has, for which it has to be fetched.
@FunctionalInterface
public interface SnapshotHistorySearch {
    /// Between two deletions, or since the last one, a key is the same to etcd however often it is
    /// put.
    ///
    /// @param created the first revision that it is known to have been there at
    /// @param deleted empty for one that is still there
    record Life(long created, OptionalLong deleted) {
        /// What the entries of a snapshot tell of a key. A compaction drops the older ones first,
        /// so that a deletion which came after one that is left is left, too.
        public static List<Life> of(EntryCursor entries, byte[] key) throws SnapshotException {
            var lives = new ArrayList<Life>();
            long created = 0;
            while (entries.next()) {
                if (entries.bumpMark() || !Arrays.equals(entries.key(), key)) {
                    continue;
                }
                if (entries.tombstone()) {
                    lives.add(
                            new Life(
                                    created == 0 ? entries.main() : created,
                                    OptionalLong.of(entries.main())));
                    created = 0;
                } else if (created == 0) {
                    created = entries.createRevision();
                }
            }
            if (created != 0) {
                lives.add(new Life(created, OptionalLong.empty()));
            }
            return lives;
        }

        /// Whether the key was there all along from before some revisions until after them.
        boolean outlasts(long first, long last) {
            return created < first && (deleted.isEmpty() || deleted.getAsLong() > last);
        }
    }

    /// What a snapshot still tells of a key, oldest first.
    List<Life> lives(Manifest snapshot, byte[] key) throws IOException, InterruptedException;

    /// How lineages began; without it, one that goes on from another seems to lack its beginning.
    default List<LineageManifest> origins() throws IOException {
        return List.of();
    }
}
