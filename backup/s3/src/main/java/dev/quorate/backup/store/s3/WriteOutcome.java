package dev.quorate.backup.store.s3;

/// The responses to a write that the caller can handle.
enum WriteOutcome {
    WRITTEN,
    /// 412: the object exists. A retry gets this too if the first attempt succeeded and its
    /// response was lost.
    EXISTS,
    /// 409: another write to the same key is in progress.
    CONFLICT,
    /// 404: the multipart upload no longer exists. A retry gets this too if the first attempt
    /// completed it.
    GONE,
    /// 501 or 400: the server does not support conditional writes.
    UNSUPPORTED
}
