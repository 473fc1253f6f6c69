package dev.quorate.restore.plan;

import java.time.Instant;

/// The revision reported by the running cluster.
///
/// @param revision the highest revision that any member reported
/// @param certain whether the read was linearizable, so that no higher revision existed
/// @param at the time of the read
public record LiveRevision(long revision, boolean certain, Instant at) {}
