package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.PlanResult;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RollbackDetector;
import dev.quorate.manager.spec.ManagedSpec;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Plans automatic repair, in this order:
///
/// 1. Restart exited members whose data is intact, unless they were removed. Without quorum,
///    nothing else is done.
/// 2. Complete an interrupted change: record member IDs, clean up hosts, handle a learner.
/// 3. Remove a voter whose data or host has been lost for longer than the grace period.
/// 4. Add a member to replace a removed one.
///
/// Automatic repair never acts on uncertain evidence. It skips paused clusters and members that are
/// stopped or in maintenance. It also skips running members, because a frozen process or a slow or
/// full disk loses no data. Every problem that it does not fix is reported with a remedy.
///
/// @param stored the spec as stored. The context's spec has the number of members that a command
///   last applied, which can differ.
record RemediationPlanner(PlanContext context, ManagedSpec stored) {
    PlanResult decide() {
        var pause = context.history().remediation().suspensions().pause();
        if (pause.isPresent()) {
            return PlanResult.clearingOthers(paused(context.spec().name(), pause.get()));
        }
        var restarts = new RestartPolicy(context);
        var start = restarts.next().or(new Fencing(context)::next);
        if (start.isPresent()) {
            return PlanResult.only(start.get());
        }
        var view = context.view();
        if (!view.quorum().held() || view.membership().filter(list -> list.confirmed()).isEmpty()) {
            return withoutQuorum(restarts);
        }
        var reconciler = new ReconcilePlanner(context);
        return reconciler
                .recordIds()
                .or(() -> reconciler.clearLeftovers(restarts::mayTouch))
                .or(() -> planLearner(restarts))
                .map(first -> blockedBy(first, restarts))
                .orElseGet(() -> {
                    var concerns = concerns(restarts);
                    var next = mostUrgent(concerns);
                    return new PlanResult(
                            next instanceof Proceed
                                    ? next
                                    : reconciler.recordDeviceChange().orElse(next),
                            Optional.of(concerns));
                });
    }

    /// Reports a blocking refusal together with the other refusals and the steps that it blocks,
    /// because it may last a long time.
    private PlanResult blockedBy(Decision first, RestartPolicy restarts) {
        if (!(first instanceof Refuse refuse)) {
            return PlanResult.only(first);
        }
        var standing = new ArrayList<Decision>(List.of(refuse));
        for (var concern : concerns(restarts)) {
            if (concern instanceof Refuse) {
                standing.add(concern);
            } else if (concern instanceof Proceed held) {
                standing.add(
                        new Refuse(
                                refuse.code(),
                                "cannot %s until another problem is resolved (the step is needed because %s)"
                                        .formatted(withoutSuccessor(held.step()), held.reason()),
                                refuse.remedy()));
            }
        }
        return new PlanResult(refuse, Optional.of(standing));
    }

    /// Summarizes a step without the new leader's name, which can change with every write, so that
    /// the message stays stable.
    private static String withoutSuccessor(PlanStep step) {
        return step instanceof PlanStep.MoveLeader ? "transfer leadership" : step.summary();
    }

    static Decision paused(String cluster, Pause pause) {
        return new Refuse(
                ErrorCode.PAUSED,
                "automatic repair was paused by %s: %s".formatted(pause.user(), pause.reason()),
                Subcommand.CLUSTER_RESUME.on(cluster));
    }

    /// Explains a missing quorum, which may be caused only by stopped or crash-looping members.
    private PlanResult withoutQuorum(RestartPolicy restarts) {
        var ours =
                context.view().hosts().stream()
                        .filter(host -> host.dataOwner().map(DataOwner::ours).orElse(false))
                        .filter(host -> !host.exitedAsRemoved())
                        .toList();
        var intact = ours.stream().filter(host -> host.data() == Data.PRESENT).count();
        var concerns = restarts.concerns();
        if (intact > ours.size() / 2 && !concerns.isEmpty()) {
            return PlanResult.only(withRemoved(concerns.getFirst(), restarts));
        }
        return PlanResult.clearingOthers(
                withRemoved(new QuorumLossDiagnosis(context).diagnose(), restarts));
    }

    /// Adds the removed members to a refusal. They come last, because they cannot restore a quorum.
    private static Decision withRemoved(Decision outage, RestartPolicy restarts) {
        if (!(outage instanceof Refuse refuse)) {
            return outage;
        }
        Refuse all = refuse;
        for (Refuse removed : restarts.removed()) {
            all =
                    new Refuse(
                            all.code(),
                            all.problem() + "; " + removed.problem(),
                            all.remedy().or(removed.remedy()));
        }
        return all;
    }

    private Optional<Decision> planLearner(RestartPolicy restarts) {
        return suspendedLearner(restarts).isPresent()
                ? Optional.empty()
                : new LearnerPlanner(context).decide();
    }

