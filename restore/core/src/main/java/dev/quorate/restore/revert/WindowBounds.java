package dev.quorate.restore.revert;

import dev.quorate.backup.format.RevisionRange;

import java.util.function.LongPredicate;

/// The revisions that a window may mean. They differ if the times of some changes are unknown.
///
/// @param certain is inside the window, and may be empty
/// @param possible contains all that may be inside
/// @param included tells the revisions of an earlier revert from those of others between them
public record WindowBounds(RevisionRange certain, RevisionRange possible, LongPredicate included) {
    public static WindowBounds of(RevisionRange exact) {
        return new WindowBounds(exact, exact, _ -> true);
    }
}
