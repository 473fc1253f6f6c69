package dev.quorate.manager.simulation;

import dev.quorate.manager.host.MemberFailure.Cause;
import dev.quorate.manager.simulation.Entry.Change;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/// Models Raft among the running members: elections by log recency, pre-vote, check-quorum,
/// replication, commitment, and one membership change at a time.
///
/// Messages are not modeled, only the state they produce once they have had time to arrive. Logs
/// match by index and term alone, so a member that has lost its log does the same damage as in
/// etcd.
final class RaftModel {
    static final long ELECTION = Duration.ofSeconds(1).toNanos();
    private static final long ELECTION_JITTER = Duration.ofMillis(900).toNanos();

    /// The read timeout of a rafthttp stream.
    private static final long STREAM_TIMEOUT = Duration.ofSeconds(5).toNanos();

    private final List<Member> members = new ArrayList<>();
    private long settledAt = -1;
    private boolean unsettled;
    private final World world;
    private final SplittableRandom random;

    RaftModel(World world, SplittableRandom random) {
        this.world = world;
        this.random = random;
    }

    List<Member> members() {
        return members;
    }

    void join(Member member) {
        member.setElectionTimeout(ELECTION + random.nextLong(ELECTION_JITTER));
        members.add(member);
    }

    void leave(Member member) {
        members.remove(member);
    }

    /// Returns a member's leader, if it is reachable.
    Optional<Member> leaderOf(Member member) {
        return member.leader()
                .flatMap(id -> running(id, member.data().clusterId()))
                .filter(Member::leads)
                .filter(leader -> leader == member || contact(leader, member));
    }

    /// Checks whether a member can serve linearizable reads.
    boolean serves(Member member) {
        return member.responds()
                && member.data().config().votes(member.id())
                && leaderOf(member).filter(this::holdsQuorum).isPresent();
    }

    /// Checks whether a proposal through this member would commit now.
    boolean committing(Member through) {
        return leaderOf(through).filter(this::holdsQuorum).isPresent();
    }

    private Optional<Member> running(long id, long clusterId) {
        for (var member : members) {
            if (member.id() == id && member.data().clusterId() == clusterId) {
                return Optional.of(member);
            }
        }
        return Optional.empty();
    }

    boolean contact(Member one, Member other) {
        return hears(one, other) && hears(other, one);
    }

    private boolean hears(Member one, Member other) {
        return one.responds()
                && other.responds()
                && one.data().clusterId() == other.data().clusterId()
                && !one.isSeparateFrom(other)
                && !other.isSeparateFrom(one)
                && world.network().peersOpen(other.machine().index(), one.machine().index());
    }

    boolean holdsQuorum(Member leader) {
        return leader.responds() && reached(leader) >= leader.data().config().quorum();
    }

    private int reached(Member leader) {
        var count = 0;
        for (var voter : leader.data().config().voters()) {
            if (voter.id() == leader.id()) {
                count++;
            } else {
                var other = running(voter.id(), leader.data().clusterId());
                if (other.isPresent()
                        && contact(leader, other.get())
                        && other.get().data().term() <= leader.data().term()) {
                    count++;
                }
            }
        }
        return count;
    }

    /// Forces the next [#settle] to run even if no time has passed.
    void unsettle() {
        unsettled = true;
    }

    /// Advances Raft to the current virtual time.
    void settle() {
        var now = world.now();
        if (now == settledAt && !unsettled) {
            return;
        }
        settledAt = now;
        unsettled = false;
        updateConnections(now);
        checkLeaders(now);
        for (var leader : List.copyOf(members)) {
            if (leader.leads()) {
                replicate(leader, now);
            }
        }
        elect(now);
        stopRemovedMembers();
    }

    private void updateConnections(long now) {
        for (var one : members) {
            // etcd closes its connection to a removed member (`rafthttp/transport.go`, RemovePeer),
            // so a second removal fails with "member not found" rather than "unhealthy cluster".
            one.retainConnections(one.data().config().byId().keySet());
            for (var peer : one.data().config().peers()) {
                if (peer.id() != one.id()) {
                    var other = running(peer.id(), one.data().clusterId());
                    one.updateConnection(
                            peer.id(),
                            other.isPresent() && contact(one, other.get()),
                            other.isEmpty(),
                            now,
                            STREAM_TIMEOUT);
                }
            }
        }
    }

