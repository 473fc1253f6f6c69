package dev.quorate.manager.plan.model;

import java.util.List;
import java.util.Optional;

/// What to do next, and what else there is to say.
///
/// @param standing all that is refused or waited for, not only the most urgent; empty where
///   something else comes first, since nobody can tell then
public record PlanResult(Decision next, Optional<List<Decision>> standing) {
    public static PlanResult only(Decision next) {
        return new PlanResult(next, Optional.empty());
    }

    /// Beside which nothing else is said, for as long as this is decided.
    public static PlanResult alone(Decision next) {
        return new PlanResult(next, Optional.of(List.of()));
    }
}
