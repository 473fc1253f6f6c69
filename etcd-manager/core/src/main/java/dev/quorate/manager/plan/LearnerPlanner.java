package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.HostView.Data;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.plan.model.ClusterHistory.Join;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent.Promote;
import dev.quorate.manager.plan.model.Intent.Remove;
import dev.quorate.manager.plan.model.Intent.Repair;
import dev.quorate.manager.plan.model.Intent.Replace;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.plan.model.PlanStep.PrepareHost;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.plan.model.PlanStep.StartMember;
import dev.quorate.manager.plan.model.PlanStep.StartMode;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.plan.model.Rejection;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Starts and promotes a learner, or removes it. etcd allows only one learner at a time, so an
/// abandoned learner blocks all later additions.
record LearnerPlanner(PlanContext context) {
    /// The time a new member needs to open a small database and start serving.
    private static final Duration STARTUP_TIME = Duration.ofSeconds(1);

    Optional<Decision> decide() {
        return context.view().learners().stream().findFirst().map(this::plan);
    }

    private Decision plan(MemberView learner) {
        if (context.operation().intent() instanceof Remove(var target, var _)
                && target.equals(learner.member().id())) {
            return remove(learner, "requested by the operator");
        }
        var join = context.history().joinOf(learner.member());
        if (context.operation().intent() instanceof Repair && (join.isEmpty() || !voterNeeded())) {
            return unexpectedDuringRepair(learner);
        }
        if (join.isEmpty() && !promotionRequested(learner)) {
            return unexpected(learner);
        }
        var voters = context.view().voters().size();
        if (voters > context.desiredVoters() && !promotionRequested(learner)) {
            return remove(learner, context.voterCounts());
        }
        return switch (learner.state()) {
            case UNSTARTED -> start(learner, join);
            case CRASHED -> restart(learner);
            case LOST, CORRUPT ->
                    remove(learner, "it failed to start or lost its data; see its etcd log");
            case LEARNING, HEALTHY -> promote(learner);
            case UNRESPONSIVE -> restartIfStuck(learner).orElseGet(() -> await(learner));
            case UNKNOWN ->
                    promotionRequested(learner) && learner.answered().isPresent()
                            ? promote(learner)
                            : await(learner);
        };
    }

    /// Restarts a learner that missed the entry publishing its own name. A new member serves only
    /// after it has applied that entry. If the leader applied the entry before sending its
    /// snapshot, the learner never receives it and waits 7s (`publishV3` and `ReqTimeout` in
    /// `server/etcdserver`, 3.4 to 3.7). After a restart with the transferred data, it serves
    /// immediately.
    ///
    /// A member that is still being replaced may have diverged. A restarted learner would then fail
    /// etcd's initial corruption check, which compares it with every peer.
    private Optional<Decision> restartIfStuck(MemberView learner) {
        if (context.operation().intent() instanceof Replace replace
                && context.view().member(replace.target()).isPresent()) {
            return Optional.empty();
        }
        return learner.host()
                .filter(host -> missedPublish(learner, host))
                .map(host ->
                        context.guard()
                                .check(
                                        new StopMember(host.name(), PlanContext.memberOf(host)),
                                        "the learner has its data but missed its own publish entry;"
                                                + " a restart is faster than etcd's retry"));
    }

    private boolean missedPublish(MemberView learner, HostView host) {
        var operation = context.operation();
        var soon = operation.lastEffectAt().plus(STARTUP_TIME).plus(context.transferTime());
        return !learner.member().name().isEmpty()
                && host.dataOwner()
                        .filter(record -> record.stage() == DataOwner.Stage.STARTED)
                        .isPresent()
                && learner.logCaughtUp(context.view().appliedIndexMax())
                && operation.starts().getOrDefault(host.name(), 0) == 1
                && !context.now().isBefore(soon);
    }

    /// Returns whether a voter is missing, or a lost voter is waiting for its replacement to be
    /// added first.
    private boolean voterNeeded() {
        var voters = context.view().voters();
        return voters.size() < context.desiredVoters()
                || (voters.size() == context.desiredVoters()
                        && voters.stream().anyMatch(voter -> !voter.canRecover()));
    }

