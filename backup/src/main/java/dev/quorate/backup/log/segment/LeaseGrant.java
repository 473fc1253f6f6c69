package dev.quorate.backup.log.segment;

import java.time.Instant;
import java.util.OptionalLong;

/// What etcd said of a lease when it was asked: a watch tells neither how long leases last nor of
/// those that no key hangs on.
///
/// @param seconds that it was granted for; empty when etcd did not know it any more, or never
///   answered
/// @param askedAt when that was
public record LeaseGrant(long lease, OptionalLong seconds, Instant askedAt) {}
