package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.DataOwner.Stage;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.ProbeResult.Answered;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Converged;
import dev.quorate.manager.plan.model.Decision.Proceed;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Decision.Wait;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.MoveLeader;
import dev.quorate.manager.plan.model.Intent.Remove;
import dev.quorate.manager.plan.model.Intent.Replace;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.QuarantineData;
import dev.quorate.manager.plan.model.PlanStep.RecordMemberId;
import dev.quorate.manager.plan.model.PlanStep.StopMember;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Optional;
import java.util.function.Predicate;

/// Reconciles an existing cluster with its spec, one step at a time, in this order:
///
/// 1. Start members whose data is intact. Without quorum, nothing else is done.
/// 2. Record the member IDs that etcd has assigned.
/// 3. Clean up the hosts of removed members.
/// 4. Promote or remove a learner.
/// 5. Replace, remove and add voters.
/// 6. Wait until every voter is healthy.
///
/// Steps 2 to 4 complete interrupted work, so that at most one membership change is in progress.
record ReconcilePlanner(PlanContext context) {
    Decision decide() {
        var view = context.view();
        var quorum =
                view.quorum().held()
                        && view.membership().filter(list -> list.confirmed()).isPresent();
        var missing =
                quorum
                        ? Optional.<Decision>empty()
                        : Optional.of(new QuorumLossDiagnosis(context).diagnose());
        return new Fencing(context)
                .next()
                .or(() -> startIntact(missing.filter(Wait.class::isInstance).isPresent()))
                .or(() -> missing)
                .or(this::recordIds)
                .or(this::clearLeftovers)
                .or(() -> new LearnerPlanner(context).decide())
                .or(() -> new MembershipPlanner(context).decide())
                .or(this::moveLeader)
                .orElseGet(this::settled);
    }

    /// @param awaited whether the running members may reach quorum soon
    private Optional<Decision> startIntact(boolean awaited) {
        return context.nextToStart(
                        context.view().hosts().stream()
                                .filter(host -> !leaving(host))
                                .filter(host -> joinedOrStarted(host)),
                        awaited)
                .map(host -> context.resume(host, "the member is down and its data is intact"));
    }

    /// Returns whether the host's member can start without a new permit. A restored member that was
    /// left out of its restore can start too, because it has its data.
    static boolean joinedOrStarted(HostView host) {
        return host.dataOwner()
                .map(DataOwner::stage)
                .filter(stage ->
                        stage == Stage.JOINED
                                || stage == Stage.STARTED
                                || (stage == Stage.PLACED && host.data() == HostView.Data.PRESENT))
                .isPresent();
    }

    /// Returns whether the operation removes this host's member, which then must not be started.
    private boolean leaving(HostView host) {
        var target =
                switch (context.operation().intent()) {
                    case Replace replace -> Optional.of(replace.target());
                    case Remove remove -> Optional.of(remove.target());
                    case Intent.Reconcile _,
                            Intent.Repair _,
                            Intent.Create _,
                            Intent.Restore _,
                            Intent.Promote _,
                            Intent.Start _,
                            Intent.Stop _,
                            Intent.Restart _,
                            Intent.Rollout _,
                            Intent.RotateCa _,
                            Intent.Renew _,
                            Intent.MoveLeader _,
                            Intent.Defragment _,
                            Intent.Destroy _ ->
                            Optional.<MemberId>empty();
                };
        return target.isPresent() && host.dataOwner().flatMap(DataOwner::id).equals(target);
    }

    Optional<Decision> recordIds() {
        for (var seen : context.view().members()) {
            var dataOwner = seen.host().flatMap(HostView::dataOwner).filter(DataOwner::ours);
            var status = seen.answered();
            if (dataOwner.isEmpty() || status.isEmpty()) {
                continue;
            }
            if (dataOwner.get().stage() == Stage.STARTED
                    && dataOwner.get().id().map(seen.member().id()::equals).orElse(true)) {
                return Optional.of(
                        context.guard()
                                .check(
                                        new RecordMemberId(
                                                seen.host().get().spec().name(),
                                                dataOwner.get().member(),
                                                seen.member().id(),
                                                status.get().clusterId()),
                                        "the member responds with this ID"));
            }
        }
        return Optional.empty();
    }

