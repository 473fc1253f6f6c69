package dev.quorate.app.recovery;

import dev.quorate.app.restore.RestorePreview;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.PlanNote;

import java.util.List;
import java.util.Optional;

/// The description of a planned restore in place, as `-o json` prints it.
///
/// @param fromCluster the other cluster whose backups are restored
/// @param resumed whether it continues an interrupted restore
/// @param sources the sources that were compared; empty if the operator named a target
/// @param source the name of the selected one
/// @param revision the revision that is restored
/// @param servedRevision the first revision of the restored cluster
/// @param discards empty if no known write is lost
/// @param sourceLacks one sentence for each kind of data that the selected source may lack
/// @param unreachableHosts the hosts that are fenced only when they return
/// @param restore the backup and archive segments, if the operator named a target
/// @param estimate the expected duration of the whole command; empty for a resumed restore
public record InPlacePreview(
        String cluster,
        Optional<String> fromCluster,
        boolean resumed,
        List<RecoverySource> sources,
        Optional<String> source,
        long revision,
        long servedRevision,
        Optional<Discards> discards,
        List<String> sourceLacks,
        List<Placement> members,
        List<String> unreachableHosts,
        List<String> steps,
        List<PlanNote> notes,
        Optional<RestorePreview> restore,
        Optional<RestorePreview.Estimate> estimate) {}
