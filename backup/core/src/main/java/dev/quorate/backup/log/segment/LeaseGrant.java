package dev.quorate.backup.log.segment;

import java.time.Instant;
import java.util.OptionalLong;

/// The result of a lease TTL query. A watch reports neither TTLs nor leases without keys, so the
/// archiver queries them separately.
///
/// @param seconds the granted TTL; empty if the lease no longer existed or etcd did not respond
public record LeaseGrant(long lease, OptionalLong seconds, Instant askedAt) {}
