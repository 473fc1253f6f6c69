package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;

import java.util.ArrayList;
import java.util.Optional;
import java.util.Set;

/// The result of resolving a target: a restore point, or the reason why there is none.
public sealed interface Resolution {
    /// The remedy that overrides a mismatch between the archive and a snapshot.
    String ALLOW_MISMATCH =
            "run the same command with --allow-mismatch  # accepts that some values may be wrong";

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
                        ErrorCode.NO_SUCH_DELETE,
                        ErrorCode.TARGET_IN_GAP,
                        ErrorCode.TARGET_OUTSIDE_WINDOW);

        public OperatorException exception() {
            var unread = catalog.unread();
            if (unread.any() && CAUSED_BY_ABSENCE.contains(code)) {
                return unread.error("the readable objects do not reach the target")
                        .withRemedy(unread.remedy() + "\n" + remedy());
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
                                    : "quorate daemon run  # uploads the pending segments; then"
                                            + " retry\n"
                                            + remedy())
                    .as(failure);
        }

        private String remedy() {
            var several = catalog.lineages().size() > 1;
            var nearest = new ArrayList<String>();
            before.ifPresent(point -> nearest.add(point.asOption(several)));
            after.ifPresent(point -> nearest.add(point.asOption(several)));
            if (code == ErrorCode.TIME_AMBIGUOUS) {
                return "for the earliest candidate, use %s\nfor the latest, which may have changes from after that time, use %s\nquorate backup log -c %s --from-revision %d --to-revision %d  # shows the changes and their recorded times"
                        .formatted(
                                nearest.getFirst(),
                                nearest.getLast(),
                                catalog.backups().cluster(),
                                before.orElseThrow().revision(),
                                after.orElseThrow().revision());
            }
            var remedy =
                    nearest.isEmpty()
                            ? "quorate backup window -c " + catalog.backups().cluster()
                            : "restore the nearest available point with "
                                    + String.join(" or ", nearest);
            return code == ErrorCode.ARCHIVE_MISMATCH ? remedy + "\n" + ALLOW_MISMATCH : remedy;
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
