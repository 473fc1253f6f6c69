package dev.quorate.tests.local.rescue;

/// The history of a [KilledCluster].
enum Workload {
    /// Mixed transactions, range deletes and leases. The log reaches back to the first write.
    YOUNG,
    /// Guarded writes as in Kubernetes. The oldest log file is purged, and over 2,500 keys are
    /// older than the log.
    AGED,
    /// Like [#AGED], and defragmented shortly before the end, so that few stale pages remain.
    DEFRAG,
    /// Like [#AGED], but no conflict is retried. If the key's record is lost too, the log cannot
    /// show which request failed.
    CONFLICTS,
    /// The requests of [#YOUNG], with the oldest log file purged.
    MIXED
}
