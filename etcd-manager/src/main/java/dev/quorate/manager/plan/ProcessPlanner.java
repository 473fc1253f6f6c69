package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.StopMember;

import java.util.List;
import java.util.Optional;

/// Starts, stops and restarts processes; the member list stays as it is.
record ProcessPlanner(PlanContext situation) {
    /// Everything that is intact runs before anybody is told what is not: it may be a quorum.
    Decision start(List<String> hosts) {
        var ended = chosen(hosts).stream().filter(at -> !at.running()).toList();
        var settled = settled(chosen(hosts).stream().filter(HostView::running).toList());
        var intact = situation.leastStarted(ended.stream(), settled instanceof Wait);
        if (intact.isPresent()) {
            return situation.resume(intact.get(), "it was asked for, and its data is intact");
        }
        return ended.isEmpty() || settled instanceof Wait ? settled : cannotStart(ended.getFirst());
    }

    private Decision settled(List<HostView> asked) {
        var view = situation.view();
        var running =
                view.hosts().stream()
                        .filter(HostView::running)
                        .filter(at -> at.identity().map(DataOwner::ours).orElse(false))
                        .count();
        var need = situation.spec().members() / 2 + 1;
        if (running < need) {
            return new Converged(
                    "%d of %d members run; the quorum needs %d more"
                            .formatted(running, situation.spec().members(), need - running));
        }
        var waiting = asked.stream().filter(at -> !serves(at)).map(PlanContext::memberOf).toList();
        if (waiting.isEmpty()) {
            return new Converged("the members serve");
        }
        return situation.waitFor(
                "waiting for %s to serve".formatted(String.join(", ", waiting)),
                PlanContext.PATIENCE,
                notServing(waiting));
    }

    Decision stop(List<String> hosts, boolean accepted) {
        for (var at : chosen(hosts)) {
            if (at.running()) {
                return end(at, accepted, "it was asked for");
            }
        }
        return new Converged("the members are stopped");
    }

    Decision restart(List<String> hosts, boolean accepted) {
        var pending = chosen(hosts).stream().filter(this::notYetRestarted).toList();
        for (var at : chosen(hosts)) {
            if (!at.running()) {
                return situation.startable(at)
                        ? situation.resume(at, "it is being restarted")
                        : cannotStart(at);
            }
        }
        // Whoever accepts an outage of one does not mean all of them at once.
        var unsettled = accepted ? notServingBefore(pending, hosts) : situation.unhealthyVoters();
        if (!unsettled.isEmpty()) {
            return situation.waitFor(
                    "waiting for %s".formatted(String.join(", ", unsettled)),
                    PlanContext.PATIENCE,
                    notServing(unsettled));
        }
        return pending.isEmpty()
                ? new Converged("every member has been restarted and serves")
                : end(pending.getFirst(), accepted, "one at a time");
    }

    /// Who was restarted and does not serve yet, while others still do that are to be stopped.
    /// Where none does, it may take all of them for a quorum.
    private List<String> notServingBefore(List<HostView> pending, List<String> hosts) {
        return pending.stream().noneMatch(ProcessPlanner::serves)
                ? List.of()
                : chosen(hosts).stream()
                        .filter(at -> !notYetRestarted(at) && !serves(at))
                        .map(PlanContext::memberOf)
                        .toList();
    }

    private static boolean serves(HostView at) {
        return at.answered().filter(said -> said.linearizable() || said.learner()).isPresent();
    }

    /// The start of a process is told as a time since the boot of its machine, and that in whole
    /// seconds: who was started at once may seem to be older than what was asked.
    private boolean notYetRestarted(HostView at) {
        return !situation.operation().starts().containsKey(at.host().name())
                && at.runningSince()
                        .filter(since -> since.isBefore(situation.operation().openedAt()))
                        .isPresent();
    }

    private Decision end(HostView at, boolean accepted, String reason) {
        var step = new StopMember(at.host().name(), PlanContext.memberOf(at));
        if (accepted) {
            return situation.gate().passUnguarded(step, reason);
        }
        var yielding =
                situation
                        .memberAt(at)
                        .filter(_ -> situation.view().quorum().tolerate() > 0)
                        .flatMap(leaving -> situation.yieldLeadership(leaving, reason));
        return yielding.orElseGet(() -> guarded(step, reason));
    }

