package dev.quorate.manager.plan;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.MemberView.State;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.Quorum;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Remove;
import dev.quorate.manager.plan.model.Intent.Replace;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/// Replaces, removes and adds voters until their number matches the spec and none is lost.
///
/// The order follows from `IsReadyToAddVotingMember` and the related checks in
/// `server/etcdserver/api/membership/cluster.go`:
///
/// - With three voters, a dead voter must be removed *before* another is added. etcd refuses the
///   addition because two are not a quorum of four.
/// - With four or more voters, one dead, and an etcd that allows it (3.5.30, 3.6.11, 3.7), the new
///   member is added first, so that fault tolerance never drops.
/// - A healthy member is removed only after its replacement has been promoted.
record MembershipPlanner(PlanContext context) {
    static final int JOINS_MAX = 3;

    Optional<Decision> decide() {
        return switch (context.operation().intent()) {
            case Replace replace -> replace(replace.target(), replace.onto());
            // Remove only the named member, even if there are still too many voters.
            case Remove remove -> remove(remove.target()).or(() -> grow(Optional.empty()));
            case Intent.Reconcile converge ->
                    replaceLost().or(this::drain).or(() -> resize(converge.onto()));
            case Intent.Repair _,
                    Intent.MoveLeader _,
                    Intent.Defragment _,
                    Intent.Promote _,
                    Intent.Create _,
                    Intent.Restore _,
                    Intent.Start _,
                    Intent.Stop _,
                    Intent.Restart _,
                    Intent.Rollout _,
                    Intent.RotateCa _,
                    Intent.Renew _,
                    Intent.Destroy _ ->
                    Optional.empty();
        };
    }

    /// Replaces the first voter whose data is missing or corrupt. Skips a voter whose member record
    /// is missing too, because its disk may not be mounted.
    private Optional<Decision> replaceLost() {
        return context.view().voters().stream()
                .filter(seen -> seen.state() == State.LOST || seen.state() == State.CORRUPT)
                .filter(seen -> !DegradedConditions.recordMissing(seen))
                .findFirst()
                .map(lost ->
                        replacing(
                                lost,
                                Optional.empty(),
                                lost.state() == State.LOST
                                        ? "the member's data is missing, so its ID must not be"
                                                + " reused"
                                        : "the member's data is corrupt"));
    }

    /// Moves a voter off a host that was removed from the spec, the least healthy one first.
    private Optional<Decision> drain() {
        return context.view().voters().stream()
                .filter(seen -> seen.host().filter(host -> host.spec().draining()).isPresent())
                .min(removalOrder())
                .map(this::drain);
    }

    private Decision drain(MemberView target) {
        var unhealthy = String.join(", ", context.unhealthyVoters());
        if (target.healthy() && !unhealthy.isEmpty()) {
            return context.waitForStart(
                    "waiting for %s to become healthy before moving %s"
                            .formatted(unhealthy, target.member().label()),
                    PlanContext.TIMEOUT,
                    context.rejectionByVoter(),
                    new Refuse(
                            ErrorCode.VOTERS_DOWN,
                            "cannot move %s while voters are unhealthy: %s"
                                    .formatted(target.member().label(), unhealthy),
                            remedyForVotersDown()));
        }
        return replacing(target, Optional.empty(), "its host was removed from the spec");
    }

    private static String zoneOf(MemberView seen) {
        return seen.host().map(host -> host.spec().zone()).orElse("");
    }

    private Optional<Decision> replace(MemberId target, Optional<String> onto) {
        var seen = context.view().member(target);
        if (seen.isEmpty()) {
            return replaceLost().or(() -> grow(onto));
        }
        // If another voter has lost its data meanwhile, the new voter takes that place, and the
        // healthy target stays for now.
        if (seen.get().healthy() && context.view().voters().size() > context.desiredVoters()) {
            Optional<Decision> lost = replaceLost();
            if (lost.isPresent()) {
                return lost;
            }
        }
        // A lost voter goes first, or the cluster would tolerate no failure in between.
        if (seen.get().healthy() && context.view().voters().size() > 3) {
            Optional<Decision> lost = replaceLost();
            if (lost.isPresent()) {
                Optional<Decision> first =
                        context.yieldLeadership(seen.get(), "the member is being replaced")
                                .or(() -> lost.filter(Decision.Proceed.class::isInstance));
                if (first.isPresent()) {
                    return first;
                }
            }
        }
        return Optional.of(
                replacing(
                        seen.get(),
                        onto.filter(host -> !hasNewMember(host)),
                        "the member is being replaced"));
    }

    private boolean hasNewMember(String host) {
        return context.operation().joins().containsKey(host)
                && context.view().host(host).flatMap(context::memberAt).isPresent();
    }

