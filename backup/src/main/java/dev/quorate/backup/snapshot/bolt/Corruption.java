package dev.quorate.backup.snapshot.bolt;

/// A problem in a snapshot file, with its location.
///
/// @param offset the file offset of the first affected byte
/// @param detail a one-line description without the file name
public record Corruption(Kind kind, long offset, String detail) {

    /// The broad category of a finding.
    public enum Nature {
        /// The end of the file is missing. Reading the same snapshot again may succeed.
        TRUNCATED,
        /// The content is invalid.
        CORRUPT,
        /// The file is not a snapshot.
        FOREIGN,
        /// The file is a snapshot that this reader does not support.
        UNSUPPORTED,
        /// The file was modified while it was being read.
        UNSTABLE
    }

    /// The specific kinds of finding.
    public enum Kind {
        NOT_A_REGULAR_FILE(Nature.FOREIGN),
        NOT_A_SNAPSHOT(Nature.FOREIGN),
        BIG_ENDIAN(Nature.UNSUPPORTED),
        FORMAT_UNSUPPORTED(Nature.UNSUPPORTED),
        MEMORY_EXHAUSTED(Nature.UNSUPPORTED),
        EMPTY(Nature.TRUNCATED),
        TRUNCATED(Nature.TRUNCATED),
        TRAILER_MISSING(Nature.TRUNCATED),
        TRAILER_MISMATCH(Nature.CORRUPT),
        TRAILING_BYTES(Nature.CORRUPT),
        META_INVALID(Nature.CORRUPT),
        PAGE_OUT_OF_RANGE(Nature.CORRUPT),
        PAGE_HEADER_INVALID(Nature.CORRUPT),
        PAGE_REACHED_TWICE(Nature.CORRUPT),
        PAGE_LOST(Nature.CORRUPT),
        FREELIST_INVALID(Nature.CORRUPT),
        ELEMENT_OUT_OF_RANGE(Nature.CORRUPT),
        KEYS_OUT_OF_ORDER(Nature.CORRUPT),
        TREE_TOO_DEEP(Nature.CORRUPT),
        BUCKET_INVALID(Nature.CORRUPT),
        BUCKET_MISSING(Nature.CORRUPT),
        REVISION_KEY_INVALID(Nature.CORRUPT),
        REVISIONS_OUT_OF_ORDER(Nature.CORRUPT),
        KEY_VALUE_INVALID(Nature.CORRUPT),
        RECORD_INVALID(Nature.CORRUPT),
        /// A key's versions are inconsistent with each other. etcd still starts from such a file.
        HISTORY_INCONSISTENT(Nature.CORRUPT),
        CHANGED_WHILE_READ(Nature.UNSTABLE);

        private final Nature nature;

        Kind(Nature nature) {
            this.nature = nature;
        }

        public Nature nature() {
            return nature;
        }
    }

    @Override
    public String toString() {
        return "%s at byte %d: %s".formatted(kind, offset, detail);
    }
}
