package dev.quorate.manager.host.local;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/// How far the raft logs of members go that have ended. Such a log stays as it is, and its last
/// segment has up to 64 MB: it is read once, however often somebody looks while its member is down.
final class WalIndexCache {
    private final Reading reading;
    private final Map<Path, Read> known = new ConcurrentHashMap<>();

    /// How a segment is read.
    interface Reading {
        long lastIndexIn(Path segment) throws IOException;
    }

    /// @param version another one after each change, also after one that keeps size and time
    private record Read(Path segment, Map<String, Object> version, long lastIndex) {}

    WalIndexCache(Reading reading) {
        this.reading = reading;
    }

    /// As [WalReader#lastIndex].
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
