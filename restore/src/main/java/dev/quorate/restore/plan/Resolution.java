package dev.quorate.restore.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;

import java.util.ArrayList;
import java.util.Optional;

/// Whether a target can be brought back.
public sealed interface Resolution {
    record Chosen(RestorePoint choice) implements Resolution {}

    /// @param failure [Failure#MISMATCH] where what is needed was taken away, or something else
    ///   lies in its place
    /// @param code stable, in capitals
    /// @param problem why not, in a sentence
    /// @param holdings in which it was looked for
    /// @param before the nearest point below or before that can be brought back
    /// @param after the nearest one above or after
    record Unreachable(
            Failure failure,
            ErrorCode code,
            String problem,
            RestorableCatalog holdings,
            Optional<NearestPoint> before,
            Optional<NearestPoint> after)
            implements Resolution {
        public OperatorException exception() {
            int waiting = holdings.waiting();
            return new OperatorException(
                    failure,
                    code,
                    waiting == 0
                            ? problem
                            : "%s; %d segments of the archive are on this machine and not in the store yet"
                                    .formatted(problem, waiting),
                    "Nothing was changed.",
                    waiting == 0
                            ? remedy()
                            : "let the store have them, quorate daemon run, and ask again; or "
                                    + remedy());
        }

        private String remedy() {
            var several = holdings.lineages().size() > 1;
            var nearest = new ArrayList<String>();
            before.ifPresent(point -> nearest.add(point.typed(several)));
            after.ifPresent(point -> nearest.add(point.typed(several)));
            return nearest.isEmpty()
                    ? "see what is kept: quorate backup window -c " + holdings.backups().cluster()
                    : "take the nearest point that is kept: " + String.join(" or ", nearest);
        }
    }

    /// The choice.
    ///
    /// @throws OperatorException [Failure#TARGET_UNREACHABLE] or [Failure#MISMATCH] when there is
    ///   none
    default RestorePoint orThrow() {
        return switch (this) {
            case Chosen(var choice) -> choice;
            case Unreachable unreachable -> throw unreachable.exception();
        };
    }
}
