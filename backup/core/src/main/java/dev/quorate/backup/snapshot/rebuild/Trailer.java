package dev.quorate.backup.snapshot.rebuild;

/// Specifies whether a rebuild hashes its file, which takes longer than reading it back.
public enum Trailer {
    /// The file ends with its SHA-256, as a member's snapshot does.
    APPENDED,

    /// The file is not hashed, and its report has no checksums. See [RebuildResult#withTrailer].
    OMITTED
}
