package dev.quorate.app.recovery;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.replace.SourceChoice;
import dev.quorate.restore.plan.RestoreTarget;

import java.util.Optional;

/// A member's data or the backups, and the revision that they would recover.
///
/// @param name a member's name, or [#BACKUP]
/// @param location the member's host, or the backup store
/// @param revision empty if the source cannot be used
/// @param problem the reason why it cannot be used, or why it is used only on request
public record RecoverySource(
        String name,
        String location,
        Optional<Long> revision,
        Optional<String> problem,
        @JsonIgnore Optional<Point> point)
        implements SourceChoice.Candidate {
    /// The name of the source that consists of the backups and the archive.
    public static final String BACKUP = "backup";

    /// The target that restores a source, and the lineage that its data belongs to.
    public record Point(RestoreTarget target, LineageId lineage) {}

    static RecoverySource usable(String name, String location, long revision, Point point) {
        return new RecoverySource(
                name, location, Optional.of(revision), Optional.empty(), Optional.of(point));
    }

    RecoverySource withProblem(String text) {
        return new RecoverySource(name, location, revision, Optional.of(text), point);
    }

    static RecoverySource unusable(String name, String location, String problem) {
        return new RecoverySource(
                name, location, Optional.empty(), Optional.of(problem), Optional.empty());
    }
}
