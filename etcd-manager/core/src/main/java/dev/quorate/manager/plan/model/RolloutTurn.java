package dev.quorate.manager.plan.model;

import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.Optional;

/// The member that a rollout stopped last. It is the only member that may be down when the rollout
/// resumes, and the only member that is rolled back.
///
/// @param starts the starts by this run: the first has the new settings, the second the old ones
/// @param reason why the member is rolled back; empty until that begins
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
                    .map(turn -> turn.starts == 1 ? new RolloutTurn(host, 1, reason) : turn)
                    .or(() -> Optional.of(new RolloutTurn(host)));
        }
        if (step instanceof StartMember(_, _, StartMode.Change _)) {
            return before.map(turn ->
                    new RolloutTurn(turn.host, turn.starts + 1, turn.starts == 0 ? "" : reason));
        }
        return before;
    }
}
