package dev.quorate.manager.simulation;

import java.util.Set;

/// The actual voters of the cluster and their health, independent of the manager's view.
///
/// @param at virtual nanoseconds
/// @param voters the voters in the newest committed member list
/// @param serving the voters that serve linearizable reads
/// @param slow the voters that also serve them, but more slowly than the manager's timeout
record QuorumState(long at, Set<Long> voters, Set<Long> serving, Set<Long> slow) {
    static final QuorumState NONE = new QuorumState(0, Set.of(), Set.of(), Set.of());

    /// Checks whether quorum survives the loss of a member. Slow voters do not count if that member
    /// is working. They do count if it is already down, because the quorum depended on them before.
    ///
    /// @param voterGone true if the member is removed, false if it is only stopped
    boolean survives(long id, boolean voterGone) {
        if (!voters.contains(id)) {
            return true;
        }
        var left = voters.size() - (voterGone ? 1 : 0);
        var works = serving.contains(id) || slow.contains(id);
        var healthy = serving.size() - (serving.contains(id) ? 1 : 0) + (works ? 0 : slow.size());
        return healthy >= left / 2 + 1;
    }

    /// Checks for a quorum without the slow voters.
    boolean hasQuorum() {
        return quorum(serving.size());
    }

    /// Checks for a quorum including the slow voters. That is enough to add a learner, which does
    /// not affect quorum.
    boolean commits() {
        return quorum(serving.size() + slow.size());
    }

    private boolean quorum(int count) {
        return !voters.isEmpty() && count >= voters.size() / 2 + 1;
    }
}
