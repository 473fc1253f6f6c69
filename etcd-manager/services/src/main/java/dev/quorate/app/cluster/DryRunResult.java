package dev.quorate.app.cluster;

import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.preview.PlanPreview;
import dev.quorate.manager.spec.codec.SpecDiff;

import java.util.List;
import java.util.Optional;

/// The steps that a change would take.
///
/// @param operation always empty, because a dry run is not journaled
/// @param changes the fields of the spec that would change
/// @param end the state after the last step, or the refusal that stops the change
public record DryRunResult(
        Optional<String> operation,
        String cluster,
        List<SpecDiff.Change> changes,
        List<Step> steps,
        String end) {

    /// A planned step and the quorum after it.
    ///
    /// @param quorum empty if the change does not involve the members
    public record Step(String step, String reason, Optional<QuorumAfter> quorum) {}

    /// The voter counts after a step.
    public record QuorumAfter(int voters, int healthy, int required, int failureTolerance) {}

    public static DryRunResult of(
            String cluster, List<SpecDiff.Change> changes, PlanPreview preview) {
        var end =
                switch (preview.end()) {
                    case Converged converged -> converged.reason();
                    case Refuse refuse -> "refused: " + refuse.problem();
                    case Decision.Wait wait -> wait.reason();
                    case Proceed proceed -> proceed.reason();
                };
        return new DryRunResult(
                Optional.empty(),
                cluster,
                changes,
                preview.steps().stream().map(DryRunResult::step).toList(),
                end);
    }

    private static Step step(Proceed proceed) {
        var after = proceed.after();
        var quorum =
                new QuorumAfter(
                        after.voters(), after.healthy(), after.required(), after.faultTolerance());
        return new Step(PlanPreview.summary(proceed.step()), proceed.reason(), Optional.of(quorum));
    }
}
