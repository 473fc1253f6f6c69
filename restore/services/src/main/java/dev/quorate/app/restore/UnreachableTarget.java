package dev.quorate.app.restore;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.StableCode;
import dev.quorate.app.restore.RestorePreview.Nearest;
import dev.quorate.app.restore.RestorePreview.Point;
import dev.quorate.app.restore.RestorePreview.Target;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestoreTarget;

import java.util.Optional;

/// A target that cannot be restored, as `restore plan -o json` prints it.
public record UnreachableTarget(
        boolean restorable,
        Target target,
        StableCode code,
        ErrorCode reason,
        String problem,
        Nearest nearest,
        @JsonIgnore OperatorException error)
        implements RestoreService.Outcome {
    static UnreachableTarget of(RestoreTarget target, Resolution.Unreachable cause) {
        OperatorException error = cause.exception();
        return new UnreachableTarget(
                false,
                new Target(
                        target.kind(),
                        target.requested(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty()),
                error.code().stable(),
                error.code(),
                error.problem(),
                new Nearest(cause.before().map(Point::of), cause.after().map(Point::of)),
                error);
    }
}
