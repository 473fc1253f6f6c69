package dev.quorate.manager.plan.model;

import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.Optional;

/// The member that a rollout stopped last. It is the only member that may be down when the rollout
/// resumes, and the only member that is rolled back.
///
/// @param starts the starts by this run: the first has the new settings, the second the old ones
/// @param reason the reason for the last start
public record RolloutTurn(String host, int starts, String reason) {
    public RolloutTurn(String host) {
        this(host, 0, "");
    }

    public boolean rolledBack() {
        return starts > 1;
    }

    /// Returns the turn after a step of a rollout.
    public static Optional<RolloutTurn> after(
            Optional<RolloutTurn> before, PlanStep step, String reason) {
        if (step instanceof StopMember(var host, _)) {
            return before.filter(turn -> turn.host.equals(host))
                    .or(() -> Optional.of(new RolloutTurn(host)));
        }
        return step instanceof StartMember(_, _, StartMode.Change _)
                ? before.map(turn -> new RolloutTurn(turn.host, turn.starts + 1, reason))
                : before;
    }
}
