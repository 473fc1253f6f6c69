package dev.quorate.backup.log.segment;

import dev.quorate.backup.format.LineageId;
import dev.quorate.io.ContentDigest;

import java.nio.file.Path;
import java.time.Instant;

/// A finalized, signed segment in a local file, which may not be uploaded yet.
///
/// @param name the object name in the store
/// @param stored the digest of the file
public record LocalSegment(Path file, SegmentName name, Segment segment, ContentDigest stored) {
    public LineageId lineage() {
        return segment.lineage();
    }

    public long first() {
        return name.first();
    }

    public long last() {
        return name.last();
    }

    public long bytes() {
        return stored.bytes();
    }

    public long events() {
        return segment.events();
    }

    public Instant notAfter() {
        return segment.notAfter();
    }

    /// Returns the position before the first revision.
    public LogPosition start() {
        return new LogPosition(lineage(), first() - 1, segment.before());
    }

    /// Returns the position of the last revision.
    public LogPosition end() {
        return new LogPosition(lineage(), last(), segment.after());
    }
}
