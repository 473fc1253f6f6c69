package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Intent;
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
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.time.Instant;
import java.util.function.Predicate;

/// Decides the next step from the requested and the observed state.
///
/// The planner is a pure function without I/O, clocks or threads. The caller applies one step,
/// observes the cluster and asks again, so an operation can be interrupted at any point.
public final class Planner {
    /// @param spec the desired state
    /// @param view the observed state
    /// @param history the request and the facts that cannot be observed
    /// @param now the time of the decision, for deadlines
    public Decision decide(
            ClusterSpec spec, ClusterView view, ClusterHistory history, Instant now) {
        return plan(spec, view, history, now).next();
    }

    /// Returns the next decision together with all outstanding refusals and waits.
    public PlanResult plan(
            ClusterSpec spec, ClusterView view, ClusterHistory history, Instant now) {
        if (history.open().isEmpty()) {
            return PlanResult.only(new Converged("no operation is in progress"));
        }
        OpenOperation operation = history.open().get();
        return switch (spec) {
            case ManagedSpec managed -> planManaged(managed, view, history, operation, now);
            case AdoptedSpec adopted ->
                    new AdoptedPlanner(
                                    new PlanContext(spec, view, history, operation, now),
                                    adopted.access())
                            .plan();
        };
    }

    private static PlanResult planManaged(
            ManagedSpec spec,
            ClusterView view,
            ClusterHistory history,
            OpenOperation operation,
            Instant now) {
        if (view.hosts().stream().anyMatch(HostView::fromLaterRestore)) {
            return PlanResult.only(
                    new Decision.Refuse(
                            ErrorCode.CONFLICT,
                            "the hosts have data from an in-place restore that this state does not"
                                    + " know",
                            Subcommand.CLUSTER_STATUS
                                    .on(spec.name())
                                    .comment("updates the state, if you may write to it")));
        }
        var seen =
                RollbackDetector.markRolledBack(
                        view, history.appliedIndexes(), history.remediation().conditions());

        // Automatic repair ignores a member count that was edited in the spec but not applied.
        var wanted =
                operation.intent() instanceof Repair
                        ? history.remediation().appliedMembers().map(spec::withMembers).orElse(spec)
                        : spec;
        var context = new PlanContext(wanted, seen, history, operation, now);
        return new SplitBrainCheck(context)
                .refusal()
                .map(PlanResult::only)
                .orElseGet(() -> plan(context, spec));
    }

    private static PlanResult plan(PlanContext context, ManagedSpec spec) {
        return switch (context.operation().intent()) {
            case Repair _ -> new RemediationPlanner(context, spec).decide();
            case Create create ->
                    PlanResult.only(
                            BootstrapPlanner.create(
                                    context, create.incarnation(), create.placements()));
            case Restore restore ->
                    PlanResult.only(
                            BootstrapPlanner.restore(
                                    context, restore.incarnation(), restore.placements()));
            case Destroy(var skipped) ->
                    PlanResult.only(new TeardownPlanner(context).decide(skipped));
            case Reconcile _, Replace _, Remove _, Promote _, MoveLeader _ ->
                    PlanResult.only(new ReconcilePlanner(context).decide());
            case Intent.Renew renew -> PlanResult.only(renew(context, renew));
            case Intent.RotateCa rotate ->
                    PlanResult.only(new CaRotationPlanner(context, rotate).decide());
            case Intent.Defragment defragment ->
                    PlanResult.only(new DefragPlanner(context, defragment).decide());
            case Intent.Rollout rollout ->
                    PlanResult.only(new RolloutPlanner(context, spec, rollout).decide());
            case Start start -> PlanResult.only(new ProcessPlanner(context).start(start.hosts()));
            case Stop stop ->
                    PlanResult.only(
                            new ProcessPlanner(context).stop(stop.hosts(), stop.outageAccepted()));
            case Restart restart ->
                    PlanResult.only(
                            new ProcessPlanner(context)
                                    .restart(restart.hosts(), restart.outageAccepted()));
        };
    }

    /// Plans the next renewal of certificates. A member that was removed after the request is
    /// skipped, because its new certificates would never be deleted. A member whose host does not
    /// answer keeps its step, which reports the failure.
    private static Decision renew(PlanContext context, Intent.Renew renew) {
        Predicate<Intent.Placement> mayExist =
                at ->
                        context.view().hosts().stream()
                                .filter(host -> host.name().equals(at.host()))
                                .anyMatch(host ->
                                        !host.reachable()
                                                || (host.owned()
                                                        && PlanContext.memberOf(host)
                                                                .equals(at.member())));
        return renew.due().stream()
                .filter(due -> due.member().map(mayExist::test).orElse(true))
                .filter(due -> !context.operation().done().contains(due.step()))
                .findFirst()
                .map(due -> context.guard().allow(due.step(), due.reason()))
                .orElse(new Converged("done"));
    }
}
