package dev.quorate.backup.status;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.util.Optional;

/// The last revision that this manager archived. It is in the state, because a backup store that
/// was rolled back would not reveal the loss.
///
/// @param revision the last revision that passed the read-back check
/// @param store the store's ID
public record ArchiveWatermark(int format, LineageId lineage, long revision, String store) {
    private static final int FORMAT = 1;

    /// Returns empty if nothing was archived from here or the file is corrupt.
    public static Optional<ArchiveWatermark> read(StoredClusterState state) throws IOException {
        return file(state).readIfValid();
    }

    /// Records an uploaded segment. For the same lineage and store, the revision never decreases.
    public static void add(StoredClusterState state, String store, LocalSegment published)
            throws IOException {
        var here = published.lineage();
        var before =
                read(state)
                        .filter(watermark ->
                                watermark.lineage().equals(here) && watermark.isOf(store));
        if (before.isEmpty() || before.get().revision() < published.last()) {
            var watermark = new ArchiveWatermark(FORMAT, here, published.last(), store);
            file(state).write(watermark, StateStore.Durability.DEFERRED);
        }
    }

    /// Stops expecting any revision in the store, until the next upload.
    public static void clear(StoredClusterState state) throws IOException {
        state.store().delete(file(state).key());
    }

    /// Returns whether this watermark applies to the store with the given ID.
    public boolean isOf(String storeId) {
        return store.equals(storeId);
    }

    private static StateRecord<ArchiveWatermark> file(StoredClusterState state) {
        return new StateRecord<>(
                state.store(), state.key("spool/archived.json"), ArchiveWatermark.class);
    }
}
