package dev.quorate.restore.revert;

import dev.quorate.ErrorCode;
import dev.quorate.KeyText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.restore.keys.BackupKey;

import java.util.List;
import java.util.Optional;

/// Builds the commands and the refusals of one revert. The commands name revisions, because a time
/// such as `now` would mean others later.
///
/// @param named the window as the operator has named it
/// @param severalLineages whether a revision alone may be ambiguous
public record RevertAdvice(
        String cluster, ChangeSelection selection, RevertWindow named, boolean severalLineages) {
    /// Returns the command that reverts the window, whose selected changes have these revisions.
    public Remedy revert(RevisionRange revisions) {
        Remedy revert = Subcommand.REVERT.on(cluster).withAll(selection.arguments());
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
        return Subcommand.BACKUP_LOG.on(cluster).withAll(selection.keys().option());
    }

    private Remedy log(RevisionRange revisions) {
        return log().with("--revisions", revisions.argument(severalLineages));
    }

    /// @param again follows the backup
    public OperatorException notBackedUp(String problem, Remedy again) {
        return ErrorCode.WINDOW_NOT_BACKED_UP.error(
                problem, Subcommand.BACKUP_NOW.on(cluster).then(again));
    }

    /// @param usable the parts of the window that can be reverted
    public OperatorException acrossRestore(List<RevisionRange> usable) {
        Remedy remedy = log().comment("shows where each lineage begins");
        for (RevisionRange part : usable.reversed()) {
            remedy = remedy.then(revertPart(part, "only the part in lineage " + part.lineage()));
        }
        return ErrorCode.WINDOW_NOT_IN_HISTORY.error(
                "cannot revert: cluster %s was restored within the window, or a restore has discarded its changes"
                        .formatted(cluster),
                remedy);
    }

    /// @param after the selected changes after the last gap
    OperatorException gap(
            TimelinePart.Missing gap, RevisionRange window, Optional<RevisionRange> after) {
        Remedy remedy = log(window).comment("shows the known changes");
        if (after.isPresent()) {
            remedy = remedy.then(revertPart(after.get(), "only the changes after the gap"));
        }
        // The gap may begin before the window.
        long before = Math.min(window.first(), gap.revisions().first()) - 1;
        if (before > 1) {
            remedy =
                    remedy.or(
                            Subcommand.RESTORE_KEYS
                                    .on(cluster)
                                    .withAll(selection.keys().option())
                                    .with(
                                            "--to-revision",
                                            new RevisionRange(window.lineage(), before, before)
                                                    .argument(severalLineages))
                                    .comment(
                                            "lists the keys before the window; --into writes"
                                                    + " them"));
        }
        return ErrorCode.TARGET_IN_GAP.error(
                "cannot revert: the window may include %s, which the backups do not have: %s"
                        .formatted(gap.revisions().text(), String.join("; ", gap.reasons())),
                remedy);
    }

    /// @param backUpFirst whether the widest window ends after the backups
    OperatorException ambiguous(
            Optional<RevisionRange> narrowest, RevisionRange widest, boolean backUpFirst) {
        Remedy remedy = backUpFirst ? Subcommand.BACKUP_NOW.on(cluster) : Remedy.NONE;
        remedy = remedy.then(log(widest).comment("shows the changes"));
        Remedy wide = revert(widest).comment("the widest window");
        if (narrowest.isPresent()) {
            remedy = remedy.then(revert(narrowest.get()).comment("the narrowest window")).or(wide);
        } else {
            remedy = remedy.then(wide);
        }
        return ErrorCode.TIME_AMBIGUOUS.error(
                "cannot tell which changes of %s are within the window: their times are not known to %s, as when the daemon is down or its clock has jumped"
                        .formatted(widest.text(), Text.age(KeyEvent.DOUBT_MAX)),
                remedy);
    }

    /// Refuses a Kubernetes object. Writing its key bypasses validation and admission.
    public void requireNoKubernetesObject(byte[] key, byte[] value) {
        if (BackupKey.isKubernetesObject(key, value)) {
            throw ErrorCode.NOT_APPLICABLE.error(
                    "cannot revert %s: it is a Kubernetes object, and writing its key bypasses the API server"
                            .formatted(KeyText.of(key)),
                    Subcommand.KUBE_DELETED
                            .on(cluster)
                            .comment("for deleted objects")
                            .or(
                                    Remedy.check(
                                            "select other keys, or leave out the prefix of"
                                                    + " Kubernetes with --exclude")));
        }
    }

    OperatorException tooManyKeys(long keysMax) {
        return ErrorCode.TOO_MANY_KEYS.error(
                "the window has changes to more than %s keys, which is the limit for this heap"
                        .formatted(Text.number(keysMax)),
                Remedy.check("revert one prefix at a time, or set QUORATE_JAVA_OPTS=-Xmx2g"));
    }
}
