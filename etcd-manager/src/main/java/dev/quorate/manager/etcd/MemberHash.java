package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.MemberId;

/// The HashKV result of one member. Two hashes are comparable only if both the revision and the
/// compact revision are equal.
public record MemberHash(MemberId member, long revision, long compactRevision, int hash) {}
