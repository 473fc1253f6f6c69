package dev.quorate.manager.simulation;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// A running etcd process.
final class Member {
    private final Machine machine;
    private final DataDir data;
    private final String name;
    private final Map<Long, Integer> match = new HashMap<>();
    private final Map<Long, Long> connectedSince = new HashMap<>();
    private final Map<Long, Long> lastContact = new HashMap<>();
    private Membership given = Membership.EMPTY;
    private long leader;
    private long heardAt;
    private long electionTimeout;
    private boolean leads;
    private long quorumSeenAt;
    private long transferDoneAt;
    private boolean hung;

    Member(Machine machine, DataDir data, String name, long now) {
        this.machine = machine;
        this.data = data;
        this.name = name;
        this.heardAt = now;
    }

    Machine machine() {
        return machine;
    }

    DataDir data() {
        return data;
    }

    String name() {
        return name;
    }

    long id() {
        return data.memberId();
    }

    /// @param members the member list received from its peers
    void join(Membership members) {
        given = members.unpublished();
    }

    /// Returns the member list that it gives to starting peers. Until its log has a commit, that is
    /// the list it joined with.
    Membership advertisedMembers() {
        return data.committed() == 0 ? given : data.config();
    }

    /// Checks that the process is neither frozen nor hung.
    boolean responds() {
        return !machine.frozen() && !hung;
    }

    boolean leads() {
        return leads;
    }

    Optional<Long> leader() {
        return leader == 0 ? Optional.empty() : Optional.of(leader);
    }

    boolean votesFor(Membership config) {
        return config.votes(id());
    }

    void hang() {
        hung = true;
    }

    /// Receives a heartbeat from a leader.
    void hear(Member from, long now) {
        if (leads && from != this) {
            stepDown();
        }
        leader = from.id();
        heardAt = now;
        data.raiseTerm(from.data().term());
    }

    boolean hasHeardSince(long when) {
        return leader != 0 && heardAt >= when;
    }

    long heardAt() {
        return heardAt;
    }

    void forgetLeader() {
        leader = 0;
    }

    /// Returns the election timeout in nanoseconds.
    long electionTimeout() {
        return electionTimeout;
    }

    void setElectionTimeout(long nanos) {
        electionTimeout = nanos;
    }

    void lead(long term, long now) {
        data.raiseTerm(term);
        leads = true;
        leader = id();
        heardAt = now;
        quorumSeenAt = now;
        match.clear();
    }

    void stepDown() {
        leads = false;
        leader = 0;
    }

    long quorumSeenAt() {
        return quorumSeenAt;
    }

    void seeQuorum(long now) {
        quorumSeenAt = now;
        heardAt = now;
    }

    /// Returns how many entries of this leader's log a member is known to have, or 0 if unknown.
    int match(long id) {
        return id == id() ? data.size() : match.getOrDefault(id, 0);
    }

    void setMatch(long id, int entries) {
        match.put(id, entries);
    }

    long transferDoneAt() {
        return transferDoneAt;
    }

    void setTransferDoneAt(long when) {
        transferDoneAt = when;
    }

    /// Updates the connection to a peer.
    ///
    /// @param contact whether the two can communicate now
    /// @param broken whether the connection is closed rather than idle
    /// @param silenceMax the timeout for an idle connection
    void updateConnection(long other, boolean contact, boolean broken, long now, long silenceMax) {
        if (contact) {
            connectedSince.putIfAbsent(other, now);
            lastContact.put(other, now);
        } else if (broken || now - lastContact.getOrDefault(other, 0L) > silenceMax) {
            connectedSince.remove(other);
        }
    }

    /// Closes the connections to all peers except these.
    void retainConnections(Set<Long> members) {
        connectedSince.keySet().retainAll(members);
    }

    boolean connected(long other) {
        return connectedSince.containsKey(other);
    }

    /// Checks whether the connection has been up since before the given time.
    boolean connectedBefore(long other, long when) {
        var since = connectedSince.get(other);
        return since != null && since < when;
    }

    /// Checks whether the owner's flags have bootstrapped this member without peers. It then
    /// contacts no other member.
    boolean alone() {
        return machine.hasOwner && data.config().peers().size() == 1;
    }

    /// Checks whether this member exchanges no messages with another one, although they may have
    /// the same cluster ID.
    boolean isSeparateFrom(Member other) {
        return alone() && other.data.config().peer(id()).isEmpty();
    }
}
