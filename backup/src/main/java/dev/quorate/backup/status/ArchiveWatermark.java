package dev.quorate.backup.status;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.segment.LocalSegment;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// How far the archive had come when this manager last added to it, on its own disk: a store that
/// was set back does not tell.
///
/// @param revision the last one that the store has given back
/// @param store the identity of its address; empty where an older program wrote it
public record ArchiveWatermark(int format, String lineage, long revision, Optional<String> store) {
    private static final int FORMAT = 1;

    /// Empty when nothing was archived from here, or what is known of it cannot be read.
    public static Optional<ArchiveWatermark> read(FileClusterState home) throws IOException {
        return read(SpoolState.directory(home));
    }

    public static Optional<ArchiveWatermark> read(Path spool) throws IOException {
        return file(spool).readIfValid();
    }

    /// A store has given back a segment. Within a lineage its mark never goes back.
    public static void add(Path spool, String store, LocalSegment published) throws IOException {
        var here = published.lineage().text();
        var before = read(spool).filter(mark -> mark.lineage().equals(here) && mark.isOf(store));
        if (before.isEmpty() || before.get().revision() < published.last()) {
            var mark = new ArchiveWatermark(FORMAT, here, published.last(), Optional.of(store));
            file(spool).write(mark);
        }
    }

    /// Whether it tells of the store with this identity: another one need not have come as far.
    public boolean isOf(String identity) {
        return store.map(identity::equals).orElse(true);
    }

    /// As the catalogue names it.
    public LineageId lineageId() {
        return new LineageId(lineage);
    }

    private static RecordFile<ArchiveWatermark> file(Path spool) {
        return new RecordFile<>(spool.resolve("archived.json"), ArchiveWatermark.class);
    }
}
