package dev.quorate.manager.simulation;

import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/// Models etcd's strict reconfiguration checks per version (`server/etcdserver/server.go`,
/// `api/membership/cluster.go`). Each rule is a separate method so that a test can mutate it.
class ReconfigurationRules {
    private static final EtcdVersion FIVE = EtcdVersion.parse("3.5.0");
    private static final EtcdVersion LEARNER_CHECK_SINCE_3_4 = EtcdVersion.parse("3.4.24");
    private static final EtcdVersion LEARNER_CHECK_SINCE_3_5 = EtcdVersion.parse("3.5.7");

    private final EtcdVersion version;

    ReconfigurationRules(EtcdVersion version) {
        this.version = version;
    }

    /// `HealthInterval`
    Duration healthyFor() {
        return Duration.ofSeconds(5);
    }

    /// `readyPercentThreshold`
    double ready() {
        return 0.9;
    }

    /// Returns etcd's default for `--max-learners`, which was a constant until 3.5.
    int learnersMax() {
        return 1;
    }

    int quorum(int voters) {
        return voters / 2 + 1;
    }

    /// Returns how many voters must be connected to add a member: all of them before 3.5.30 and
    /// 3.6.11, and a quorum of the new size since.
    int connectedToAdd(int voters) {
        if (!version.addsLearnerWithAVoterDown()) {
            return voters;
        }
        return voters == 1 ? 1 : quorum(voters + 1);
    }

    /// `IsReadyToAddVotingMember`
    int startedToAdd(int voters, int started) {
        return voters == 1 && started == 1 ? 1 : quorum(voters + 1);
    }

    /// Returns how many voters must be connected to remove a connected voter.
    int connectedToRemove(int voters) {
        return 2 + (voters - 1) / 2;
    }

    /// Checks a joining member's list against that of its peers (`ValidateClusterAndAssignIDs`).
    boolean sameMembers(Collection<String> listed, Set<String> given) {
        return listed.size() == given.size() && given.containsAll(listed);
    }

    /// Checks whether a member has published its client URL and so cannot bootstrap again
    /// (`isMemberBootstrapped`).
    boolean alreadyBootstrapped(Peer known) {
        return !known.clientUrl().isEmpty();
    }

    /// Checks whether the leader verifies that a learner exists before proposing its promotion
    /// (`isLearnerReady`). Before 3.4.24 and 3.5.7 this happened only when the change was applied.
    boolean checksLearnerExists() {
        var since = version.compareTo(FIVE) < 0 ? LEARNER_CHECK_SINCE_3_4 : LEARNER_CHECK_SINCE_3_5;
        return version.compareTo(since) >= 0;
    }

    /// Checks whether removing a learner skips the connectivity check.
    boolean removesLearnersAlways() {
        return true;
    }

    /// `mayAddMember`
    Optional<EtcdRejection> mayAdd(Member asked, boolean learner, long now) {
        var voters = asked.data().config().voters();
        var started = (int) voters.stream().filter(Peer::started).count();
        if (!learner && started < startedToAdd(voters.size(), started)) {
            return Optional.of(EtcdRejection.NOT_ENOUGH_STARTED);
        }
        return connectedForLong(asked, now) < connectedToAdd(voters.size())
                ? Optional.of(EtcdRejection.UNHEALTHY)
                : Optional.empty();
    }

    private long connectedForLong(Member asked, long now) {
        var since = now - healthyFor().toNanos();
        return asked.data().config().voters().stream()
                .filter(voter ->
                        voter.id() == asked.id() || asked.connectedBefore(voter.id(), since))
                .count();
    }

    /// Models etcd's `mayRemoveMember`.
    Optional<EtcdRejection> mayRemove(Member asked, long id, long now) {
        var config = asked.data().config();
        if (removesLearnersAlways() && config.peer(id).map(Peer::learner).orElse(false)) {
            return Optional.empty();
        }
        var rest = config.voters().stream().filter(voter -> voter.id() != id).toList();
        var started = rest.stream().filter(Peer::started).count();
        if (started < quorum(rest.size())) {
            return Optional.of(EtcdRejection.NOT_ENOUGH_STARTED);
        }
        if (id != asked.id() && !asked.connected(id)) {
            return Optional.empty();
        }
        return connectedForLong(asked, now) < connectedToRemove(config.voters().size())
                ? Optional.of(EtcdRejection.UNHEALTHY)
                : Optional.empty();
    }

    /// `mayPromoteMember`, on the leader.
    Optional<EtcdRejection> mayPromote(Member leader, long id) {
        var found = leader.data().config().peer(id).isPresent();
        if (!found && checksLearnerExists()) {
            return Optional.of(EtcdRejection.NOT_FOUND);
        }
        var index = leader.data().lastIndex();
        var matched = leader.match(id);
        var match = matched == 0 ? 0 : leader.data().entry(matched).index();
        if (found && match < index * ready()) {
            return Optional.of(EtcdRejection.LEARNER_NOT_READY);
        }
        var voters = leader.data().config().voters();
        var started = 1 + voters.stream().filter(Peer::started).count();
        return started < quorum(voters.size() + 1)
                ? Optional.of(EtcdRejection.NOT_ENOUGH_STARTED)
                : Optional.empty();
    }

    /// `MoveLeader`, on the leader.
    Optional<EtcdRejection> mayLead(Member leader, long id) {
        return leader.data().config().votes(id)
                ? Optional.empty()
                : Optional.of(EtcdRejection.BAD_TRANSFEREE);
    }

    /// `ValidateConfigurationChange`, when the change is applied.
    Optional<EtcdRejection> validate(Membership config, Change change) {
        return switch (change) {
            case Change.Add(var peer) -> {
                if (config.at(peer.peerUrl()).isPresent()) {
                    yield Optional.of(EtcdRejection.PEER_URL_EXISTS);
                }
                var learners = config.peers().stream().filter(Peer::learner).count();
                yield peer.learner() && learners >= learnersMax()
                        ? Optional.of(EtcdRejection.TOO_MANY_LEARNERS)
                        : Optional.empty();
            }
            case Change.Promote(var id) ->
                    config.peer(id).isEmpty()
                            ? Optional.of(missing(config, id))
                            : config.votes(id)
                                    ? Optional.of(EtcdRejection.NOT_A_LEARNER)
                                    : Optional.empty();
            case Change.Remove(var id) ->
                    config.peer(id).isPresent()
                            ? Optional.empty()
                            : Optional.of(missing(config, id));
            case Change.Publish _,
                    Change.Restored _,
                    Change.Compact _,
                    Change.Noop _,
                    Change.Write _ ->
                    Optional.empty();
        };
    }

    private static EtcdRejection missing(Membership config, long id) {
        return config.removed().contains(id)
                ? EtcdRejection.REMOVED_BEFORE
                : EtcdRejection.NOT_FOUND;
    }
}