    /// Returns the reason why a learner is waiting for an operator. The learner still blocks other
    /// membership changes.
    private Optional<Decision> suspendedLearner(RestartPolicy restarts) {
        return context.view().learners().stream()
                .flatMap(learner -> learner.host().stream())
                .flatMap(host -> restarts.suspension(host).stream())
                .findFirst();
    }

    private List<Decision> concerns(RestartPolicy restarts) {
        var decisions = new ArrayList<Decision>(stopRolledBack(restarts));
        // Alarms come first, because rejected writes are worse than a missing member.
        decisions.addAll(new AlarmDiagnosis(context, stored).concerns());
        suspendedLearner(restarts)
                .ifPresentOrElse(
                        decisions::add,
                        () -> decisions.addAll(new MemberReplacementPolicy(context).decide()));
        var acts = decisions.stream().anyMatch(Proceed.class::isInstance);
        replenish().filter(next -> !acts || next instanceof Refuse).ifPresent(decisions::add);
        decisions.addAll(restarts.concerns());
        decisions.addAll(restarts.removed());
        decisions.addAll(new DegradedConditions(context).all());
        notApplied().ifPresent(decisions::add);
        return decisions;
    }

    /// Selects the first step. If there is none, prefers an active wait, then a refusal, then an
    /// idle wait.
    private Decision mostUrgent(List<Decision> decisions) {
        return decisions.stream()
                .filter(Proceed.class::isInstance)
                .findFirst()
                .or(() -> decisions.stream().filter(RemediationPlanner::inProgress).findFirst())
                .or(() -> decisions.stream().filter(Refuse.class::isInstance).findFirst())
                .or(() -> decisions.stream().findFirst())
                .orElseGet(context::allHealthy);
    }

    /// Stops members that run with rolled-back data and could vote twice, unless that would lose
    /// quorum. They are then replaced like members with corrupt data.
    private List<Decision> stopRolledBack(RestartPolicy restarts) {
        var conditions = context.history().remediation().conditions();
        return context.view().voters().stream()
                .filter(seen -> RollbackDetector.knownRolledBack(seen.member().id(), conditions))
                .filter(seen ->
                        seen.host()
                                .filter(HostView::running)
                                .filter(restarts::mayTouch)
                                .isPresent())
                .map(this::stopRolledBack)
                .toList();
    }

    private Decision stopRolledBack(MemberView seen) {
        var host = seen.host().orElseThrow();
        var member = seen.member().label();
        var decision =
                context.guard()
                        .check(
                                new StopMember(host.name(), PlanContext.memberOf(host)),
                                "the member's data was rolled back, so it has lost acknowledged"
                                        + " writes");
        return decision instanceof Refuse refuse
                ? new Refuse(
                        ErrorCode.ROLLED_BACK,
                        "%s must not run because its data was rolled back; %s"
                                .formatted(member, refuse.problem()),
                        refuse.remedy())
                : decision;
    }

    private Optional<Decision> notApplied() {
        var applied = context.desiredVoters();
        return stored.members() == applied
                ? Optional.empty()
                : Optional.of(
                        new Refuse(
                                ErrorCode.NOT_APPLIED,
                                "the spec has not been applied: it lists %s, but the last applied count is %d"
                                        .formatted(Text.count(stored.members(), "member"), applied),
                                Subcommand.CLUSTER_APPLY.on(context.spec().name())));
    }

    private static boolean inProgress(Decision decision) {
        return decision instanceof Wait wait && !wait.idle();
    }

    private Optional<Decision> replenish() {
        var view = context.view();
        var wanted = context.desiredVoters();
        var name = context.spec().name();
        if (view.voters().size() >= wanted || !view.learners().isEmpty()) {
            return Optional.empty();
        }
        var remediation = context.history().remediation();
        var known = remediation.voters();
        var elsewhere =
                known.stream()
                        .filter(id -> view.member(id).isEmpty())
                        .map(Object::toString)
                        .toList();
        var instead =
                view.voters().stream()
                        .filter(seen -> !known.contains(seen.member().id()))
                        .filter(seen -> context.history().joinOf(seen.member()).isEmpty())
                        .count();
        // Even if an older journal was lost, the current one shows which members the daemon
        // removed.
        if (elsewhere.size() > instead
                || (known.isEmpty() && remediation.replacements().isEmpty())) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.REMOVED_OUTSIDE,
                            "%s; %s"
                                    .formatted(
                                            context.voterCounts(),
                                            known.isEmpty()
                                                    ? "the journal does not show why"
                                                    : "removed outside Quorate: "
                                                            + String.join(", ", elsewhere)),
                            Subcommand.CLUSTER_APPLY
                                    .on(name)
                                    .comment("to scale back to " + wanted)));
        }
        return new MemberReplacementPolicy(context)
                .tooManyJoins()
                .<Decision>map(refuse -> refuse)
                .or(() -> new MembershipPlanner(context).grow(Optional.empty()));
    }
}
