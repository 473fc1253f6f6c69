package dev.quorate.app.activity;

import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.RemedyStep;
import dev.quorate.Subcommand;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.backup.format.LineageId;
import dev.quorate.restore.revert.ChangeSpan;
import dev.quorate.restore.revert.ChangedKeys;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Describes how to restore a point of the timeline or revert a part of it, with the commands.
///
/// @param point empty if the point cannot be restored, or only a revert was asked for
/// @param problem why the point cannot be restored
/// @param deletions the bursts of deletions that stand out from the steady rate, largest first and
///   routine ones last; the plan is for the revision before the earliest, which may be too small to
///   be listed
/// @param commands the recommended command first
/// @param notes complete sentences
public record RestoreAdvice(
        Optional<Point> point,
        Optional<Problem> problem,
        List<DeletionBurst> deletions,
        List<Command> commands,
        List<String> notes) {
    /// A restorable revision.
    ///
    /// @param time when the revision was archived, if known
    /// @param backup the ID of the snapshot that the restore starts from
    /// @param bytes the download size
    /// @param estimateSeconds the expected time to restore the whole cluster
    /// @param measured false if the estimate is a guess, because no similar restore has run
    /// @param loss describes the changes that a restore of the whole cluster would lose
    /// @param explanation sentences that say how the target was resolved to the revision
    public record Point(
            LineageId lineage,
            long revision,
            Optional<Instant> time,
            String backup,
            long bytes,
            Duration estimateSeconds,
            boolean measured,
            String loss,
            List<String> explanation) {}

    /// A command that runs as printed, except that `FILE` stands for the operator's age identity.
    ///
    /// @param changes what a revert of puts or of a range of time takes back, if the daemon can
    ///   read it
    public record Command(String description, Remedy command, Optional<Changes> changes) {
        public Command(String description, Remedy command) {
            this(description, command, Optional.empty());
        }

        /// Returns whether the command undoes an accident and keeps all other changes.
        public boolean isUndo() {
            RemedyStep first = command.steps().getFirst();
            return first.runs(Subcommand.REVERT)
                    || first.runs(Subcommand.KUBE_REVERT)
                    || first.runs(Subcommand.KUBE_RESTORE);
        }
    }

    /// The changes that a revert selects.
    ///
    /// @param complete false if the window ends after the backups, which may lack changes
    public record Changes(ChangeSpan window, ChangedKeys.Effects keys, boolean complete) {}
}
