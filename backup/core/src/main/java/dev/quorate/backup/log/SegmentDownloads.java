package dev.quorate.backup.log;

import dev.quorate.BackgroundTask;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Downloads and checks the segments of one [LogCursor], several at a time, and owns their files.
///
/// A segment that has been read goes to the [SegmentReuse].
final class SegmentDownloads implements Closeable {
    private static final long AHEAD_BYTES_MAX = 16 << 20;

    private final SegmentFetcher fetcher;
    private final ScratchDirectory scratch;
    private final Map<Entry, Download> pending = new HashMap<>();
    private @Nullable Fetched current;
    private boolean pastFirst;
    private boolean onlyEndsReusable;

    private record Download(Path file, BackgroundTask<SegmentFile> task) {}

    private record Fetched(Entry entry, SegmentFile file) {}

    SegmentDownloads(SegmentFetcher fetcher, ScratchDirectory scratch) {
        this.fetcher = fetcher;
        this.scratch = scratch;
    }

    void reuseOnlyEnds() {
        onlyEndsReusable = true;
    }

    /// Starts to download the first of the segments that will probably be read next. A failure is
    /// reported only if that segment is read.
    void fetchAhead(List<Entry> expected) throws IOException {
        var wanted = new HashSet<Entry>();
        long bytes = 0;
        for (Entry entry : expected) {
            if (bytes >= AHEAD_BYTES_MAX) {
                break;
            }
            wanted.add(entry);
            bytes += entry.segment().objectBytes();
            if (!pending.containsKey(entry) && !fetcher.reuse().has(entry.key())) {
                Path file = scratch.newFile();
                var task = new BackgroundTask<>("fetch-segment", () -> fetcher.fetch(entry, file));
                pending.put(entry, new Download(file, task));
            }
        }
        cancelAllBut(wanted);
    }

    /// Returns a checked segment, and releases the one before it.
    SegmentFile fetch(Entry entry) throws IOException {
        release(/* reusable= */ !pastFirst || !onlyEndsReusable);
        Optional<SegmentFile> reused = fetcher.reuse().take(entry.key());
        SegmentFile file = reused.isPresent() ? reused.get() : download(entry);
        current = new Fetched(entry, file);
        return file;
    }

    private SegmentFile download(Entry entry) throws IOException {
        Download started = pending.remove(entry);
        Path file = started == null ? scratch.newFile() : started.file();
        try {
            return started == null ? fetcher.fetch(entry, file) : await(started.task());
        } catch (Throwable failed) {
            Files.deleteIfExists(file);
            throw failed;
        }
    }

    private static SegmentFile await(BackgroundTask<SegmentFile> task) throws IOException {
        try (task) {
            return task.get();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while fetching a segment");
        }
    }

    private void release(boolean reusable) throws IOException {
        if (current == null) {
            return;
        }
        Fetched read = current;
        current = null;
        pastFirst = true;
        if (reusable) {
            fetcher.reuse().offer(read.entry().key(), read.file());
        } else {
            Files.deleteIfExists(read.file().file());
        }
    }

    private void cancelAllBut(Set<Entry> wanted) throws IOException {
        for (Entry entry : List.copyOf(pending.keySet())) {
            if (!wanted.contains(entry)) {
                Download download = Objects.requireNonNull(pending.remove(entry));
                download.task().close();
                Files.deleteIfExists(download.file());
            }
        }
    }

    @Override
    public void close() throws IOException {
        cancelAllBut(Set.of());
        release(/* reusable= */ true);
    }
}