    Decision replacing(MemberView target, Optional<String> onto, String reason) {
        var spare = onto.flatMap(context.view()::host).or(() -> context.vacantHost(zoneOf(target)));
        if (context.view().voters().size() > context.desiredVoters()) {
            return removeVoter(target, reason + "; its replacement is already a voter");
        }
        if (spare.filter(context::free).isPresent() && canAddFirst(target)) {
            // A new member copies the leader's data, which may be the reason for this replacement.
            return context.yieldLeadership(target, reason)
                    .orElseGet(() ->
                            add(
                                    spare.get(),
                                    "adding the replacement first preserves fault tolerance"));
        }
        if (spare.or(target::host).filter(HostView::reusable).isEmpty()) {
            return noHostForReplacement(target);
        }
        return removeForReplacement(target, removeVoter(target, reason), reason);
    }

    /// Lets the [LeaderCheck] come between the transfer of leadership and the removal, so that its
    /// refusal leaves the members as they are.
    ///
    /// @param next the next decision toward the removal
    Decision removeForReplacement(MemberView target, Decision next, String reason) {
        if (next instanceof Decision.Proceed && !context.leads(target)) {
            return new LeaderCheck(context).beforeRemoval(target, reason).orElse(next);
        }
        return next;
    }

    /// Refuses a removal that would leave the cluster one voter short.
    private Refuse noHostForReplacement(MemberView target) {
        return new Refuse(
                ErrorCode.NO_FREE_HOST,
                "cannot replace %s: no host is available for the new member (%s)"
                        .formatted(target.member().label(), context.whyNoSpare()),
                context.needsLocalSpare()
                        ? Subcommand.MEMBER_REMOVE
                                .on(context.spec().name())
                                .with(target.member().label())
                                .then(
                                        Subcommand.MEMBER_ADD
                                                .on(context.spec().name())
                                                .comment("uses a new directory on this machine"))
                        : context.spareRemedy());
    }

    private boolean canAddFirst(MemberView target) {
        var dead = context.view().voters().stream().filter(seen -> !seen.healthy()).count();
        if (dead == 0) {
            return true;
        }
        return dead == 1
                && !target.healthy()
                && context.view().voters().size() >= 4
                && !removalHelps()
                && addsLearnerWithAVoterDown();
    }

    /// Returns whether removing a dead voter increases fault tolerance, as it does with an even
    /// number of voters.
    private boolean removalHelps() {
        var now = context.view().quorum();
        return new Quorum(now.voters() - 1, now.healthy()).faultTolerance() > now.faultTolerance();
    }

    private Optional<Decision> remove(MemberId target) {
        return context.view().member(target).map(seen -> shrink(seen, "requested by the operator"));
    }

    private Optional<Decision> resize(Optional<String> onto) {
        var voters = context.view().voters();
        var wanted = context.desiredVoters();
        if (voters.size() > wanted) {
            return voters.stream()
                    .min(removalOrder())
                    .map(target -> shrink(target, context.voterCounts()));
        }
        return grow(onto);
    }

    /// Orders voters for removal: members without a host in the spec first, then the least healthy,
    /// then those whose data differs, then those in the zone with the most voters, then followers,
    /// then the last host in the spec.
    private Comparator<MemberView> removalOrder() {
        var order = context.view().hosts();
        var inDoubt = context.history().evidence().inDoubt(context.view());
        return Comparator.comparing((MemberView seen) -> seen.host().isPresent())
                .thenComparing(seen -> seen.state(), Comparator.reverseOrder())
                .thenComparing(seen -> !inDoubt.contains(seen))
                .thenComparingLong(seen -> -context.votersIn(zoneOf(seen)))
                .thenComparing(context::leads)
                .thenComparing(
                        seen -> seen.host().map(order::indexOf).orElse(-1),
                        Comparator.reverseOrder());
    }

    Optional<Decision> grow(Optional<String> onto) {
        var voters = context.view().voters();
        var wanted = context.desiredVoters();
        if (voters.size() >= wanted) {
            return Optional.empty();
        }
        var unhealthy = context.unhealthyVoters();
        if (!unhealthy.isEmpty() && !admitsAddition(context.view().quorum())) {
            return Optional.of(
                    context.waitForStart(
                            "waiting for %s to become healthy before adding a member"
                                    .formatted(String.join(", ", unhealthy)),
                            PlanContext.TIMEOUT,
                            context.rejectionByVoter(),
                            new Refuse(
                                    ErrorCode.VOTERS_DOWN,
                                    "cannot add a member while voters are unhealthy: %s"
                                            .formatted(String.join(", ", unhealthy)),
                                    remedyForVotersDown())));
        }
        return Optional.of(
                onto.flatMap(context.view()::host)
                        .filter(context::free)
                        .or(context::vacantHost)
                        .map(host -> add(host, context.voterCounts()))
                        .orElseGet(this::noVacantHost));
    }

