package dev.quorate.manager.apply;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.PlanStep;

import java.io.IOException;

/// Executes the steps of an operation.
public interface StepRunner {
    /// @param seen the view that the step was decided on
    StepOutcome execute(PlanStep step, ClusterView seen, StepExecutor.LockCheck permission)
            throws IOException, InterruptedException;
}
