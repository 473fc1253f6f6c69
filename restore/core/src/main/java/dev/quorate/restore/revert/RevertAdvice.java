package dev.quorate.restore.revert;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.TimeBounds;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.restore.plan.SharedRevision;

import java.util.List;
import java.util.Optional;

/// Builds the commands and the refusals of one revert. The commands name revisions, because a time
/// such as `now` would mean others later.
///
/// @param named the window as the operator has named it
/// @param severalLineages whether a revision alone may be ambiguous
public record RevertAdvice(RevertCommands commands, RevertWindow named, boolean severalLineages) {
    public String cluster() {
        return commands.cluster();
    }

    /// Returns the command that reverts the window, whose selected changes have these revisions.
    public Remedy revert(RevisionRange revisions) {
        Remedy revert = commands.revert();
        if (named instanceof RevertWindow.Operation(String id)) {
            return revert.with("--operation", id);
        }
        return revert.with("--revisions", revisions.argument(severalLineages));
    }

    /// Returns the command that reverts a part of the window. A take-back has none, because a range
    /// would include the writes of others.
    private Remedy revertPart(RevisionRange part, String comment) {
        return named instanceof RevertWindow.Operation
                ? Remedy.NONE
                : revert(part).comment(comment);
    }

    /// Returns the command that lists the changes to the selected keys.
    public Remedy log() {
        return commands.log();
    }

    private Remedy log(RevisionRange revisions) {
        return log().with("--revisions", revisions.argument(severalLineages));
    }

    /// @param again follows the backup
    public OperatorException notBackedUp(String problem, Remedy again) {
        return ErrorCode.WINDOW_NOT_BACKED_UP.error(
                problem, Subcommand.BACKUP_NOW.on(cluster()).then(again));
    }

    /// @param usable the parts of the window that can be reverted
    public OperatorException acrossRestore(List<RevisionRange> usable) {
        Remedy remedy = log().comment("shows where each lineage begins");
        for (RevisionRange part : usable.reversed()) {
            remedy = remedy.then(revertPart(part, "only the part in lineage " + part.lineage()));
        }
        return ErrorCode.WINDOW_NOT_IN_HISTORY.error(
                "cannot revert: cluster %s was restored within the window, or a restore has discarded its changes"
                        .formatted(cluster()),
                remedy);
    }

    /// @param after the selected changes after the last gap
    OperatorException gap(
            TimelinePart.Missing gap, RevisionRange window, List<RevisionRange> after) {
        Remedy remedy = log(window).comment("shows the known changes");
        for (RevisionRange part : after) {
            remedy = remedy.then(revertPart(part, "only the changes after the gap"));
        }
        // The gap may begin before the window.
        long before = Math.min(window.first(), gap.revisions().first()) - 1;
        if (before > 1) {
            remedy =
                    remedy.or(
                            commands.readPoint()
                                    .with(
                                            "--to-revision",
                                            new RevisionRange(window.lineage(), before, before)
                                                    .argument(severalLineages)));
        }
        return ErrorCode.TARGET_IN_GAP.error(
                "cannot revert: the window may include %s, which the backups do not have: %s"
                        .formatted(gap.revisions().text(), String.join("; ", gap.reasons())),
                remedy);
    }

    /// @param narrowest empty if no change is certainly inside
    /// @param backUpFirst whether the widest window ends after the backups
    OperatorException ambiguous(
            List<RevisionRange> narrowest, RevisionRange widest, boolean backUpFirst) {
        Remedy remedy = backUpFirst ? Subcommand.BACKUP_NOW.on(cluster()) : Remedy.NONE;
        remedy = remedy.then(log(widest).comment("shows the changes"));
        if (narrowest.isEmpty()) {
            remedy =
                    remedy.then(
                            revert(widest)
                                    .comment("the widest window; the narrowest has no changes"));
        } else {
            remedy =
                    remedy.then(revert(narrowest.getFirst()).comment("the narrowest window"))
                            .or(revert(widest).comment("the widest window"));
        }
        return ErrorCode.TIME_AMBIGUOUS.error(
                "cannot tell which changes of %s are within the window: their times are not known to %s, as when the daemon is down or its clock has jumped"
                        .formatted(widest.text(), Text.age(TimeBounds.DOUBT_MAX)),
                remedy);
    }

    /// Only the changes in the running cluster's history can be reverted, so the other lineages get
    /// the command that lists theirs.
    ///
    /// @param live the revision of the running cluster
    public OperatorException ambiguous(
            RevertWindow.Revisions window,
            SharedRevision.Doubt doubt,
            RunningHistory running,
            long live) {
        Remedy reverts = Remedy.NONE;
        Remedy listings = Remedy.NONE;
        for (LineageId lineage : doubt.lineages()) {
            var range = new RevisionRange(lineage, window.first(), window.last());
            var inLineage =
                    new RevertWindow.Revisions(Optional.of(lineage), range.first(), range.last());
            if (running.place(inLineage, live).isPresent()) {
                reverts = reverts.then(revert(range).comment("in the cluster's present history"));
            } else {
                listings =
                        listings.then(log(range).comment("shows changes that cannot be reverted"));
            }
        }
        return ErrorCode.REVISION_AMBIGUOUS.error(doubt.problem(), listings.then(reverts));
    }

    OperatorException tooManyKeys(long keysMax) {
        return ErrorCode.TOO_MANY_KEYS.error(
                "the window has changes to more than %s keys or versions of objects, which is the limit for this heap"
                        .formatted(Text.number(keysMax)),
                Remedy.check(
                        "revert one prefix or namespace at a time, or set"
                                + " QUORATE_JAVA_OPTS=-Xmx2g"));
    }
}
