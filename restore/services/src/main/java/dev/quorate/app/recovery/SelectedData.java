package dev.quorate.app.recovery;

import dev.quorate.app.restore.RestoreService;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;

import java.util.Optional;

/// The data that a new replacement installs.
///
/// @param named the point that the operator has named; empty for an undo or a quorum recovery
/// @param origin the point at which the new lineage forks
record SelectedData(
        Optional<RestoreTarget> named,
        RecoverySourceSelector.Choice choice,
        RestoreService.Plan source,
        String origin) {
    boolean namedByFile() {
        return named.orElse(null) instanceof RestoreTarget.File;
    }

    /// Returns whether the data is from a file or a member, and not from the backups.
    boolean fromFile() {
        return point().target() instanceof RestoreTarget.File;
    }

    boolean namedByTime() {
        return named.orElse(null) instanceof RestoreTarget.Time;
    }

    RestorePoint point() {
        return source.restore().point();
    }
}
