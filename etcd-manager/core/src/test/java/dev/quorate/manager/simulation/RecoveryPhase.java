package dev.quorate.manager.simulation;

import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ReconcileStatus;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// The last phase of a run, which checks liveness. All faults have ended, and a simulated operator
/// runs the commands that the manager's refusals suggest.
final class RecoveryPhase {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(20);

    /// How long a refusal must last before the operator reads it.
    private static final Duration READ_AFTER = Duration.ofMinutes(2);

    /// How long the operator waits between commands.
    private static final long COMMAND_INTERVAL = Duration.ofMinutes(12).toNanos();

    /// Added to the host-loss grace period. Crash loops and failing joins end within an hour.
    private static final Duration BOUND = Duration.ofMinutes(150);

    private final Simulation simulation;
    private final World world;
    private final List<String> remedies = new ArrayList<>();
    private long lastCommandAt;

    RecoveryPhase(Simulation simulation, World world) {
        this.simulation = simulation;
        this.world = world;
    }

    /// Runs until the cluster is healthy or cannot be repaired safely.
    ///
    /// @throws Violation if neither happens in time
    Outcome await() {
        var grace = world.scenario().spec().replacement().hostLost();
        var end = world.now() + BOUND.plus(grace).toNanos();
        while (world.now() < end) {
            world.timeline().runUntil(world.now() + POLL_INTERVAL.toNanos());
            if (healthy() && simulation.commandsFinished()) {
                return outcome("healthy");
            }
            var beyond = unrecoverableReason();
            if (beyond.isPresent()) {
                checkNoChangesWithoutQuorum();
                return outcome(beyond.get());
            }
            readRefusal();
            createAgain();
        }
        throw new Violation(
                "liveness",
                "cluster is not healthy after %d min: %s"
                        .formatted(BOUND.plus(grace).toMinutes(), status()));
    }

    /// Checks that the manager changes nothing while there is no quorum.
    private void checkNoChangesWithoutQuorum() {
        var before = world.invariants().changes();
        world.timeline().runUntil(world.now() + Duration.ofMinutes(5).toNanos());
        if (!world.quorumState().hasQuorum() && world.invariants().changes() > before) {
            throw new Violation("quorum-required", "membership changed without quorum");
        }
    }

    boolean healthy() {
        var truth = world.quorumState();
        return simulation.active()
                && truth.voters().size() == world.stateDirectory().spec().members()
                && truth.serving().size() == truth.voters().size()
                && world.config().peers().stream().noneMatch(Peer::learner);
    }

    /// Returns why no safe repair exists, judging by the data on the disks.
    private Optional<String> unrecoverableReason() {
        if (!simulation.active()) {
            return abandonedBootstrap();
        }
        var voters = world.config().voters();
        if (voters.isEmpty()) {
            return Optional.of("all data lost");
        }
        var intact = voters.stream().filter(voter -> holder(voter).isPresent()).count();
        if (intact < voters.size() / 2 + 1) {
            return Optional.of("quorum lost");
        }
        if (voters.stream()
                .flatMap(voter -> holder(voter).flatMap(Machine::data).stream())
                .anyMatch(data -> data.values() != DataDir.Values.RIGHT)) {
            return Optional.of("wrong data");
        }
        var usable = world.machines().stream().filter(this::usable).count();
        return usable < world.stateDirectory().spec().members()
                ? Optional.of("no spare host")
                : Optional.empty();
    }

    /// Gives up on a cluster that lost data or a host before bootstrap finished.
    private Optional<String> abandonedBootstrap() {
        return simulation.commandsFinished() && world.hasPermanentLoss()
                ? Optional.of("never bootstrapped")
                : Optional.empty();
    }

    /// Reruns an interrupted `cluster create`.
    private void createAgain() {
        if (!simulation.active()
                && simulation.commandsFinished()
                && world.now() - lastCommandAt >= COMMAND_INTERVAL) {
            lastCommandAt = world.now();
            remedies.add("create");
            simulation.create();
        }
    }