    private Remedy remedyForVotersDown() {
        var name = context.spec().name();
        return context.view().voters().stream()
                .filter(seen -> seen.state() == State.UNSTARTED && seen.member().name().isEmpty())
                .findFirst()
                .map(seen ->
                        Subcommand.MEMBER_REPLACE
                                .on(name)
                                .with(seen.member().label())
                                .comment("it has never been started"))
                .orElse(
                        Subcommand.CLUSTER_STATUS
                                .on(name)
                                .comment("then start or replace the unhealthy voters"));
    }

    /// Checks the running versions too, because they differ from the spec during an upgrade.
    private boolean addsLearnerWithAVoterDown() {
        return Stream.concat(
                        context.spec().desiredVersion().stream(),
                        context.view().answers().stream()
                                .flatMap(status -> EtcdVersion.reported(status.version()).stream()))
                .allMatch(EtcdVersion::addsLearnerWithAVoterDown);
    }

    /// Returns whether etcd adds a learner although a voter is down.
    boolean admitsAddition(Quorum quorum) {
        return quorum.voters() >= 4
                && quorum.healthy() >= (quorum.voters() + 1) / 2 + 1
                && addsLearnerWithAVoterDown();
    }

    /// Adds a learner, unless too many have already failed on this host during the operation.
    Decision add(HostView host, String reason) {
        if (context.operation().joins().getOrDefault(host.name(), 0) >= JOINS_MAX) {
            return new Refuse(
                    ErrorCode.JOIN_FAILED,
                    "%d new members in a row failed to join on host %s"
                            .formatted(JOINS_MAX, host.name()),
                    Subcommand.MEMBER_LOGS.on(context.spec().name()).with(host.name()));
        }
        String member = host.node().map(NodeView::member).orElseGet(context::nextName);
        Decision addition =
                context.guard().check(new AddLearner(host.name(), member, host.peerUrl()), reason);
        if (addition instanceof Refuse) {
            return addition;
        }
        return new LeaderCheck(context).beforeCopy(reason).orElse(addition);
    }

    private Decision noVacantHost() {
        boolean hasSpares =
                context.view().hosts().stream().anyMatch(host -> context.memberAt(host).isEmpty());
        return new Refuse(
                ErrorCode.NO_FREE_HOST,
                "cannot add a member: " + context.whyNoSpare(),
                hasSpares && context.needsLocalSpare()
                        ? Subcommand.MEMBER_ADD
                                .on(context.spec().name())
                                .comment("uses a new directory on this machine")
                        : context.spareRemedy());
    }

    /// Removes a voter that gets no replacement.
    private Decision shrink(MemberView target, String reason) {
        return new LeaderCheck(context)
                .neededForMajority(target)
                .orElseGet(() -> removeVoter(target, reason));
    }

    /// Removes a voter, transferring leadership first if necessary.
    private Decision removeVoter(MemberView target, String reason) {
        var ahead = aheadOfQuorum(target.member().id(), target.member().label());
        if (ahead.isPresent()) {
            return ahead.get();
        }
        return context.yieldLeadership(target, reason)
                .orElseGet(() ->
                        context.guard()
                                .check(
                                        new RemoveMember(
                                                target.member().id(), target.member().label()),
                                        reason));
    }

    /// Describes the remaining members' progress. The index is omitted outside an operation, where
    /// a changing message would be logged after every write.
    private String remainingProgress(long index) {
        if (index == 0) {
            return "no remaining member reports its index";
        }
        return context.operation().id().isEmpty()
                ? "the remaining members are behind"
                : "the remaining members are at index %d".formatted(index);
    }

    /// Refuses to remove a member that was observed ahead of all remaining members. It may have the
    /// only copy of acknowledged writes; Raft rules that out only if no other member has lost data.
    Optional<Refuse> aheadOfQuorum(MemberId id, String member) {
        var known = context.history().appliedIndexes().getOrDefault(id, 0L);
        if (known <= context.view().appliedIndexMax()) {
            return Optional.empty();
        }
        return Optional.of(
                new Refuse(
                        ErrorCode.MEMBER_AHEAD,
                        "%s may have the only copy of acknowledged writes: it had applied index %d, and %s"
                                .formatted(
                                        member,
                                        known,
                                        remainingProgress(context.view().appliedIndexMax())),
                        Remedy.check("keep the member's disk until you have compared the data")
                                .then(Subcommand.CLUSTER_STATUS.on(context.spec().name()))));
    }
}
