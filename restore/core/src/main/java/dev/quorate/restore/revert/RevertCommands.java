package dev.quorate.restore.revert;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.restore.plan.RestoreTarget;

/// The commands that the refusals of one revert suggest. Each lacks its window or target.
///
/// @param log lists the selected changes
/// @param readPoint reads the selected data at a point
public record RevertCommands(String cluster, Remedy revert, Remedy log, Remedy readPoint) {
    public static RevertCommands of(String cluster, ChangeSelection selection) {
        return new RevertCommands(
                cluster,
                Subcommand.REVERT.on(cluster).withAll(selection.arguments()),
                Subcommand.BACKUP_LOG.on(cluster).withAll(selection.keys().option()),
                Subcommand.RESTORE_KEYS
                        .on(cluster)
                        .withAll(selection.keys().option())
                        .comment("lists the keys before the window; --into writes them"));
    }

    /// Returns the error for a revision to go back to, with the command that takes back all later
    /// changes.
    ///
    /// @param live the revision of the running cluster
    public OperatorException refuseTarget(RestoreTarget.Revision target, long live) {
        Remedy remedy = log.comment("shows the revisions of the changes");
        if (live > target.revision()) {
            remedy =
                    revert.withAll(
                                    new RevertWindow.Revisions(
                                                    target.lineage(), target.revision() + 1, live)
                                            .arguments())
                            .comment("takes back all changes since then");
        }
        return ErrorCode.USAGE.error(
                "revert has no --to-revision: it takes back a range of revisions", remedy);
    }
}