    /// Handles an unexpected learner during automatic repair. A learner that never started may come
    /// from a delayed request, and is removed after a timeout that gives an operator time to start
    /// it. A running learner is left to the operator.
    private Decision unexpectedDuringRepair(MemberView learner) {
        if (mayHaveStarted(learner)) {
            return unexpected(learner);
        }
        var timeout = context.transferTimeout();
        var condition = context.history().remediation().conditions().get(learner.member().id());
        var seen = condition == null ? Duration.ZERO : condition.duration();
        if (seen.compareTo(timeout) >= 0) {
            return remove(learner, "it is not expected and was never started");
        }
        return new Wait(
                "unexpected learner %s (%s) will be removed unless it starts"
                        .formatted(
                                learner.member().label(),
                                String.join(", ", learner.member().peerUrls())),
                context.now().plus(timeout).minus(seen),
                Wait.Kind.IDLE);
    }

    /// Returns whether the learner may be running. A learner publishes its name only after it has
    /// all data, so until then only its host can show that it has started.
    private static boolean mayHaveStarted(MemberView learner) {
        return !learner.member().name().isEmpty()
                || learner.host().isEmpty()
                || learner.answered().isPresent()
                || learner.host()
                        .filter(host ->
                                host.running()
                                        || (host.data() != Data.NONE
                                                && !hasPreviousMembersData(host, learner)))
                        .isPresent();
    }

    /// Returns whether the host's data belongs to a previous member.
    private static boolean hasPreviousMembersData(HostView host, MemberView learner) {
        return host.dataOwner()
                .flatMap(DataOwner::id)
                .filter(id -> !id.equals(learner.member().id()))
                .isPresent();
    }

    private boolean promotionRequested(MemberView learner) {
        return context.operation().intent() instanceof Promote(var id)
                && id.equals(learner.member().id());
    }

    /// Reports a learner that the journal does not explain. etcd's membership calls have no fencing
    /// token, so a delayed call can arrive after another manager has finished. Such a learner is
    /// never promoted automatically.
    Refuse unexpected(MemberView learner) {
        return new Refuse(
                ErrorCode.STRAY_LEARNER,
                "learner %s (%s) was not added by this Quorate instance"
                        .formatted(
                                learner.member().label(),
                                String.join(", ", learner.member().peerUrls())),
                Subcommand.MEMBER_REMOVE
                        .on(context.spec().name())
                        .with(learner.member().id())
                        .comment("to remove it")
                        .then(
                                Subcommand.MEMBER_PROMOTE
                                        .on(context.spec().name())
                                        .with(learner.member().id())
                                        .comment("to keep it as a voter")));
    }

    private Decision start(MemberView learner, Optional<Join> join) {
        var host = learner.host();
        if (host.isEmpty() || join.isEmpty()) {
            return await(learner);
        }
        var hostName = host.get().spec().name();
        var member = join.get().member();
        if (host.get().dataOwner().filter(this::permitted).isEmpty()) {
            return host.get().vacant()
                    ? context.guard()
                            .check(
                                    new PrepareHost(
                                            hostName,
                                            member,
                                            context.history().incarnation(),
                                            Optional.of(learner.member().id())),
                                    "the host is empty")
                    : remove(learner, "host %s is not empty".formatted(hostName));
        }
        var start = new StartMember(hostName, member, new StartMode.Join(peers(learner, member)));
        return checkLeader(learner)
                .orElseGet(() ->
                        context.guard().check(start, "a learner does not count toward quorum"));
    }

    /// Applies the [LeaderCheck] to a learner, because the leader may have changed since it was
    /// added. A learner cannot be hashed, so it is removed if its data is in doubt.
    Optional<Decision> checkLeader(MemberView learner) {
        var check = new LeaderCheck(context);
        Optional<Decision> first =
                check.beforeCopy("learner %s is joining".formatted(learner.member().label()));
        boolean refused =
                first.orElse(null) instanceof Refuse refusal
                        && refusal.code() == ErrorCode.LEADER_IN_DOUBT;
        if (refused || (first.isEmpty() && check.mayHaveCopiedDamage())) {
            return Optional.of(remove(learner, "it may have copied a leader with wrong data"));
        }
        return first;
    }

