package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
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
            int waiting = catalog.pendingSegments();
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

        private Remedy remedy() {
            if (code == ErrorCode.HISTORY_REPLACED) {
                return choices();
            }
            var several = catalog.lineages().size() > 1;
            var nearest = new ArrayList<String>();
            before.ifPresent(point -> nearest.add(point.asOption(several)));
            after.ifPresent(point -> nearest.add(point.asOption(several)));
            if (code == ErrorCode.TIME_AMBIGUOUS) {
                return Remedy.check("for the earliest candidate, use " + nearest.getFirst())
                        .then(
                                Remedy.check(
                                        "for the latest, which may have changes from after that"
                                                + " time, use "
                                                + nearest.getLast()))
                        .then(
                                Subcommand.BACKUP_LOG
                                        .on(catalog.backups().cluster())
                                        .with(
                                                "--from-revision",
                                                before.orElseThrow().revision(),
                                                "--to-revision",
                                                after.orElseThrow().revision())
                                        .comment("shows the changes and their recorded times"));
            }
            if (code == ErrorCode.NO_SUCH_DELETE) {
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

        /// Returns a command for each history, and the one that ends the refusal without a restore.
        private Remedy choices() {
            Remedy choices = choice(catalog.newestRange().orElseThrow(), "for the earlier data");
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
