package dev.quorate.app.recovery;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.Remedy;
import dev.quorate.app.restore.PhaseTimes;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.restore.rebuild.AssumedLease;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The result of an in-place restore.
///
/// @param revision the revision that was restored
/// @param servedRevision the first revision of the restored cluster
/// @param verifiedMembers the members that responded to this machine, and so were compared
/// @param keys empty if no member was compared, because a resumed restore has no snapshot
/// @param matchesSource false if a client compacted the cluster before it could be compared
/// @param savedBackup the held backup that, with any archived changes after it, has the state
///   before the restore
/// @param outageSeconds from stopping the first old member until clients could use the new ones;
///   empty if the outage may have begun earlier, or has not ended
/// @param recovered present for a quorum recovery, unless it was resumed
/// @param usersAndRolesLoss how the users and roles may differ from those of the target; empty if
///   an earlier command has chosen the data
/// @param remaining the commands that the owner of an adopted cluster still has to run
public record InPlaceResult(
        String cluster,
        Optional<String> operation,
        Optional<LineageId> lineage,
        long revision,
        long servedRevision,
        int members,
        int verifiedMembers,
        Optional<Long> keys,
        boolean matchesSource,
        Optional<BackupId> savedBackup,
        Optional<Duration> outageSeconds,
        Optional<Recovered> recovered,
        Optional<String> usersAndRolesLoss,
        @JsonProperty("phaseSeconds") PhaseTimes seconds,
        List<AssumedLease> assumedLeases,
        Remedy remaining) {
    /// The outcome of the comparison after the old members had stopped.
    ///
    /// @param source the name of the source that was restored
    /// @param dataLoss describes the acknowledged writes that are or may be lost. It is empty only
    ///   if the complete logs of a majority were read.
    /// @param mayHideEarlierLoss whether members can rejoin on empty disks under their old IDs.
    ///   They can then elect one that lacks the last writes, and no log shows that afterwards.
    public record Recovered(
            String source, List<String> dataLoss, @JsonIgnore boolean mayHideEarlierLoss) {}
}