    private void checkLeaders(long now) {
        for (var leader : members) {
            if (!leader.leads() || !leader.responds()) {
                continue;
            }
            for (var other : members) {
                if (other != leader
                        && other.leads()
                        && other.data().term() > leader.data().term()
                        && hears(leader, other)) {
                    leader.hear(other, now);
                    break;
                }
            }
            if (!leader.leads()) {
                continue;
            }
            if (reached(leader) >= leader.data().config().quorum()) {
                leader.seeQuorum(now);
            } else if (now - leader.quorumSeenAt() > ELECTION) {
                leader.stepDown();
            }
        }
        for (var follower : members) {
            if (!follower.leads() && follower.responds()) {
                follow(follower, now);
            }
        }
    }

    private void follow(Member follower, long now) {
        @Nullable Member best = null;
        for (var other : members) {
            if (other.leads()
                    && other.data().config().byId().containsKey(follower.id())
                    && other.data().term() >= follower.data().term()
                    && hears(follower, other)
                    && (best == null || other.data().term() > best.data().term())) {
                best = other;
            }
        }
        if (best != null) {
            follower.hear(best, now);
        } else if (now - follower.heardAt() > ELECTION) {
            follower.forgetLeader();
        }
    }

    private void replicate(Member leader, long now) {
        if (!leader.responds()) {
            return;
        }
        var data = leader.data();
        for (var peer : data.config().peers()) {
            var other =
                    peer.id() == leader.id()
                            ? null
                            : running(peer.id(), data.clusterId()).orElse(null);
            if (other != null && contact(leader, other) && leader.leads()) {
                send(leader, other, now);
            }
        }
        if (!leader.leads()) {
            return;
        }
        commit(leader);
        for (var peer : List.copyOf(data.config().peers())) {
            var other = running(peer.id(), data.clusterId()).orElse(null);
            if (other != null && other != leader && contact(leader, other)) {
                while (other.data().committed()
                        < Math.min(data.committed(), leader.match(other.id()))) {
                    other.data().commitNext();
                }
            }
        }
        publish(leader);
        commit(leader);
    }

    /// Publishes the names and client URLs of started members through the log. Initial members do
    /// this too: the initial cluster list has their names but not their client URLs.
    private void publish(Member leader) {
        var data = leader.data();
        var size = data.size();
        if (size > data.committed()) {
            return;
        }
        for (var peer : data.config().peers()) {
            running(peer.id(), data.clusterId())
                    .filter(member ->
                            peer.clientUrl().isEmpty() || !peer.name().equals(member.name()))
                    .filter(member -> leader.match(member.id()) >= size)
                    .filter(member -> member == leader || contact(leader, member))
                    .ifPresent(member ->
                            data.append(
                                    data.term(),
                                    new Change.Publish(
                                            member.id(),
                                            member.name(),
                                            member.machine().spec().clientUrl(),
                                            world.now())));
        }
    }

    private void send(Member leader, Member other, long now) {
        var from = leader.data();
        var to = other.data();
        if (to.term() > from.term()) {
            // The response tells the leader that its term has ended.
            leader.stepDown();
            from.raiseTerm(to.term());
            return;
        }
        if (leader.match(other.id()) > to.size()) {
            other.machine()
                    .exit(
                            Cause.ROLLED_BACK,
                            "tocommit(%d) is out of range [lastIndex(%d)]. Was the raft log corrupted, truncated, or lost?"
                                    .formatted(leader.match(other.id()), to.size()));
            return;
        }
        if (leader.match(other.id()) == from.size()) {
            return;
        }
        var common = to.commonWith(from);
        if (common < to.committed()) {
            // Raft panics or stops serving here, depending on message order. Either way the member
            // is down.
            other.hang();
            return;
        }
        if (!transferred(leader, other, now)) {
            return;
        }
        to.follow(from, common);
        leader.setMatch(other.id(), to.size());
    }

    /// Checks whether replication has had time to finish. A new member fetches the whole database
    /// first, and slow disks and links add delay.
    private boolean transferred(Member leader, Member other, long now) {
        var behind = leader.data().lastIndex() - other.data().lastIndex();
        var delay =
                other.machine().lagNanos()
                        + world.network()
                                .peerLag(leader.machine().index(), other.machine().index());
        if (other.data().size() == 0) {
            delay += world.transferNanos();
        }
        if (delay == 0 || behind == 0) {
            return true;
        }
        if (other.transferDoneAt() == 0) {
            other.setTransferDoneAt(now + delay);
        }
        if (now < other.transferDoneAt()) {
            return false;
        }
        other.setTransferDoneAt(0);
        return true;
    }