    private Optional<Machine> holder(Peer voter) {
        return world.machines().stream()
                .filter(at -> !at.lost())
                .filter(at ->
                        at.data()
                                .filter(data -> data.memberId() == voter.id())
                                .filter(data -> !data.corrupt())
                                .isPresent())
                .filter(_ -> world.tainted(voter.id()).isEmpty())
                .findFirst();
    }

    /// Checks whether a host has or can take a member. A host with unidentified data cannot.
    private boolean usable(Machine machine) {
        return !machine.lost() && (machine.data().isEmpty() || machine.record().isPresent());
    }

    private @Nullable ReconcileStatus status() {
        return world.stateDirectory().status();
    }

    private void readRefusal() {
        var note = status();
        if (note == null
                || !note.kind().equals(ReconcileStatus.Kind.REFUSED)
                || world.now() - lastCommandAt < COMMAND_INTERVAL
                || Duration.between(note.since(), world.wall()).abs().compareTo(READ_AFTER) < 0) {
            return;
        }
        var refusal = world.takeRefusal();
        var command = remedy(refusal).or(() -> remedy(note.code()));
        if (command.isPresent()) {
            lastCommandAt = world.now();
            remedies.add(note.code());
            world.log("operator reads %s: %s", note.code(), note.text());
            simulation.command(command.get(), same -> same);
        }
    }

    private Optional<Intent> remedy(String code) {
        return switch (code) {
            case "REMOVED_OUTSIDE", "TOO_MANY_VOTERS", "NO_FREE_HOST", "NOT_APPLIED" ->
                    Optional.of(new Intent.Reconcile());
            case "DATA_LOST",
                    "HOST_UNREACHABLE",
                    "REPLACEMENT_LIMIT",
                    "POSSIBLE_PARTITION",
                    "RECORD_MISMATCH" ->
                    missing()
                            .or(this::unrecorded)
                            .map(id -> new Intent.Replace(id, Optional.empty()));
            case "STRAY_LEARNER" ->
                    world.config().peers().stream()
                            .filter(Peer::learner)
                            .findFirst()
                            .map(learner -> new Intent.Remove(new MemberId(learner.id())));
            case "NOT_STARTED" -> neverStarted().map(Intent.Remove::new);
            case "VOTERS_DOWN" ->
                    neverStarted()
                            .<Intent>map(id -> new Intent.Replace(id, Optional.empty()))
                            .or(() -> remedy("DATA_LOST"))
                            .or(() -> remedy("STOPPED"));
            case "STOPPED", "CRASH_LOOP" ->
                    Optional.of(new Intent.Start(hosts(at -> at.process().isEmpty())));
            case "DRIFT" ->
                    // Restarting a single voter requires accepting the downtime.
                    Optional.of(
                            new Intent.Restart(
                                    hosts(_ -> true), world.config().voters().size() == 1));
            default -> Optional.empty();
        };
    }

    /// Returns the matching hosts that have a member.
    private List<String> hosts(Predicate<Machine> which) {
        return world.machines().stream()
                .filter(at -> at.record().isPresent() && !at.lost())
                .filter(which)
                .map(Machine::name)
                .toList();
    }

    private Optional<MemberId> neverStarted() {
        return world.config().voters().stream()
                .filter(voter -> !voter.started() && holder(voter).isEmpty())
                .findFirst()
                .map(voter -> new MemberId(voter.id()));
    }

    private Optional<MemberId> unrecorded() {
        return world.machines().stream()
                .filter(at -> at.record().isEmpty())
                .flatMap(at -> at.process().stream())
                .findFirst()
                .map(member -> new MemberId(member.id()));
    }

    private Optional<MemberId> missing() {
        return world.config().peers().stream()
                .filter(peer -> holder(peer).isEmpty())
                .findFirst()
                .map(peer -> new MemberId(peer.id()));
    }

    private Outcome outcome(String end) {
        return new Outcome(
                end,
                remedies,
                world.invariants().changes(),
                world.invariants().quarantines(),
                world.invariants().replacements(),
                world.effectiveFaults(),
                world.timeline().events());
    }
}
