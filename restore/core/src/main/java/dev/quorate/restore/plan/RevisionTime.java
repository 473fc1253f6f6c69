package dev.quorate.restore.plan;

import dev.quorate.backup.inspect.TimeBounds;

import java.time.Instant;

/// The interval in which a revision was committed, as observed by the archiver.
///
/// @param notBefore the earliest possible time
/// @param notAfter the time when the archiver first saw the revision
public record RevisionTime(long revision, Instant notBefore, Instant notAfter) {
    TimeBounds bounds() {
        return new TimeBounds(notBefore, notAfter);
    }
}
