package dev.quorate.manager.plan.preview;

import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.Planner;
import dev.quorate.manager.plan.model.ClusterHistory;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.ClusterHistory.OpenOperation;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.RejoinProgress;
import dev.quorate.manager.plan.model.RolloutTurn;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.Incarnation;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// A preview of the steps that the planner would take if every step succeeded. The real operation
/// decides each step from a new observation.
///
/// @param steps the steps in order, each with its reason and quorum
/// @param end [Converged], or the [Refuse] that stops the plan
public record PlanPreview(List<Proceed> steps, Decision end) {
    /// Well above the longest real plan: scaling from 1 to 7 members takes about 30 steps.
    private static final int STEPS_MAX = 200;

    public PlanPreview {
        steps = List.copyOf(steps);
    }

    public static PlanPreview of(
            ClusterSpec spec, ClusterView view, ClusterHistory history, Instant now) {
        var planner = new Planner();
        var steps = new ArrayList<Proceed>();
        var seen = view;
        var known = history;
        // The cluster version follows an upgrade once the planner waits for nothing else.
        var target =
                history.open().map(OpenOperation::intent).orElse(null)
                                instanceof Intent.Rollout rollout
                        ? Optional.of(ClusterVersion.of(rollout.to().version()))
                        : Optional.<ClusterVersion>empty();
        for (int round = 0; round < STEPS_MAX; round++) {
            switch (planner.decide(spec, seen, known, now)) {
                case Proceed proceed -> {
                    steps.add(proceed);
                    var turn = known.turn();
                    known = historyAfter(withDone(known, proceed.step()), seen, proceed.step());
                    known =
                            known.withTurn(
                                            RolloutTurn.after(
                                                    turn, proceed.step(), proceed.reason()))
                                    .with(history.evidence());
                    var version =
                            proceed.step() instanceof PlanStep.SetDowngrade
                                    ? target
                                    : seen.version();
                    seen = StepSimulator.after(seen, proceed.step()).withVersion(version);
                }
                case Wait wait -> {
                    var settled = StepSimulator.settled(seen).withVersion(seen.version());
                    settled = settled.equals(seen) ? settled.withVersion(target) : settled;
                    if (settled.equals(seen)) {
                        return new PlanPreview(steps, wait);
                    }
                    seen = settled;
                }
                case Converged converged -> {
                    return new PlanPreview(steps, converged);
                }
                case Refuse refuse -> {
                    return new PlanPreview(steps, refuse);
                }
            }
        }
        throw new IllegalStateException("plan exceeds " + STEPS_MAX + " steps: " + steps);
    }

    /// Previews the creation of a cluster, assuming that its hosts are empty.
    public static PlanPreview ofNew(ClusterSpec spec, List<Placement> placements, Instant now) {
        var create = new Intent.Create(new Incarnation(spec.name()), placements);
        var hosts = spec.hosts().stream().map(HostView::empty).toList();
        var open = new OpenOperation("preview", create, now, now, Map.of());
        return of(
                spec,
                new ClusterView(now, Optional.empty(), hosts),
                new ClusterHistory(Optional.of(open), List.of(), Map.of(), 0, create.incarnation()),
                now);
    }

    /// Previews an in-place restore, which supersedes all current members.
    public static PlanPreview ofInPlace(
            ClusterSpec spec, ClusterView view, Intent.Restore restore) {
        var hosts = view.hosts().stream().map(HostView::afterRestoreBegins).toList();
        var open = new OpenOperation("preview", restore, view.at(), view.at(), Map.of());
        return of(
                spec,
                new ClusterView(view.at(), Optional.empty(), hosts),
                new ClusterHistory(
                        Optional.of(open), List.of(), Map.of(), 0, restore.incarnation()),
                view.at());
    }

    /// Summarizes a step without showing the placeholder for an ID that etcd has not assigned yet.
    public static String summary(PlanStep step) {
        return step instanceof PlanStep.RecordMemberId recordId
                        && StepSimulator.projected(recordId.id())
                ? "record the member ID of %s".formatted(recordId.member())
                : step.summary();
    }

    private static ClusterHistory withDone(ClusterHistory history, PlanStep step) {
        RejoinProgress rejoin =
                history.remediation()
                        .rejoin()
                        .afterIntent(history.open().orElseThrow().intent(), step)
                        .afterSuccess(step);
        return new ClusterHistory(
                history.open().map(open -> open.withDone(List.of(step))),
                history.joins(),
                history.appliedIndexes(),
                history.namesUsed(),
                history.incarnation(),
                history.remediation().with(rejoin));
    }

    private static ClusterHistory historyAfter(
            ClusterHistory history, ClusterView view, PlanStep step) {
        return switch (step) {
            case AddLearner add -> {
                var joins = new ArrayList<>(history.joins());
                joins.add(
                        new Join(
                                add.host(),
                                add.member(),
                                add.peerUrl(),
                                Optional.of(StepSimulator.projectedId(view))));
                yield new ClusterHistory(
                        history.open(),
                        joins,
                        history.appliedIndexes(),
                        history.namesUsed() + 1,
                        history.incarnation(),
                        history.remediation());
            }
            case StartMember start ->
                    new ClusterHistory(
                            history.open().map(open -> countStart(open, start.host())),
                            history.joins(),
                            history.appliedIndexes(),
                            history.namesUsed(),
                            history.incarnation(),
                            history.remediation());
            case PlanStep.RemoveMember remove ->
                    new ClusterHistory(
                            history.open(),
                            history.joins(),
                            history.appliedIndexes(),
                            history.namesUsed(),
                            history.incarnation(),
                            history.remediation().without(remove.id()));
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.RecordMemberId _,
                    PlanStep.StopMember _,
                    PlanStep.PromoteLearner _,
                    PlanStep.SetDowngrade _,
                    PlanStep.MoveLeader _,
                    PlanStep.DatabaseStep _,
                    PlanStep.CertificateStep _,
                    PlanStep.QuarantineData _ ->
                    history;
        };
    }

    private static OpenOperation countStart(OpenOperation open, String host) {
        var starts = new HashMap<>(open.starts());
        starts.merge(host, 1, Integer::sum);
        return new OpenOperation(
                        open.id(), open.intent(), open.openedAt(), open.lastEffectAt(), starts)
                .withDone(open.done());
    }
}
