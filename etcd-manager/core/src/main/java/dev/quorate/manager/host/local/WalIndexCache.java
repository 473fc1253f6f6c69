package dev.quorate.manager.host.local;

import dev.quorate.manager.host.WalReader;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/// Caches the last Raft log index of stopped members. Their WAL does not change, and its last
/// segment has up to 64 MB, so it is read only once while the member is down.
final class WalIndexCache {
    private final SegmentReader reading;
    private final Map<Path, Read> known = new ConcurrentHashMap<>();

    /// Reads the last index from a segment.
    interface SegmentReader {
        long lastIndexIn(Path segment) throws IOException;
    }

    /// @param version changes with every write, even one that preserves the size and modification
    ///   time
    private record Read(Path segment, Map<String, Object> version, long lastIndex) {}

    WalIndexCache(SegmentReader reading) {
        this.reading = reading;
    }

    /// Returns the same as [WalReader#lastIndex].
    OptionalLong lastIndex(Path wal) throws IOException {
        var segment = WalReader.lastSegment(wal);
        return segment.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(lastIndex(wal, segment.get()));
    }

    private long lastIndex(Path wal, Path segment) throws IOException {
        var version = Files.readAttributes(segment, "unix:ino,size,ctime");
        var before = known.get(wal);
        if (before != null
                && before.segment().equals(segment)
                && before.version().equals(version)) {
            return before.lastIndex();
        }
        var lastIndex = reading.lastIndexIn(segment);
        known.put(wal, new Read(segment, version, lastIndex));
        return lastIndex;
    }
}
