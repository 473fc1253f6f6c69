package dev.quorate.restore.rescue;

import com.fasterxml.jackson.annotation.JsonValue;

import java.util.Locale;

/// The verdict says how far rescued data is known to equal the original, best first. A data
/// directory stores no hash, so each verdict rests on other evidence.
public enum Verdict {
    /// A whole database, or a log from the cluster's start, and then a log without a gap.
    EXACT,
    /// The same, but later writes may be missing.
    EXACT_TO_REVISION,
    /// Surviving pages cover all damage and the replay agrees with them. Keys from unreferenced
    /// pages may have been deleted.
    DOUBTFUL,
    /// The replay agrees with the surviving pages, but some keys are or may be lost.
    PARTIAL,
    /// Keys may also be stale, and deleted keys may have returned. The replay contradicts surviving
    /// pages, changes are missing from both the database and the log, etcd has reused revisions
    /// after it started on the damaged database, or a given member has a CORRUPT alarm.
    UNPROVEN;

    /// Returns whether the data is a state that the cluster really had.
    public boolean consistent() {
        return this == EXACT || this == EXACT_TO_REVISION;
    }

    @JsonValue
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
