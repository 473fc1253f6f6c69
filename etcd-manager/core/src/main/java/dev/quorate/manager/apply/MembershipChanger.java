package dev.quorate.manager.apply;

import dev.quorate.Problem;
import dev.quorate.manager.apply.StepOutcome.Applied;
import dev.quorate.manager.apply.StepOutcome.Failed;
import dev.quorate.manager.etcd.AccessDenied;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.Etcd.Refusal;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.observe.Membership;
import dev.quorate.manager.observe.Observer;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.plan.model.PlanStep.AddLearner;
import dev.quorate.manager.plan.model.PlanStep.MoveLeader;
import dev.quorate.manager.plan.model.PlanStep.PromoteLearner;
import dev.quorate.manager.plan.model.PlanStep.RemoveMember;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.JournalEntry.Outcome;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Applies one membership change after confirming that the cluster has not changed since the
/// decision.
///
/// The member that receives the change must first serve a linearizable read and report the same
/// member list and Raft term as the view. etcd's calls have no fencing token, so this is the only
/// protection.
public final class MembershipChanger {

    /// One election timeout. A quorum that commits more slowly is too unreliable for a membership
    /// change, even if monitoring uses a longer timeout.
    private static final Duration CONFIRM_DEADLINE = Duration.ofSeconds(1);

    /// Shorter than the lock takeover time, so that at most one in-flight call can arrive late.
    private static final Duration CHANGE_DEADLINE = Duration.ofMillis(2_500);

    private final Etcd etcd;

    public MembershipChanger(Etcd etcd) {
        this.etcd = etcd;
    }

    /// @throws dev.quorate.OperatorException if etcd's authorization denies the change
    StepOutcome change(
            String cluster, PlanStep step, ClusterView seen, StepExecutor.LockCheck permission)
            throws IOException, InterruptedException {
        var asked = memberToAsk(step, seen);
        if (asked.isEmpty()) {
            return new Failed("no healthy voter is available");
        }
        var endpoint = asked.get().endpoint();
        try {
            var list = etcd.members(endpoint, true, CONFIRM_DEADLINE);
            var difference = difference(list, seen.membership().orElseThrow());
            if (difference.isPresent()) {
                return new Failed(difference.get().text());
            }
        } catch (EtcdException unanswered) {
            return new Failed(
                    "%s did not confirm the member list: %s"
                            .formatted(endpoint, unanswered.getMessage()));
        }
        permission.check();
        return outcome(cluster, step, etcd.change(endpoint, wire(step), CHANGE_DEADLINE));
    }

    /// Finds a responding voter that does not list the added member yet.
    ///
    /// A joining member takes its ID from the first peer that responds, matching only by peer URL
    /// (`GetClusterFromRemotePeers` and `ValidateClusterAndAssignIDs`, 3.4 to 3.7). A lagging peer
    /// may still list the previous member at that URL, and the new member would start empty under
    /// an ID that has voted. A foreign etcd on a voter's port is skipped, because it will never
    /// list the member.
    Optional<Problem> unawareOf(MemberId added, ClusterView seen) throws InterruptedException {
        for (var voter : seen.voters()) {
            var host = voter.host().filter(candidate -> candidate.foreignCluster().isEmpty());
            if (host.isPresent() && !lists(host.get(), added)) {
                return Optional.of(new Problem(voter.member().label()));
            }
        }
        return Optional.empty();
    }

    private boolean lists(HostView host, MemberId added) throws InterruptedException {
        try {
            return etcd
                    .members(Observer.endpoint(host.spec()), false, CONFIRM_DEADLINE)
                    .members()
                    .stream()
                    .anyMatch(member -> member.id().equals(added));
        } catch (EtcdException silent) {
            // The voter may still send a stale list to the joining member, which waits 10s for each
            // peer. The ID in that list was removed, so the other peers reject it.
            return true;
        }
    }

    /// Selects the leader, unless it is being removed or is unknown. Otherwise selects the healthy
    /// voter with the highest applied index.
    private static Optional<MemberView> memberToAsk(PlanStep step, ClusterView seen) {
        var leader = seen.leader();
        if (leader.isPresent() && !subject(step).equals(Optional.of(leader.get().member().id()))) {
            return leader;
        }
        return seen.voters().stream()
                .filter(MemberView::healthy)
                .filter(voter -> !subject(step).equals(Optional.of(voter.member().id())))
                .max(
                        Comparator.comparingLong(voter ->
                                voter.answered().map(status -> status.appliedIndex()).orElse(0L)));
    }

    private static Optional<MemberId> subject(PlanStep step) {
        return step instanceof RemoveMember remove ? Optional.of(remove.id()) : Optional.empty();
    }

    private static Optional<Problem> difference(MemberList now, Membership then) {
        if (now.clusterId() != then.clusterId()) {
            return Optional.of(
                    new Problem(
                            "the endpoint belongs to cluster %016x, expected %016x"
                                    .formatted(now.clusterId(), then.clusterId())));
        }
        if (now.raftTerm() != then.raftTerm()) {
            return Optional.of(
                    new Problem(
                            "a leader election took place: Raft term is %d, expected %d"
                                    .formatted(now.raftTerm(), then.raftTerm())));
        }
        var listed = new TreeMap<MemberId, Boolean>();
        now.members().forEach(member -> listed.put(member.id(), member.learner()));
        var expected = new TreeMap<MemberId, Boolean>();
        then.members().forEach(member -> expected.put(member.id(), member.learner()));
        return listed.equals(expected)
                ? Optional.empty()
                : Optional.of(
                        new Problem(
                                "the member list has changed: found %s, expected %s"
                                        .formatted(listed.keySet(), expected.keySet())));
    }

    private static MembershipChange wire(PlanStep step) {
        return switch (step) {
            case AddLearner add -> new MembershipChange.AddLearner(add.peerUrl());
            case PromoteLearner promote -> new MembershipChange.Promote(promote.id());
            case RemoveMember remove -> new MembershipChange.Remove(remove.id());
            case MoveLeader move -> new MembershipChange.MoveLeader(move.to());
            case PlanStep.SetDowngrade downgrade -> new MembershipChange.Downgrade(downgrade.to());
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.StartMember _,
                    PlanStep.RecordMemberId _,
                    PlanStep.StopMember _,
                    PlanStep.CertificateStep _,
                    PlanStep.DatabaseStep _,
                    PlanStep.QuarantineData _ ->
                    throw new IllegalArgumentException(step + " is not a membership change");
        };
    }

    private static StepOutcome outcome(String cluster, PlanStep step, ChangeOutcome outcome) {
        return switch (outcome) {
            case ChangeOutcome.Done(var member) ->
                    new Applied(
                            member.equals(MemberId.NONE)
                                    ? Map.of()
                                    : Map.of("member", member.toString()));
            case ChangeOutcome.Refused(var kind, var _)
                    when kind == Refusal.MEMBER_NOT_FOUND && step instanceof RemoveMember ->
                    new Applied(Map.of());
            case ChangeOutcome.Refused(var kind, var message) when kind == Refusal.DENIED ->
                    throw AccessDenied.of(cluster, message, "No further step was started.");
            case ChangeOutcome.Refused(var _, var message) ->
                    new Failed(Outcome.REJECTED, "etcd rejected the change: " + message);
            case ChangeOutcome.Unknown(var message) ->
                    new Failed(Outcome.UNKNOWN, "outcome unknown: " + message);
        };
    }
}
