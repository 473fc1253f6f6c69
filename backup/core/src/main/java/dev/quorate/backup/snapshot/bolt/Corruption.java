package dev.quorate.backup.snapshot.bolt;

/// A problem in a snapshot file, with its location.
///
/// @param offset the file offset of the first affected byte
/// @param detail a one-line description without the file name
public record Corruption(Kind kind, long offset, String detail) {

    /// The broad category of a finding.
    public enum Category {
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
        NOT_A_REGULAR_FILE(Category.FOREIGN),
        NOT_A_SNAPSHOT(Category.FOREIGN),
        BIG_ENDIAN(Category.UNSUPPORTED),
        FORMAT_UNSUPPORTED(Category.UNSUPPORTED),
        MEMORY_EXHAUSTED(Category.UNSUPPORTED),
        EMPTY(Category.TRUNCATED),
        TRUNCATED(Category.TRUNCATED),
        TRAILER_MISSING(Category.TRUNCATED),
        TRAILER_MISMATCH(Category.CORRUPT),
        TRAILING_BYTES(Category.CORRUPT),
        /// The compressed file or archive around the snapshot is damaged.
        PACKAGING_INVALID(Category.CORRUPT),
        META_INVALID(Category.CORRUPT),
        PAGE_OUT_OF_RANGE(Category.CORRUPT),
        PAGE_HEADER_INVALID(Category.CORRUPT),
        PAGE_REACHED_TWICE(Category.CORRUPT),
        PAGE_LOST(Category.CORRUPT),
        FREELIST_INVALID(Category.CORRUPT),
        ELEMENT_OUT_OF_RANGE(Category.CORRUPT),
        KEYS_OUT_OF_ORDER(Category.CORRUPT),
        TREE_TOO_DEEP(Category.CORRUPT),
        BUCKET_INVALID(Category.CORRUPT),
        BUCKET_MISSING(Category.CORRUPT),
        REVISION_KEY_INVALID(Category.CORRUPT),
        REVISIONS_OUT_OF_ORDER(Category.CORRUPT),
        /// The `key` bucket is a valid tree, but lacks revisions that no compaction removed.
        REVISIONS_MISSING(Category.CORRUPT),
        KEY_VALUE_INVALID(Category.CORRUPT),
        RECORD_INVALID(Category.CORRUPT),
        /// A key's versions are inconsistent with each other. etcd still starts from such a file.
        HISTORY_INCONSISTENT(Category.CORRUPT),
        CHANGED_WHILE_READ(Category.UNSTABLE);

        private final Category category;

        Kind(Category category) {
            this.category = category;
        }

        public Category category() {
            return category;
        }

        /// Returns whether the finding is about etcd's records, which a new minor version may
        /// change. The other findings are about the file's checksum and bbolt's pages.
        public boolean dependsOnVersion() {
            return switch (this) {
                case BUCKET_MISSING,
                        REVISION_KEY_INVALID,
                        REVISIONS_OUT_OF_ORDER,
                        REVISIONS_MISSING,
                        KEY_VALUE_INVALID,
                        RECORD_INVALID,
                        HISTORY_INCONSISTENT ->
                        true;
                default -> false;
            };
        }
    }

    @Override
    public String toString() {
        return "%s at byte %d: %s".formatted(kind, offset, detail);
    }
}
