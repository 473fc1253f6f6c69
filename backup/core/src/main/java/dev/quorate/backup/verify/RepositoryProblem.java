package dev.quorate.backup.verify;

import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.log.MissingRange;

import java.util.List;

/// A problem that verification found in a repository.
///
/// @param object the object that is invalid or missing
/// @param problem the description, with the byte offset if known
/// @param affected the revisions that cannot be restored as a result; empty if other objects cover
///   them
public record RepositoryProblem(String object, String problem, List<MissingRange> affected) {
    public RepositoryProblem {
        affected = List.copyOf(affected);
    }

    /// Creates a problem that affects no revisions.
    static RepositoryProblem of(Unreadable object) {
        return new RepositoryProblem(object.object().text(), object.reason(), List.of());
    }
}