    /// Updates the member record if the volume's device number has changed, as it can after a
    /// reboot. The number distinguishes the volume from an empty mount point. This step has the
    /// lowest priority.
    Optional<Decision> recordDeviceChange() {
        return context.view().members().stream()
                .filter(MemberView::healthy)
                .flatMap(seen -> seen.host().stream())
                .filter(host -> host.data() == HostView.Data.PRESENT)
                .filter(host -> !host.diagnostics().otherVolume().isEmpty())
                .flatMap(host ->
                        host.answered().stream()
                                .flatMap(status -> recordAgain(host, status).stream()))
                .findFirst();
    }

    private Optional<Decision> recordAgain(HostView host, Answered status) {
        return host.dataOwner()
                .filter(DataOwner::ours)
                .filter(record -> record.stage() == Stage.JOINED)
                .filter(record -> record.id().equals(Optional.of(status.member())))
                .map(record ->
                        context.guard()
                                .check(
                                        new RecordMemberId(
                                                host.name(),
                                                record.member(),
                                                status.member(),
                                                status.clusterId()),
                                        "the volume's device number has changed"));
    }

    private Optional<Decision> clearLeftovers() {
        return clearLeftovers(_ -> true);
    }

    /// @param mayTouch selects the hosts that may be cleaned up
    Optional<Decision> clearLeftovers(Predicate<HostView> mayTouch) {
        for (var host : context.view().hosts()) {
            if (!mayTouch.test(host)
                    || !host.reachable()
                    || host.dataOwner().filter(record -> !record.isForeign()).isEmpty()
                    || context.belongs(host)
                    || hasNewMember(host)
                    || context.abandoned(host)) {
                continue;
            }
            var next = clear(host);
            if (!(next instanceof Proceed) || !mayBeReusedExternally(host)) {
                return Optional.of(next);
            }
        }
        return Optional.empty();
    }

    /// Returns whether the member was just removed outside Quorate. The operator may be about to
    /// add a replacement that uses the same directory and certificates.
    private boolean mayBeReusedExternally(HostView host) {
        return context.operation().intent() instanceof Intent.Repair
                && context.view().voters().size() < context.desiredVoters()
                && host.dataOwner()
                        .flatMap(DataOwner::id)
                        .filter(context.history().remediation().voters()::contains)
                        .isPresent();
    }

    /// Returns whether a new member was added outside Quorate on a host that still has the previous
    /// member's record. The operator may be about to start it with the previous certificates.
    private boolean hasNewMember(HostView host) {
        return host.answered().flatMap(status -> context.view().member(status.member())).isPresent()
                || context.memberAt(host).isPresent();
    }

    /// Stops a removed member and quarantines its data. A removed member exits or loses quorum
    /// within a second or two. If it does neither, see [SplitBrainCheck].
    private Decision clear(HostView host) {
        var member = PlanContext.memberOf(host);
        if (host.answered().filter(status -> status.linearizable()).isPresent()) {
            return new Wait(
                    "waiting for removed member %s to exit".formatted(member),
                    context.now().plus(PlanContext.TIMEOUT));
        }
        var needed = mayBeNeeded(host, member);
        if (needed.isPresent() && context.operation().unattended()) {
            return needed.get();
        }
        var reason =
                "the member was removed from the cluster"
                        + needed.map(refuse -> "; " + refuse.problem()).orElse("");
        return context.guard()
                .check(
                        host.running()
                                ? new StopMember(host.name(), member)
                                : new QuarantineData(host.name(), member, "removed"),
                        reason);
    }

