package dev.quorate.backup.snapshot.mvcc;

import java.io.IOException;

/// A revision cannot be rebuilt from a base and its events. Nothing was written.
public final class RebuildException extends IOException {

    /// What keeps it from being rebuilt.
    public enum Reason {
        /// The base was compacted after the wanted revision.
        COMPACTED,
        /// The events end before the wanted revision.
        EVENTS_END,
        /// A revision, or part of one, is missing among the events.
        EVENTS_HOLE,
        /// An event is none that etcd makes.
        EVENT_INVALID,
        /// The compaction asked for is older than the base's own, or newer than the revision.
        COMPACTION_OUT_OF_RANGE,
        /// What was written does not read back as it should.
        OUTPUT_UNSOUND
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
