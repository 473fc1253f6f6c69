package dev.quorate.manager.simulation;

import dev.quorate.manager.etcd.Etcd.MembershipChange;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.simulation.Entry.Change;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Checks the quorum and membership invariants.
///
/// A quorum invariant is violated only if it fails now *and* failed at the manager's last probe,
/// because the cluster can change between a probe and a step.
final class MembershipInvariants {
    /// The maximum age of a probe that can justify a step.
    private static final long PROBE_AGE_MAX = Duration.ofSeconds(20).toNanos();

    private static final long DAY = Duration.ofDays(1).toNanos();
    private static final long IN_SYNC_LINES = 1_000;

    private final World world;
    private final OperationInvariants operations;
    private final List<Long> replacements = new ArrayList<>();

    /// The members that automatic repair asked to remove.
    private final Set<Long> removedAutomatically = new HashSet<>();

    private final Map<Long, Long> removedAt = new HashMap<>();
    private QuorumState lastTruth = QuorumState.NONE;
    private Optional<MembershipChange> lastRequest = Optional.empty();
    private int changes;

    MembershipInvariants(World world, OperationInvariants operations) {
        this.world = world;
        this.operations = operations;
    }

    Optional<MembershipChange> lastRequest() {
        return lastRequest;
    }

    int changes() {
        return changes;
    }

    int replacements() {
        return replacements.size();
    }

    /// Resets the count after the journal, where the manager keeps it, was lost.
    void forgetCounts() {
        replacements.clear();
    }

    /// Records the voters before a change.
    void remember(QuorumState truth) {
        lastTruth = truth;
    }

    /// Checks a membership or leadership change that is about to be sent.
    void beforeRequest(SimulatedProcess program, Machine machine, MembershipChange change) {
        if (program.inFlight()) {
            return;
        }
        var sight = program.confirmed(machine.index());
        if (sight == null || world.now() - sight.at() > PROBE_AGE_MAX) {
            throw new Violation(
                    "linearizable-member-list",
                    "%s asks %s for %s without a recent linearizable member list"
                            .formatted(program.name(), machine.name(), change));
        }
        if (program.termSeen().orElse(0) != sight.list().raftTerm()) {
            throw new Violation(
                    "same-raft-term",
                    "%s decided in term %d but sends the request in term %d"
                            .formatted(
                                    program.name(),
                                    program.termSeen().orElse(0),
                                    sight.list().raftTerm()));
        }
        program.forgetConfirmed();
        lastRequest = Optional.of(change);
        if (!(change instanceof MembershipChange.MoveLeader)) {
            harmless("%s requests %s".formatted(program.name(), change));
        }
        var truth = world.quorumState();
        var seen = probedRecently(program) ? program.seen() : truth;
        switch (change) {
            case MembershipChange.AddLearner add -> {
                operations.announced(program, PlanStep.AddLearner.class, "an addition");
                changes++;
                if (!truth.commits() && !seen.commits()) {
                    throw new Violation("quorum-required", "a learner is added: " + add);
                }
            }
            case MembershipChange.Remove(var id) -> {
                var step = operations.announced(program, PlanStep.RemoveMember.class, "a removal");
                if (!(step instanceof PlanStep.RemoveMember remove && remove.id().equals(id))) {
                    throw new Violation(
                            "one-change-at-a-time",
                            "%s is removed during another step: %s".formatted(id, step));
                }
                changes++;
                removing(program, id.value(), truth, seen);
            }
            case MembershipChange.Promote(var id) -> {
                operations.announced(program, PlanStep.PromoteLearner.class, "a promotion");
                changes++;
                promoting(id.value(), truth, seen, operations.wanted(program));
                checkCopy(id.value());
            }
            case MembershipChange.Downgrade _ ->
                    operations.announced(program, PlanStep.SetDowngrade.class, "a downgrade");
            case MembershipChange.MoveLeader _ ->
                    operations.announced(
                            program, PlanStep.MoveLeader.class, "a leadership transfer");
        }
    }

