package dev.quorate.manager.apply;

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

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/// Makes one change of the member list, directly after a look that shows that nothing has changed
/// since it was decided: a linearizable read and the list on the very member that is asked, in the
/// same raft term as the view. etcd's calls carry no fencing token, so this look is all there is.
public final class MembershipChanger {
    /// How the message of an outcome begins when it is certain that nothing happened.
    public static final String REFUSED = "etcd refused: ";

    /// How the message of an outcome begins when it is not known what happened.
    public static final String ANSWER_LOST = "the answer was lost: ";

    /// An election: what takes longer to commit is no quorum to rely on, and a watch that has more
    /// patience does not change its members.
    private static final Duration LOOK_DEADLINE = Duration.ofSeconds(1);

    /// Shorter than the time after which another holder takes over, so at most one call that is
    /// already under way can land late.
    private static final Duration CHANGE_DEADLINE = Duration.ofMillis(2_500);

    private final Etcd etcd;

    public MembershipChanger(Etcd etcd) {
        this.etcd = etcd;
    }

    /// @throws dev.quorate.OperatorException when etcd's users and roles do not let us
    StepOutcome change(
            String cluster, PlanStep step, ClusterView seen, StepExecutor.Permission permission)
            throws IOException, InterruptedException {
        var asked = memberToAsk(step, seen);
        if (asked.isEmpty()) {
            return new Failed("no healthy voter can be asked");
        }
        var endpoint = Observer.endpoint(asked.get().host().orElseThrow().host());
        try {
            var list = etcd.members(endpoint, true, LOOK_DEADLINE);
            var difference = difference(list, seen.membership().orElseThrow());
            if (difference.isPresent()) {
                return new Failed(difference.get());
            }
        } catch (EtcdException unanswered) {
            return new Failed(
                    "%s did not confirm the member list: %s"
                            .formatted(endpoint, unanswered.getMessage()));
        }
        permission.check();
        return outcome(cluster, step, etcd.change(endpoint, wire(step), CHANGE_DEADLINE));
    }

    /// A voter that answers and does not know yet that this member has been added.
    ///
    /// etcd takes the id of a member that joins from the first peer that answers, by peer URL alone
    /// (`GetClusterFromRemotePeers` and `ValidateClusterAndAssignIDs`, 3.4 to 3.7). One that lags
    /// behind may list the member that was at this URL before: the new one would begin with nothing
    /// under an id that has voted. Another cluster's etcd on a voter's port will never know it.
    Optional<String> unawareOf(MemberId added, ClusterView seen) throws InterruptedException {
        for (var voter : seen.voters()) {
            var at = voter.host().filter(host -> host.stranger().isEmpty());
            if (at.isPresent() && !knows(at.get(), added)) {
                return Optional.of(voter.member().label());
            }
        }
        return Optional.empty();
    }

    private boolean knows(HostView at, MemberId added) throws InterruptedException {
        try {
            return etcd
                    .members(Observer.endpoint(at.host()), false, LOOK_DEADLINE)
                    .members()
                    .stream()
                    .anyMatch(member -> member.id().equals(added));
        } catch (EtcdException silent) {
            // It may still answer the member that joins, which waits 10 s for each peer, and from
            // an old list. The id that is found there was removed, and the other peers refuse it.
            return true;
        }
    }

    /// The leader where it matters or is not the subject; else the furthest healthy voter.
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
                                voter.answered().map(said -> said.appliedIndex()).orElse(0L)));
    }

    private static Optional<MemberId> subject(PlanStep step) {
        return step instanceof RemoveMember remove ? Optional.of(remove.id()) : Optional.empty();
    }

    private static Optional<String> difference(MemberList now, Membership then) {
        if (now.clusterId() != then.clusterId()) {
            return Optional.of(
                    "the endpoint belongs to cluster %016x, expected %016x"
                            .formatted(now.clusterId(), then.clusterId()));
        }
        if (now.raftTerm() != then.raftTerm()) {
            return Optional.of(
                    "an election took place: raft term %d, decided on term %d"
                            .formatted(now.raftTerm(), then.raftTerm()));
        }
        var listed = new TreeMap<MemberId, Boolean>();
        now.members().forEach(member -> listed.put(member.id(), member.learner()));
        var expected = new TreeMap<MemberId, Boolean>();
        then.members().forEach(member -> expected.put(member.id(), member.learner()));
        return listed.equals(expected)
                ? Optional.empty()
                : Optional.of(
                        "the member list has changed: %s, decided on %s"
                                .formatted(listed.keySet(), expected.keySet()));
    }

    private static MembershipChange wire(PlanStep step) {
        return switch (step) {
            case AddLearner add -> new MembershipChange.AddLearner(add.peerUrl());
            case PromoteLearner promote -> new MembershipChange.Promote(promote.id());
            case RemoveMember remove -> new MembershipChange.Remove(remove.id());
            case MoveLeader move -> new MembershipChange.MoveLeader(move.to());
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.StartMember _,
                    PlanStep.RecordMemberId _,
                    PlanStep.StopMember _,
                    PlanStep.QuarantineData _ ->
                    throw new IllegalArgumentException(step + " is no change of membership");
        };
    }

    private static StepOutcome outcome(String cluster, PlanStep step, ChangeOutcome outcome) {
        return switch (outcome) {
            case ChangeOutcome.Done(var member) -> new Applied(Map.of("member", member.toString()));
            case ChangeOutcome.Refused(var kind, var _)
                    when kind == Refusal.MEMBER_NOT_FOUND && step instanceof RemoveMember ->
                    new Applied(Map.of());
            case ChangeOutcome.Refused(var kind, var message) when kind == Refusal.DENIED ->
                    throw AccessDenied.of(
                            cluster,
                            message,
                            "The steps before it are done; nothing else was begun.");
            case ChangeOutcome.Refused(var _, var message) -> new Failed(REFUSED + message);
            case ChangeOutcome.Unknown(var message) -> new Failed(ANSWER_LOST + message);
        };
    }
}
