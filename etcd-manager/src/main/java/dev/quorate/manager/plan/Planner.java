package dev.quorate.manager.plan;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Intent.Create;
import dev.quorate.manager.plan.model.Intent.Destroy;
import dev.quorate.manager.plan.model.Intent.MoveLeader;
import dev.quorate.manager.plan.model.Intent.Promote;
import dev.quorate.manager.plan.model.Intent.Reconcile;
import dev.quorate.manager.plan.model.Intent.Remove;
import dev.quorate.manager.plan.model.Intent.Repair;
import dev.quorate.manager.plan.model.Intent.Replace;
import dev.quorate.manager.plan.model.Intent.Restart;
import dev.quorate.manager.plan.model.Intent.Restore;
import dev.quorate.manager.plan.model.Intent.Start;
import dev.quorate.manager.plan.model.Intent.Stop;
import dev.quorate.manager.plan.model.PlanResult;
import dev.quorate.manager.plan.model.RollbackDetector;
import dev.quorate.manager.spec.ClusterSpec;

import java.time.Instant;

/// Decides the next step towards what was asked, from what is wanted and what is seen.
///
/// It is a pure function: no I/O, no clock, no threads. Whoever calls it carries out the one step,
/// looks again and asks again, so an interruption anywhere costs nothing but the look.
public final class Planner {
    /// @param spec what the cluster is to be
    /// @param view what it is
    /// @param history what was asked, and what observation cannot tell
    /// @param now the time of the decision, for deadlines
    public Decision decide(
            ClusterSpec spec, ClusterView view, ClusterHistory history, Instant now) {
        return advise(spec, view, history, now).next();
    }

    /// The same, and what else there is to say.
    public PlanResult advise(
            ClusterSpec spec, ClusterView view, ClusterHistory history, Instant now) {
        if (history.open().isEmpty()) {
            return PlanResult.only(new Converged("nothing is asked of it"));
        }
        var seen =
                RollbackDetector.marked(view, history.appliedIndexes(), history.vigil().ailments());
        var operation = history.open().get();
        // Unasked, nobody acts on a number that was only written into a file.
        var wanted =
                operation.intent() instanceof Repair
                        ? history.vigil().applied().map(spec::withMembers).orElse(spec)
                        : spec;
        var situation = new PlanContext(wanted, seen, history, operation, now);
        return new SplitBrainCheck(situation)
                .refusal()
                .map(PlanResult::only)
                .orElseGet(() -> advise(situation, spec));
    }

    private static PlanResult advise(PlanContext situation, ClusterSpec spec) {
        return switch (situation.operation().intent()) {
            case Repair _ -> new RemediationPlanner(situation, spec.members()).decide();
            case Create create ->
                    PlanResult.only(
                            BootstrapPlanner.create(
                                    situation, create.incarnation(), create.placements()));
            case Restore restore ->
                    PlanResult.only(
                            BootstrapPlanner.restore(
                                    situation, restore.incarnation(), restore.placements()));
            case Destroy _ -> PlanResult.only(new TeardownPlanner(situation).decide());
            case Reconcile _, Replace _, Remove _, Promote _, MoveLeader _ ->
                    PlanResult.only(new ReconcilePlanner(situation).decide());
            case Start start -> PlanResult.only(new ProcessPlanner(situation).start(start.hosts()));
            case Stop stop ->
                    PlanResult.only(
                            new ProcessPlanner(situation).stop(stop.hosts(), stop.accepted()));
            case Restart restart ->
                    PlanResult.only(
                            new ProcessPlanner(situation)
                                    .restart(restart.hosts(), restart.accepted()));
        };
    }
}