    private void checkCopy(long learner) {
        for (Machine machine : world.machines()) {
            if (machine.data()
                    .filter(data -> data.memberId() == learner)
                    .filter(data -> data.values() == DataDir.Values.COPIED)
                    .isPresent()) {
                throw new Violation(
                        "no-wrong-copy",
                        "the learner on %s is promoted with a wrong leader's data"
                                .formatted(machine.name()));
            }
        }
    }

    /// Checks a member list request to a foreign etcd. A process that has read a member record
    /// knows the cluster ID and must notice the mismatch.
    void beforeForeignMemberList(SimulatedProcess program, ForeignEtcd foreignEtcd) {
        var looked = program.seen().at();
        var known =
                world.machines().stream()
                        .filter(at -> at.inspectedAt() >= looked)
                        .flatMap(at -> at.record().stream())
                        .anyMatch(record -> record.clusterId().isPresent());
        if (!foreignEtcd.sameCluster() && foreignEtcd.since() < looked && known) {
            throw new Violation(
                    "foreign-etcd-ignored",
                    "%s requests the member list from a foreign etcd on %s"
                            .formatted(program.name(), foreignEtcd.machine().name()));
        }
    }

    /// Fails if the scenario has only transient faults, which must not cause membership changes.
    void harmless(String what) {
        if (world.scenario().transientOnly()) {
            throw new Violation("transient-faults-tolerated", what);
        }
    }

    private void removing(SimulatedProcess program, long id, QuorumState truth, QuorumState seen) {
        if (!truth.survives(id, true) && !seen.survives(id, true)) {
            throw new Violation(
                    "quorum-preserved",
                    "%s removes %016x (voters: %d, serving: %d)"
                            .formatted(
                                    program.name(),
                                    id,
                                    truth.voters().size(),
                                    truth.serving().size()));
        }
        var config = world.config();
        if (!config.votes(id)) {
            return;
        }
        if (config.peers().stream().anyMatch(Peer::learner)) {
            throw new Violation(
                    "one-change-at-a-time",
                    "voter %016x is removed while a learner exists".formatted(id));
        }
        if (operations.isRepair(program)) {
            budget(program);
            removedAutomatically.add(id);
            graceOver(id);
        }
    }

    /// Checks that automatic repair removes no member whose data is intact and whose host was
    /// reachable within the grace period.
    private void graceOver(long id) {
        for (var machine : world.machines()) {
            var intact =
                    machine.data()
                            .filter(data -> data.memberId() == id && !data.corrupt())
                            .filter(_ -> world.tainted(id).isEmpty())
                            .isPresent();
            var grace = world.scenario().spec().replacement().hostLost().toNanos();
            if (intact && world.now() - machine.inspectedAt() < grace * 9 / 10) {
                throw new Violation(
                        "intact-member-not-removed",
                        "%016x on %s is removed, %d s after its host was last seen"
                                .formatted(
                                        id,
                                        machine.name(),
                                        (world.now() - machine.inspectedAt()) / 1_000_000_000L));
            }
        }
    }

    private void budget(SimulatedProcess program) {
        var max = world.scenario().spec().replacement().maxPerDay();
        replacements.removeIf(at -> world.now() - at > DAY);
        if (world.config().voters().size() <= world.stateDirectory().wanted()
                && replacements.size() >= max) {
            throw new Violation(
                    "replacement-limit",
                    "%s starts another replacement after %d within a day"
                            .formatted(program.name(), replacements.size()));
        }
    }

    private void promoting(long id, QuorumState truth, QuorumState seen, int wanted) {
        var peer = world.config().peer(id);
        if (peer.isPresent() && peer.get().addedBy().startsWith("external")) {
            throw new Violation(
                    "unknown-learner-not-promoted",
                    "%016x is promoted although no journaled operation added it".formatted(id));
        }
        var learner = world.raft().members().stream().filter(at -> at.id() == id).findFirst();
        var leader = world.raft().members().stream().filter(Member::leads).findFirst();
        if (learner.isPresent()
                && leader.isPresent()
                && peer.filter(Peer::learner).isPresent()
                && leader.get().data().appliedIndex() - learner.get().data().lastIndex()
                        > IN_SYNC_LINES + world.scenario().entriesPerWriteMax() * 4L) {
            throw new Violation(
                    "learner-caught-up",
                    "%016x is promoted while %d entries behind"
                            .formatted(
                                    id,
                                    leader.get().data().appliedIndex()
                                            - learner.get().data().lastIndex()));
        }
        var after = (truth.voters().size() + 1) / 2 + 1;
        if (truth.serving().size() + 1 < after && seen.serving().size() + 1 < after) {
            throw new Violation("quorum-preserved", "promoting %016x loses quorum".formatted(id));
        }
        if (truth.voters().size() > wanted && seen.voters().size() > wanted) {
            throw new Violation(
                    "member-count-preserved",
                    "a voter is added to %d, but the target is %d"
                            .formatted(truth.voters().size(), wanted));
        }
    }

