package dev.quorate.backup.snapshot.mvcc;

/// The result of computing etcd's `Maintenance.HashKV` from a file, at one revision and compact
/// revision.
public sealed interface HashKv {

    /// The hash that a healthy member of the file's cluster returns.
    ///
    /// @param value the hash that a member computes on demand
    /// @param valueOfCompaction the hash cached by a compaction at exactly this revision, which
    ///   etcd 3.5.5 and later return for their last ten compactions. It differs from `value` only
    ///   if no key exists at the revision: a compaction counts the tombstones at its revision as
    ///   kept (`keyIndex.compact`), so its keep set is never empty
    record Hash(long revision, long compactRevision, int value, int valueOfCompaction)
            implements HashKv {

        /// Returns whether a member's hash for the same revisions matches.
        public boolean matches(int answer) {
            return answer == value || answer == valueOfCompaction;
        }
    }

    /// The hash cannot be computed, because the file does not contain the required history.
    record NotComparable(String reason) implements HashKv {}
}