    private boolean permitted(DataOwner dataOwner) {
        return dataOwner.ours() && dataOwner.stage() == DataOwner.Stage.PERMITTED;
    }

    private List<Peer> peers(MemberView learner, String member) {
        return context.view().members().stream()
                .map(seen ->
                        new Peer(
                                seen.member().id().equals(learner.member().id())
                                        ? member
                                        : seen.member().name(),
                                seen.member().peerUrls().getFirst()))
                .toList();
    }

    private Decision restart(MemberView learner) {
        var host = learner.host().orElseThrow();
        if (host.dataOwner().filter(this::permitted).isPresent()) {
            return remove(
                    learner, "host %s has data from a previous member".formatted(host.name()));
        }
        var decision = context.resume(host, "the learner's process exited");
        return decision instanceof Refuse
                ? remove(
                        learner,
                        "it keeps exiting%s"
                                .formatted(
                                        host.exitCause()
                                                .map(HostView.ExitCause::text)
                                                .map(text -> ": " + text)
                                                .orElse("")))
                : decision;
    }

    Decision promote(MemberView learner) {
        if (!learner.caughtUp(context.view().appliedIndexMax())) {
            return await(learner);
        }
        var promotion = new PromoteLearner(learner.member().id(), learner.member().label());
        Decision next = context.guard().check(promotion, "the learner has caught up");
        return next instanceof Refuse ? next : checkLeader(learner).orElse(next);
    }

    private Decision await(MemberView learner) {
        Optional<Rejection> rejection = Rejection.by(learner, context.view());
        // Automatic repair removes the learner at the deadline, so that no operator is needed.
        if (!context.operation().unattended() && context.endsWait(rejection)) {
            return rejection.orElseThrow().refusal(context.spec());
        }
        var deadline = waitedSince(learner).plus(context.transferTimeout());
        if (context.now().isBefore(deadline)) {
            return new Wait(
                    "waiting for learner %s to catch up%s"
                            .formatted(learner.member().label(), progress(learner)),
                    deadline);
        }
        return remove(
                learner, "it did not catch up within " + Text.duration(context.transferTimeout()));
    }

    /// Returns the start of the wait: the last step of the operation or, without one, the start of
    /// the learner's condition.
    private Instant waitedSince(MemberView learner) {
        var operation = context.operation();
        if (!operation.id().isEmpty()) {
            return operation.lastEffectAt();
        }
        var condition = context.history().remediation().conditions().get(learner.member().id());
        return condition == null ? context.now() : context.now().minus(condition.duration());
    }

    /// Describes the lag. It is omitted outside an operation, where a changing message would be
    /// logged on every poll.
    private String progress(MemberView learner) {
        if (context.operation().id().isEmpty()) {
            return "";
        }
        return learner.answered()
                .map(status ->
                        ": %s behind"
                                .formatted(
                                        Text.count(
                                                Math.max(
                                                        0,
                                                        context.view().appliedIndexMax()
                                                                - status.appliedIndex()),
                                                "entry",
                                                "entries")))
                .orElse("");
    }

    /// Removes the learner, unless an operator asked to promote it. That operator decides whether
    /// to remove it.
    Decision remove(MemberView learner, String reason) {
        if (promotionRequested(learner)) {
            var id = learner.member().id();
            var name = context.spec().name();
            return new Refuse(
                    ErrorCode.LEARNER_NOT_READY,
                    "cannot promote learner %s: %s".formatted(learner.member().label(), reason),
                    Subcommand.CLUSTER_STATUS
                            .on(name)
                            .then(
                                    Subcommand.MEMBER_REMOVE
                                            .on(name)
                                            .with(id)
                                            .comment("to remove the learner")));
        }
        return context.guard()
                .check(
                        new RemoveMember(learner.member().id(), learner.member().label()),
                        "the learner will not be promoted: " + reason);
    }
}