    /// Checks a committed membership change.
    void changed(MembershipRequest request, Change change) {
        if (change instanceof Change.Add(var peer)
                && !peer.learner()
                && !request.by().equals("external")) {
            throw new Violation(
                    "learner-first", "%s is added as a voter".formatted(peer.peerUrl()));
        }
        if (change instanceof Change.Remove(var id)) {
            removedAt.put(id, world.now());
            if (removedAutomatically.contains(id) && wasVoter(id)) {
                replacements.add(world.now());
            }
        }
    }

    private boolean wasVoter(long id) {
        return lastTruth.voters().contains(id);
    }

    /// Checks a member that is about to be stopped.
    void stopping(SimulatedProcess program, Machine machine) {
        operations.checkTarget(program, machine, PlanStep.StopMember.class, "a stop");
        var running = machine.process();
        if (running.isEmpty() || acceptedByName(program) || program.inFlight()) {
            return;
        }
        var id = running.get().id();
        if (operations.isRepair(program)
                && world.config().votes(id)
                && world.tainted(id).isEmpty()) {
            throw new Violation(
                    "intact-member-not-stopped",
                    "%s stops %s during automatic repair"
                            .formatted(program.name(), running.get().name()));
        }
        var truth = world.quorumState();
        var seen = probedRecently(program) ? program.seen() : truth;
        // Stopping a member that does not serve, to roll it back, takes nothing away.
        if (operations.intent(program).filter(Intent.Rollout.class::isInstance).isPresent()
                && seen.serving().contains(id)
                && !seen.serving().containsAll(seen.voters())
                && !truth.serving().containsAll(truth.voters())) {
            throw new Violation(
                    "one-member-at-a-time",
                    "%s stops %s while another voter is down"
                            .formatted(program.name(), running.get().name()));
        }
        var harmless = !truth.hasQuorum() && !truth.serving().contains(id);
        // The operator has confirmed a plan that restarts the only voter.
        harmless |=
                seen.voters().size() == 1
                        && operations
                                .intent(program)
                                .filter(Intent.RotateCa.class::isInstance)
                                .isPresent();
        if (!harmless && !truth.survives(id, false) && !seen.survives(id, false)) {
            throw new Violation(
                    "quorum-preserved",
                    "%s stops %s".formatted(program.name(), running.get().name()));
        }
    }

    private boolean acceptedByName(SimulatedProcess program) {
        return operations
                .intent(program)
                .filter(intent ->
                        intent instanceof Intent.Destroy
                                || (intent instanceof Intent.Stop stop && stop.outageAccepted())
                                || (intent instanceof Intent.Restart again
                                        && again.outageAccepted()))
                .isPresent();
    }

    /// Checks that a completed operation leaves nothing of a removed member on any host that it
    /// inspected.
    void fenced(SimulatedProcess program) {
        for (var machine : world.machines()) {
            var removed =
                    machine.record()
                            .flatMap(MemberRecord::memberId)
                            .flatMap(id -> Optional.ofNullable(removedAt.get(id.value())))
                            .filter(at -> at < program.seen().at());
            if (removed.isPresent() && machine.inspectedAt() >= program.seen().at()) {
                throw new Violation(
                        "removed-member-fenced",
                        "%s finished, but a removed member is still on %s"
                                .formatted(program.name(), machine.name()));
            }
        }
    }

    private boolean probedRecently(SimulatedProcess program) {
        return world.now() - program.seen().at() <= PROBE_AGE_MAX;
    }
}
