package dev.quorate.backup.verify;

import dev.quorate.backup.catalog.Catalog.Unreadable;
import dev.quorate.backup.log.RecoveryWindow.Hole;

import java.util.List;

/// Something in the store that is not as it should be.
///
/// @param object which, or what is missing
/// @param problem in a sentence, with the offset where it is known
/// @param affected revisions that cannot be brought back because of it; empty when others stand in
public record RepositoryProblem(String object, String problem, List<Hole> affected) {
    public RepositoryProblem {
        affected = List.copyOf(affected);
    }

    /// Of an object that nothing rests on.
    static RepositoryProblem of(Unreadable strange) {
        return new RepositoryProblem(strange.object().text(), strange.reason(), List.of());
    }
}
