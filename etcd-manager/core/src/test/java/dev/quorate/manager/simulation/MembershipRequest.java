package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.ChangeOutcome;
import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.etcd.Etcd.Refusal;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.value.MemberId;

import java.util.Optional;

/// A membership change request, as handled by the member that receives it.
///
/// @param by the sender, for the trace
record MembershipRequest(World world, String by, Machine machine, MembershipChange change) {
    /// Handles the request now.
    ChangeOutcome handle() {
        world.raft().settle();
        var asked = machine.process().filter(Member::responds);
        if (asked.isEmpty()) {
            return new ChangeOutcome.Unknown("no response");
        }
        var config = asked.get().data().config();
        if (config.peer(asked.get().id()).map(Peer::learner).orElse(true)) {
            return EtcdRejection.ASKED_A_LEARNER.outcome();
        }
        return switch (change) {
            case MembershipChange.AddLearner add -> add(asked.get(), add.peerUrl(), true);
            case MembershipChange.Remove(var id) -> remove(asked.get(), id.value());
            case MembershipChange.Promote(var id) -> promote(asked.get(), id.value());
            case MembershipChange.MoveLeader(var id) -> move(asked.get(), id.value());
            case MembershipChange.Downgrade(var target) ->
                    world.raft().serves(asked.get()) && world.versions().setDowngrade(target)
                            ? new ChangeOutcome.Done(MemberId.NONE)
                            : new ChangeOutcome.Refused(
                                    Refusal.OTHER, "etcdserver: invalid downgrade");
        };
    }

    /// Delivers a delayed request. If a later lock holder has changed the membership since, the
    /// request counts as external, unless that holder requested the same change.
    ///
    /// @param sentIn the sender's lock epoch
    void arriveLate(long sentIn) {
        var arriving =
                world.invariants().membershipEpoch() > sentIn
                                && !world.invariants().lastRequest().equals(Optional.of(change))
                        ? new MembershipRequest(world, "external, delayed", machine, change)
                        : this;
        world.log("delayed request %s arrived: %s", change, arriving.handle());
    }

    ChangeOutcome add(Member asked, String peerUrl, boolean learner) {
        var peer =
                new Peer(
                        EtcdStartup.idOf(peerUrl + world.now() + world.nextPid()),
                        "",
                        peerUrl,
                        "",
                        learner,
                        by);
        var objection = world.rules().mayAdd(asked, learner, world.now());
        return objection.isPresent()
                ? objection.get().outcome()
                : propose(asked, new Change.Add(peer), peer.id());
    }

    ChangeOutcome remove(Member asked, long id) {
        var objection = world.rules().mayRemove(asked, id, world.now());
        return objection.isPresent()
                ? objection.get().outcome()
                : propose(asked, new Change.Remove(id), id);
    }

    private ChangeOutcome promote(Member asked, long id) {
        var leader = world.raft().leaderOf(asked);
        if (leader.isEmpty()) {
            return new ChangeOutcome.Unknown("no leader");
        }
        var promotion = new Change.Promote(id);
        var objection = world.rules().mayPromote(leader.get(), id);
        var refusal =
                objection.or(() -> world.rules().validate(leader.get().data().config(), promotion));
        if (asked != leader.get()
                && refusal.filter(found -> !found.returnedByFollower()).isPresent()) {
            return new ChangeOutcome.Unknown("timed out");
        }
        return objection.isPresent()
                ? objection.get().outcome()
                : propose(leader.get(), promotion, id);
    }

    private ChangeOutcome move(Member asked, long id) {
        if (!asked.leads()) {
            return EtcdRejection.NOT_LEADER.outcome();
        }
        var objection = world.rules().mayLead(asked, id);
        if (objection.isPresent()) {
            return objection.get().outcome();
        }
        return world.raft().transfer(asked, id)
                ? done(id)
                : new ChangeOutcome.Unknown("timed out, leader transfer took too long");
    }

    private ChangeOutcome propose(Member through, Change proposed, long id) {
        var objection = world.rules().validate(through.data().config(), proposed);
        if (objection.isPresent()) {
            // An invalid change is detected only when it is applied (`applyConfChange`), so without
            // quorum the request times out.
            return world.raft().committing(through)
                    ? objection.get().outcome()
                    : new ChangeOutcome.Unknown("not committed in time");
        }
        world.invariants().remember(world.quorumState());
        if (!world.raft().propose(through, proposed)) {
            return new ChangeOutcome.Unknown("not committed in time");
        }
        world.invariants().changed(this, proposed);
        world.markActive();
        return done(id);
    }

    private ChangeOutcome done(long id) {
        world.log("%s: applied %s, member %016x", by, change, id);
        return new ChangeOutcome.Done(new MemberId(id));
    }

    Optional<MemberId> subject() {
        return switch (change) {
            case MembershipChange.AddLearner _, MembershipChange.Downgrade _ -> Optional.empty();
            case MembershipChange.Remove(var id) -> Optional.of(id);
            case MembershipChange.Promote(var id) -> Optional.of(id);
            case MembershipChange.MoveLeader(var id) -> Optional.of(id);
        };
    }
}