    /// Returns a refusal if the data may be the only copy of acknowledged writes. Such data is
    /// never quarantined automatically.
    private Optional<Refuse> mayBeNeeded(HostView host, String member) {
        var remedy =
                Remedy.check("compare the member's data with the cluster")
                        .then(
                                Subcommand.CLUSTER_APPLY
                                        .on(context.spec().name())
                                        .comment("quarantines the data without deleting it"));
        if (mostVotersAreGone()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.REMOVED_OUTSIDE,
                            "%s may have acknowledged writes that the cluster lacks: most voters were removed outside Quorate, possibly by --force-new-cluster"
                                    .formatted(member),
                            remedy));
        }
        return host.dataOwner()
                .flatMap(DataOwner::id)
                .flatMap(id -> new MembershipPlanner(context).aheadOfQuorum(id, member))
                .map(ahead -> new Refuse(ahead.code(), ahead.problem(), remedy));
    }

    /// Returns whether most of the voters in the journal are missing from the member list.
    private boolean mostVotersAreGone() {
        var known = context.history().remediation().voters();
        var left = known.stream().filter(id -> context.view().member(id).isPresent()).count();
        return left < known.size() - left;
    }

    Optional<Decision> moveLeader() {
        if (!(context.operation().intent() instanceof MoveLeader wanted)) {
            return Optional.empty();
        }
        var leader = context.view().leader();
        if (leader.isEmpty()) {
            return Optional.of(
                    context.waitOut(
                            "waiting for a leader",
                            new Refuse(
                                    ErrorCode.NO_LEADER,
                                    "cannot transfer leadership: the cluster has no known leader",
                                    Subcommand.CLUSTER_STATUS.on(context.spec().name()))));
        }
        var leaderId = leader.get().member().id();
        var arrived = wanted.to().map(leaderId::equals).orElse(!leaderId.equals(wanted.from()));
        if (arrived) {
            return Optional.of(
                    new Converged("%s is the leader".formatted(leader.get().member().label())));
        }
        var target =
                wanted.to().isPresent()
                        ? context.view().member(wanted.to().get()).filter(MemberView::healthy)
                        : context.successorOf(leader.get());
        if (target.isEmpty()) {
            return Optional.of(
                    new Refuse(
                            ErrorCode.NO_SUCCESSOR,
                            "cannot transfer leadership: no healthy voter can take over",
                            Subcommand.CLUSTER_STATUS.on(context.spec().name())));
        }
        return Optional.of(
                context.guard()
                        .check(
                                new PlanStep.MoveLeader(
                                        leader.get().member().id(),
                                        target.get().member().id(),
                                        target.get().member().label()),
                                "requested by the operator"));
    }

    private Decision settled() {
        var unsettled = context.unhealthyVoters();
        if (unsettled.isEmpty()) {
            return context.allHealthy();
        }
        var notMounted = new DegradedConditions(context).notMounted();
        if (notMounted.isPresent() && namesOneMember()) {
            // Each such member needs its own command, so one must not block the command for
            // another.
            boolean othersHealthy =
                    context.view().voters().stream()
                            .allMatch(voter ->
                                    voter.healthy() || DegradedConditions.recordMissing(voter));
            if (othersHealthy) {
                return new Converged("the member was removed, but " + notMounted.get().problem());
            }
        } else if (notMounted.isPresent()) {
            return notMounted.get();
        }
        var name = context.spec().name();
        return context.waitForStart(
                "waiting for %s to become healthy".formatted(String.join(", ", unsettled)),
                context.startTimeout(),
                context.rejectionByVoter(),
                new Refuse(
                        ErrorCode.NOT_SERVING,
                        "members are not healthy after %s: %s"
                                .formatted(
                                        Text.duration(context.startTimeout()),
                                        String.join(", ", unsettled)),
                        Subcommand.MEMBER_LOGS
                                .on(name)
                                .with(firstUnhealthy())
                                .then(
                                        Subcommand.MEMBER_REPLACE
                                                .on(name)
                                                .with(firstUnhealthy())
                                                .comment("if the member cannot recover"))));
    }

    private boolean namesOneMember() {
        Intent intent = context.operation().intent();
        return intent instanceof Replace || intent instanceof Remove;
    }

    private String firstUnhealthy() {
        return context.view().voters().stream()
                .filter(seen -> seen.state() != State.HEALTHY)
                .map(seen -> seen.member().label())
                .findFirst()
                .orElse("MEMBER");
    }
}
