package dev.quorate.manager.replace;

import java.util.List;
import java.util.Optional;

/// Chooses the copy of the data that an undo or a quorum recovery restores.
public final class SourceChoice {
    private SourceChoice() {}

    /// A member's data, or the backups.
    public interface Candidate {
        String name();

        /// Returns the revision that it would recover, or empty if it cannot be read.
        Optional<Long> revision();

        /// Returns why it cannot be read, or why it is used only on request.
        Optional<String> problem();
    }

    /// Returns the named candidate if it can be read. Without a name, returns the one without a
    /// problem that has the highest revision, and of several such the first.
    public static <T extends Candidate> Optional<T> select(
            List<T> candidates, Optional<String> from) {
        return candidates.stream()
                .filter(each -> each.revision().isPresent())
                .filter(each -> from.map(each.name()::equals).orElse(each.problem().isEmpty()))
                .reduce((best, next) ->
                        next.revision().orElseThrow() > best.revision().orElseThrow()
                                ? next
                                : best);
    }
}
