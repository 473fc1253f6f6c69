package dev.quorate.backup.store;

/// The result of a put that did not fail.
public sealed interface PutResult {
    /// The store reports that the key has this content. It may have had it before, as when a put is
    /// retried after a lost response.
    ///
    /// Callers that need certainty must read the object back.
    ///
    /// @param bytes the size of the content
    /// @param sha256 the digest of the content, in lowercase hexadecimal
    record Stored(long bytes, String sha256) implements PutResult {}

    /// The key already has different content, which was not changed.
    record AlreadyExists(StoredObject existing) implements PutResult {}
}