    private Decision guarded(StopMember step, String reason) {
        var decision = situation.gate().pass(step, reason);
        if (!(decision instanceof Refuse refuse)) {
            return decision;
        }
        var meant =
                "if that outage is meant: quorate member %s %s -c %s --override quorum-margin --reason TEXT"
                        .formatted(
                                situation.operation().intent() instanceof Intent.Restart
                                        ? "restart"
                                        : "stop",
                                String.join(" ", asked(step)),
                                situation.spec().name());
        return new Refuse(
                refuse.code(),
                refuse.hazard(),
                othersServe() ? meant : refuse.remedy() + "; " + meant);
    }

    /// All members that were named, of which some may be stopped by now.
    private List<String> asked(StopMember step) {
        return situation.operation().intent() instanceof Intent.Stop(var hosts, _)
                ? chosen(hosts).stream().map(PlanContext::memberOf).toList()
                : List.of(step.member());
    }

    private boolean othersServe() {
        var hosts =
                situation.operation().intent() instanceof Intent.Stop(var named, _)
                        ? chosen(named)
                        : List.<HostView>of();
        return situation.view().voters().stream()
                .filter(seen -> seen.host().filter(hosts::contains).isEmpty())
                .allMatch(MemberView::healthy);
    }

    private Refuse cannotStart(HostView at) {
        var member =
                situation
                        .memberAt(at)
                        .map(known -> known.member().label())
                        .orElse(PlanContext.memberOf(at));
        var name = situation.spec().name();
        if (!at.reachable()) {
            return new Refuse(
                    ErrorCode.HOST_UNREACHABLE,
                    "host %s cannot be inspected, so %s cannot be started: %s"
                            .formatted(at.host().name(), member, at.whyUnseen()),
                    "type it again when the host is back; if it is lost: " + replacing(member));
        }
        var notLost =
                situation
                        .memberAt(at)
                        .flatMap(new DegradedConditions(situation)::ofVoter)
                        .filter(Refuse.class::isInstance)
                        .map(Refuse.class::cast);
        if (at.data() != Data.PRESENT && notLost.isPresent()) {
            return notLost.get();
        }
        if (at.trouble().map(HostView.Trouble::corrupt).orElse(false)
                || at.data() != Data.PRESENT) {
            return new Refuse(
                    ErrorCode.DATA_LOST,
                    "the data of %s on %s is %s; its id must not run again"
                            .formatted(
                                    member,
                                    at.host().name(),
                                    at.data() == Data.PRESENT ? "damaged" : "gone"),
                    (at.data() == Data.PRESENT || situation.memberAt(at).isPresent()
                                    ? ""
                                    : "if its volume is only missing, mount it; else: ")
                            + replacing(member));
        }
        if (situation.livesElsewhere(at)) {
            return new Refuse(
                    ErrorCode.STALE_DATA_COPY,
                    "%s has another place by now, and what is on host %s is a copy: started, it might vote twice"
                            .formatted(member, at.host().name()),
                    "see where: quorate etcdctl -c %s -- member list; %s"
                            .formatted(name, situation.ifItBelongsOn(at)));
        }
        return new Refuse(
                ErrorCode.NOT_A_MEMBER,
                "what is on host %s is not a member of %s%s"
                        .formatted(
                                at.host().name(),
                                name,
                                at.identity().map(who -> ": " + who.owner()).orElse("")),
                "quorate cluster status -c %s".formatted(name));
    }

    /// Nobody is replaced without a quorum.
    private String replacing(String member) {
        var replace = "quorate member replace %s -c %s".formatted(member, situation.spec().name());
        return situation.view().quorum().held()
                ? replace
                : new QuorumLossDiagnosis(situation).missing() instanceof Refuse lost
                        ? lost.remedy()
                        : "once the others serve, " + replace;
    }

    private Refuse notServing(List<String> members) {
        return new Refuse(
                ErrorCode.NOT_SERVING,
                "after %d s these members do not serve: %s"
                        .formatted(PlanContext.PATIENCE.toSeconds(), String.join(", ", members)),
                "quorate cluster status -c %s".formatted(situation.spec().name()));
    }

    private List<HostView> chosen(List<String> hosts) {
        return hosts.stream()
                .map(situation.view()::host)
                .flatMap(Optional::stream)
                .filter(at -> !situation.abandoned(at))
                .toList();
    }
}
