package dev.quorate.backup.archiver;

import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.manager.etcd.Endpoint;

import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/// The point at which the archiver starts or resumes.
///
/// @param beforeLast the chain hash of the revision before the position, used to detect a rollback;
///   empty if unknown or if nothing is archived yet
/// @param inStore the last revision in the store
/// @param earliest a lower bound for the commit time of all later changes
/// @param begins whether a new chain starts here
/// @param diverged the members whose data differs from the base snapshot
record ChainStart(
        LogPosition position,
        Optional<ChainHash> beforeLast,
        long inStore,
        Instant earliest,
        boolean begins,
        Set<Endpoint> diverged) {}
