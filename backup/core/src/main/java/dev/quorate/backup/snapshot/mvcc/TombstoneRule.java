package dev.quorate.backup.snapshot.mvcc;

/// The handling of a tombstone at exactly the compact revision, which depends on the etcd version.
public enum TombstoneRule {
    /// Compaction keeps it: etcd 3.4.34, 3.5.16 and later.
    KEPT,
    /// Compaction removes it: etcd up to 3.4.33 and 3.5.15.
    DROPPED
}