    private void commit(Member leader) {
        var data = leader.data();
        while (data.committed() < data.size()
                && data.lastTerm() == data.term()
                && held(leader, data.committed() + 1) >= data.config().quorum()
                && held(leader, lastOfTerm(data)) >= data.config().quorum()) {
            data.commitNext();
        }
        if (holdsQuorum(leader)) {
            world.invariants().committed(leader);
        }
    }

    /// Finds the first uncommitted entry of the leader's own term. Raft commits nothing until a
    /// quorum has such an entry.
    private static int lastOfTerm(DataDir data) {
        var number = data.committed() + 1;
        while (data.entry(number).term() < data.term()) {
            number++;
        }
        return number;
    }

    private static int held(Member leader, int number) {
        var count = 0;
        for (var voter : leader.data().config().voters()) {
            if (leader.match(voter.id()) >= number) {
                count++;
            }
        }
        return count;
    }

    private void elect(long now) {
        for (var candidate : members) {
            if (candidate.responds()
                    && candidate.leader().isEmpty()
                    && candidate.data().config().votes(candidate.id())
                    && now - candidate.heardAt() >= candidate.electionTimeout()
                    && elected(candidate, now)) {
                replicate(candidate, now);
                return;
            }
        }
    }

    private boolean elected(Member candidate, long now) {
        var data = candidate.data();
        var votes = 0;
        var term = data.term();
        for (var voter : data.config().voters()) {
            var other = running(voter.id(), data.clusterId()).orElse(null);
            if (other == null) {
                continue;
            }
            if (other == candidate) {
                votes++;
            } else if (contact(candidate, other)
                    && !other.hasHeardSince(now - ELECTION)
                    && data.upToDate(other.data())) {
                votes++;
                term = Math.max(term, other.data().term());
            }
        }
        if (votes < data.config().quorum()) {
            return false;
        }
        lead(candidate, term + 1, now);
        return true;
    }

    private void lead(Member candidate, long term, long now) {
        for (var other : members) {
            if (other != candidate && !candidate.alone() && contact(candidate, other)) {
                other.stepDown();
                other.data().raiseTerm(term);
                other.hear(candidate, now);
            }
        }
        candidate.lead(term, now);
        candidate.data().raiseTerm(term);
        candidate.data().append(term, new Change.Noop());
        candidate.setElectionTimeout(ELECTION + random.nextLong(ELECTION_JITTER));
        world.log("%s is leader in term %d", candidate.name(), term);
    }

    /// Stops members that learn of their removal, from their own log or from a peer's rejection.
    private void stopRemovedMembers() {
        for (var member : List.copyOf(members)) {
            var gone = member.data().config().removed().contains(member.id());
            for (var other : members) {
                gone |=
                        other != member
                                && contact(member, other)
                                && other.data().config().removed().contains(member.id());
            }
            if (gone && member.responds()) {
                member.machine()
                        .exit(
                                Cause.REMOVED,
                                "the member has been permanently removed from the cluster");
            }
        }
    }

    /// Transfers leadership to another voter.
    boolean transfer(Member leader, long to) {
        var target = running(to, leader.data().clusterId());
        if (target.isEmpty()
                || !leader.data().config().votes(to)
                || !contact(leader, target.get())
                || leader.match(to) < leader.data().size()) {
            return false;
        }
        if (target.get() == leader) {
            return true;
        }
        leader.stepDown();
        lead(target.get(), leader.data().term() + 1, world.now());
        replicate(target.get(), world.now());
        return true;
    }

    /// Proposes a change through a member and replicates it.
    ///
    /// @return true if it committed at once; otherwise it may commit later or never
    boolean propose(Member through, Change change) {
        var leader = leaderOf(through);
        if (leader.isEmpty() || !leader.get().responds()) {
            return false;
        }
        var data = leader.get().data();
        if (change.ofMembership() && data.changeOfMembershipPending()) {
            return false;
        }
        data.append(data.term(), change);
        var number = data.size();
        replicate(leader.get(), world.now());
        var done = data.committed() >= number;
        stopRemovedMembers();
        return done;
    }
}
