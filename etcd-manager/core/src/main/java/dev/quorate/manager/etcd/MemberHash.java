package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

/// The HashKV result of one member. Two hashes are comparable only if both the revision and the
/// compact revision are equal.
public record MemberHash(MemberId member, long revision, long compactRevision, int hash) {
    /// Returns whether different hashes would prove different data. At the compact revision itself,
    /// members with the same data can report different hashes (etcd 3.5.5).
    public boolean comparableWith(MemberHash other) {
        return revision > compactRevision
                && revision == other.revision
                && compactRevision == other.compactRevision;
    }
}
