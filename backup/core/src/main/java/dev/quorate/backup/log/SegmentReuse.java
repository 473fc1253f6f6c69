package dev.quorate.backup.log;

import dev.quorate.backup.log.segment.SegmentFile;
import dev.quorate.backup.store.ObjectKey;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/// Keeps downloaded segments while it is open, so that a command that finds a revision in a segment
/// and then reads the changes around it downloads that segment once.
public final class SegmentReuse implements Closeable {
    /// A search for a deletion can pass through the whole archive.
    private static final long BYTES_MAX = 64 << 20;

    private final Map<ObjectKey, SegmentFile> kept = new HashMap<>();
    private long bytes;
    private int users;

    SegmentReuse() {}

    /// Starts reusing downloads. Each call needs its own [#close].
    public synchronized SegmentReuse open() {
        users++;
        return this;
    }

    /// Returns a kept segment. The caller then owns its file.
    synchronized Optional<SegmentFile> take(ObjectKey key) {
        SegmentFile file = kept.remove(key);
        if (file != null) {
            bytes -= file.segment().objectBytes();
        }
        return Optional.ofNullable(file);
    }

    synchronized boolean has(ObjectKey key) {
        return kept.containsKey(key);
    }

    /// Keeps or deletes a file that its owner no longer needs.
    synchronized void offer(ObjectKey key, SegmentFile file) throws IOException {
        long size = file.segment().objectBytes();
        if (users == 0 || bytes + size > BYTES_MAX || kept.containsKey(key)) {
            Files.deleteIfExists(file.file());
            return;
        }
        kept.put(key, file);
        bytes += size;
    }

    @Override
    public synchronized void close() throws IOException {
        if (--users > 0) {
            return;
        }
        for (SegmentFile file : kept.values()) {
            Files.deleteIfExists(file.file());
        }
        kept.clear();
        bytes = 0;
    }
}
