package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;

/// The result of resolving a target: a restore point, or the reason why there is none.
public sealed interface Resolution {
    /// The remedy that overrides a mismatch between the archive and a snapshot.
    Remedy ALLOW_MISMATCH =
            Remedy.repeat()
                    .with("--allow-mismatch")
                    .comment("accepts that some values may be wrong");

    /// The remedy that accepts users and roles from another time.
    Remedy ALLOW_OTHER_USERS =
            Remedy.repeat()
                    .with("--allow-mismatch")
                    .comment("accepts the users and roles of another time; check them afterward");

    record Chosen(RestorePoint point) implements Resolution {}

    /// The target cannot be restored.
    ///
    /// @param failure [Failure#MISMATCH] if required objects were removed or replaced
    /// @param catalog the catalog that was searched
    /// @param before the nearest earlier restorable point
    /// @param after the nearest later restorable point
    record Unreachable(
            Failure failure,
            ErrorCode code,
            String problem,
            RestorableCatalog catalog,
            Optional<NearestPoint> before,
            Optional<NearestPoint> after)
            implements Resolution {
        private static final Set<ErrorCode> CAUSED_BY_ABSENCE =
                Set.of(
                        ErrorCode.LATEST_NOT_RESTORABLE,
                        ErrorCode.TARGET_IN_GAP,
                        ErrorCode.TARGET_OUTSIDE_WINDOW);

        public OperatorException exception() {
            var unread = catalog.unread();
            if (unread.any() && CAUSED_BY_ABSENCE.contains(code)) {
                return unread.error("the readable objects do not reach the target")
                        .withRemedy(unread.remedy().then(remedy()));
            }
            int waiting =
                    CAUSED_BY_ABSENCE.contains(code) || foundNoDeletion()
                            ? catalog.pendingSegments()
                            : 0;
            return code.error(
                            waiting == 0
                                    ? problem
                                    : "%s; %s not been uploaded from the daemon's machine yet"
                                            .formatted(
                                                    problem,
                                                    Text.count(
                                                            waiting,
                                                            "archive segment has",
                                                            "archive segments have")),
                            waiting == 0
                                    ? remedy()
                                    : Remedy.startDaemon()
                                            .then(
                                                    Remedy.check(
                                                            "retry when the daemon has uploaded the"
                                                                    + " pending segments"))
                                            .then(remedy()))
                    .as(failure);
        }

        private boolean foundNoDeletion() {
            return code == ErrorCode.NO_SUCH_DELETE || code == ErrorCode.NO_SUCH_KEY;
        }

        private Remedy remedy() {
            if (code == ErrorCode.HISTORY_REPLACED || code == ErrorCode.LATEST_SUSPECT) {
                return choices();
            }
            var several = catalog.lineages().size() > 1;
            var nearest = new ArrayList<String>();
            before.ifPresent(point -> nearest.add(point.asOption(several)));
            after.ifPresent(point -> nearest.add(point.asOption(several)));
            if (code == ErrorCode.TIME_AMBIGUOUS) {
                return candidates(before.orElseThrow(), after.orElseThrow(), several);
            }
            if (code == ErrorCode.REVISION_AMBIGUOUS) {
                return eachLineage(before.orElseThrow().revision());
            }
            if (code == ErrorCode.USERS_UNKNOWN) {
                return Remedy.check("to restore only keys, use quorate restore keys")
                        .or(ALLOW_OTHER_USERS);
            }
            if (code == ErrorCode.DELETION_NOT_ARCHIVED) {
                return Subcommand.BACKUP_NOW
                        .on(catalog.backups().cluster())
                        .comment("stores the later changes; then run the same command again")
                        .or(
                                Remedy.repeat()
                                        .with(
                                                "--to-revision",
                                                before.orElseThrow().asTarget(several))
                                        .comment("for the last deletion that the backups have"));
            }
            if (foundNoDeletion()) {
                return Subcommand.BACKUP_LOG
                        .on(catalog.backups().cluster())
                        .with("--deleted", "")
                        .comment(
                                "--before-delete needs a whole key; this lists the deleted keys,"
                                        + " and the command that restores them");
            }
            var remedy =
                    nearest.isEmpty()
                            ? Subcommand.BACKUP_STATUS.on(catalog.backups().cluster())
                            : Remedy.check(
                                    "restore the nearest available point with "
                                            + String.join(" or ", nearest));
            if (code == ErrorCode.ARCHIVE_MISMATCH) {
                return remedy.then(ALLOW_MISMATCH);
            }
            if (before.isEmpty() || !CAUSED_BY_ABSENCE.contains(code)) {
                return remedy;
            }
            return remedy.or(
                    Remedy.repeat()
                            .with("--to-revision", before.get().asTarget(several))
                            .comment("run this for the last point before the target"));
        }

        private Remedy candidates(NearestPoint first, NearestPoint last, boolean several) {
            var doubtful = new RevisionRange(last.lineage(), first.revision() + 1, last.revision());
            return Subcommand.BACKUP_LOG
                    .on(catalog.backups().cluster())
                    .with("--revisions", doubtful.argument(several))
                    .comment("shows the changes in question")
                    .then(
                            Remedy.repeat()
                                    .with("--to-revision", first.asTarget(several))
                                    .comment(
                                            "the first candidate, which may lack changes from"
                                                    + " before that time"))
                    .or(
                            Remedy.repeat()
                                    .with("--to-revision", last.asTarget(several))
                                    .comment(
                                            "the last candidate, which may have changes from after"
                                                    + " it"));
        }

        private Remedy eachLineage(long revision) {
            Remedy choices = Remedy.NONE;
            for (LineageId lineage : new SharedRevision(catalog, revision).lineages()) {
                Remedy choice =
                        Remedy.repeat()
                                .with("--to-revision", lineage + "@" + revision)
                                .comment(describe(lineage, revision));
                choices = choices.isEmpty() ? choice : choices.or(choice);
            }
            if (catalog.lineageEnds().getFirst().last() < revision) {
                return choices.or(
                        Subcommand.BACKUP_NOW
                                .on(catalog.backups().cluster())
                                .comment("if you mean the present history"));
            }
            return choices;
        }

        private String describe(LineageId lineage, long revision) {
            if (catalog.window().find(lineage, revision).isEmpty()) {
                return "the history with a gap there; shows the nearest points";
            }
            return "the history%s, last written at %s"
                    .formatted(
                            catalog.isLost(lineage) ? " after the data loss" : "",
                            Text.time(catalog.lastRange(lineage).until()));
        }

        /// Returns a command for each history, and the one that ends the refusal without a restore.
        private Remedy choices() {
            Remedy choices = choice(catalog.newestRange().orElseThrow(), "for the earlier data");
            Optional<RestoreChain> fewerKeys = catalog.afterKeyLoss();
            if (fewerKeys.isPresent()) {
                Range newest = catalog.lastRange(fewerKeys.get().lineage());
                choices = choices.or(choice(newest, "for the data with fewer keys"));
            }
            if (code == ErrorCode.LATEST_SUSPECT) {
                return choices.or(fewerKeys.orElseThrow().base().acceptLoss());
            }
            for (Range later : catalog.undecided()) {
                choices = choices.or(choice(later, "for the data that has replaced it"));
            }
            return choices.or(
                    Subcommand.BACKUP_ACCEPT_LOSS
                            .on(catalog.backups().cluster())
                            .comment("on the manager, to make the present data the latest"));
        }

        private static Remedy choice(Range range, String description) {
            return Remedy.repeat()
                    .with("--to-revision", range.lineage() + "@" + range.last())
                    .comment("%s, until %s".formatted(description, Text.time(range.until())));
        }
    }

    /// Returns the restore point.
    ///
    /// @throws OperatorException [Failure#TARGET_UNREACHABLE] or [Failure#MISMATCH] if there is
    ///   none
    default RestorePoint orThrow() {
        return switch (this) {
            case Chosen(var choice) -> choice;
            case Unreachable unreachable -> throw unreachable.exception();
        };
    }
}
