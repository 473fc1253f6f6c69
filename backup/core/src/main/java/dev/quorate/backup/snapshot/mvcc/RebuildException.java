package dev.quorate.backup.snapshot.mvcc;

import java.io.IOException;

/// Thrown if a revision cannot be rebuilt from a base snapshot and its events. No file was written.
public final class RebuildException extends IOException {

    /// The causes of a failed rebuild.
    public enum Reason {
        /// The base was compacted past the requested revision.
        COMPACTED,
        /// The events end before the requested revision.
        EVENTS_END,
        /// A revision, or part of one, is missing from the events.
        EVENTS_GAP,
        /// An event is not one that etcd could produce.
        EVENT_INVALID,
        /// The requested compaction is older than the base's, or newer than the requested revision.
        COMPACTION_OUT_OF_RANGE,
        /// The written file failed verification.
        OUTPUT_CORRUPT
    }

    private final Reason reason;

    public RebuildException(Reason reason, String detail) {
        super(detail);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
