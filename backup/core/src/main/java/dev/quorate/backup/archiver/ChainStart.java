package dev.quorate.backup.archiver;

import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.LogPosition;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The point at which the archiver starts or resumes.
///
/// @param beforeLast the chain hash of the revision before the position, used to detect a rollback;
///   empty if unknown or if nothing is archived yet
/// @param inStore the last revision in the store
/// @param earliest a lower bound for the commit time of all later changes
/// @param begins whether a new chain starts here
/// @param state what the base snapshot or the last segment records for the position
/// @param later the other snapshots at or after the position, which the cluster must continue too
record ChainStart(
        LogPosition position,
        Optional<ChainHash> beforeLast,
        long inStore,
        Instant earliest,
        boolean begins,
        RecordedState state,
        List<RecordedState> later) {}
