package dev.quorate.backup.archiver;

import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.manager.etcd.Endpoint;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/// Where the archiver goes on.
///
/// @param beforeLast H of the revision before the position's, to see whether the cluster still has
///   the same there; empty when it is not known, or nothing is archived yet
/// @param inStore the last revision that the store has
/// @param earliest a time before which none of the changes to come was made
/// @param begins whether a new chain starts here, from a snapshot
/// @param astray members that have other data than the snapshot that the chain starts from
record ChainStart(
        LogPosition position,
        Optional<ChainHash> beforeLast,
        long inStore,
        Instant earliest,
        boolean begins,
        Set<Endpoint> astray) {}
