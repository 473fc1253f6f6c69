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
    /// @param certain false if the file is of an unknown etcd version, which may hash differently
    record Hash(
            long revision, long compactRevision, int value, int valueOfCompaction, boolean certain)
            implements HashKv {
        public Hash(long revision, long compactRevision, int value, int valueOfCompaction) {
            this(revision, compactRevision, value, valueOfCompaction, true);
        }

        /// Returns whether a member's hash for the same revisions matches.
        public boolean matches(int answer) {
            return answer == value || answer == valueOfCompaction;
        }

        /// Returns whether a member's hash shows that its data differs. For an unknown etcd
        /// version, a hash that does not match shows nothing.
        public boolean contradicts(int answer) {
            return certain && !matches(answer);
        }
    }

    /// Returns this result, marked with whether Quorate knows how the file's etcd version hashes.
    default HashKv certainIf(boolean knownVersion) {
        if (this instanceof Hash hash) {
            return new Hash(
                    hash.revision,
                    hash.compactRevision,
                    hash.value,
                    hash.valueOfCompaction,
                    knownVersion);
        }
        return this;
    }

    /// The hash cannot be computed, because the file does not contain the required history.
    record NotComparable(String reason) implements HashKv {}
}
