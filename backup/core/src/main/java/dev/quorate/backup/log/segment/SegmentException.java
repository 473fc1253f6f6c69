package dev.quorate.backup.log.segment;

import java.io.IOException;

/// Signals that an archive object is not the valid segment that its name indicates.
public final class SegmentException extends IOException {
    /// The type of defect.
    public enum Kind {
        /// The object is not in the segment format.
        NOT_A_SEGMENT("is not a segment"),
        /// The end of the object is missing.
        TRUNCATED("is truncated"),

        /// Bytes of the object have changed.
        CORRUPT("is corrupt"),
        /// A newer Quorate version wrote the segment.
        TOO_NEW("has a newer format"),
        /// The segment was modified after it was signed.
        BAD_SIGNATURE("has an invalid signature"),
        /// The segment is intact but signed by an untrusted key.
        FOREIGN("is signed by another key"),
        /// The segment is intact, but its key was replaced by one that does not endorse it.
        REVOKED("is signed by a replaced key"),
        /// The segment is intact but stored under another segment's name.
        MISPLACED("is stored under the wrong name"),
        /// The segment is intact, but its changes were made to different data.
        OTHER_HISTORY("belongs to another history"),
        /// The body does not match the chain hash or counts in the footer.
        CHAIN_BROKEN("has inconsistent content");

        private final String text;

        Kind(String text) {
            this.text = text;
        }

        /// Returns a predicate that follows the object name in a message.
        public String text() {
            return text;
        }

        /// Returns whether this defect can be accidental, as opposed to tampering.
        public boolean accidental() {
            return this == TRUNCATED || this == CORRUPT;
        }
    }

    private final Kind kind;

    public SegmentException(Kind kind, String detail) {
        super(kind.text() + ": " + detail);
        this.kind = kind;
    }

    public SegmentException(Kind kind, String detail, Throwable cause) {
        super(kind.text() + ": " + detail, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
