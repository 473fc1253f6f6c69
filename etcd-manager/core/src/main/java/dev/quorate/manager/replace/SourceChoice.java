package dev.quorate.manager.replace;

import dev.quorate.Problem;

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
        Optional<Problem> problem();
    }

    /// The copy that the operator asks for.
    public sealed interface Wanted {
        Wanted BEST = new Best();

        /// The candidate without a problem that has the highest revision, and of several such the
        /// first.
        record Best() implements Wanted {}

        /// The candidate of `--from`, even if it has a problem.
        record Named(String name) implements Wanted {}
    }

    /// Returns the wanted candidate if it can be read.
    public static <T extends Candidate> Optional<T> select(List<T> candidates, Wanted wanted) {
        Optional<T> best = Optional.empty();
        long highest = Long.MIN_VALUE;
        for (T candidate : candidates) {
            boolean eligible =
                    switch (wanted) {
                        case Wanted.Best _ -> candidate.problem().isEmpty();
                        case Wanted.Named(var name) -> name.equals(candidate.name());
                    };
            Optional<Long> revision = candidate.revision();
            if (eligible && revision.isPresent() && revision.get() > highest) {
                best = Optional.of(candidate);
                highest = revision.get();
            }
        }
        return best;
    }
}
