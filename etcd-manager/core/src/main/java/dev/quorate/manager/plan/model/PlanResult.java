package dev.quorate.manager.plan.model;

import java.util.List;
import java.util.Optional;

/// The next decision together with all outstanding refusals and waits.
///
/// @param outstanding every refusal and wait, not only the most urgent; empty if they were not
///   evaluated because another decision takes precedence
public record PlanResult(Decision next, Optional<List<Decision>> outstanding) {
    public static PlanResult only(Decision next) {
        return new PlanResult(next, Optional.empty());
    }

    /// Returns a result that clears all other outstanding refusals and waits.
    public static PlanResult clearingOthers(Decision next) {
        return new PlanResult(next, Optional.of(List.of()));
    }
}
