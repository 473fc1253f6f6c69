package dev.quorate.manager.simulation;

import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.ReconcileStatus;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Checks the invariants of operations: locking, journaling, limits on automatic repair, and status
/// reporting.
final class OperationInvariants {
    private static final long HOUR = Duration.ofHours(1).toNanos();
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    /// Allows six restarts, plus six for each forward clock jump.
    private static final int RESTARTS_MAX = 20;

    private final World world;
    private final Map<String, Intent> intents = new HashMap<>();
    private final Map<String, Integer> targets = new HashMap<>();
    private final Map<SimulatedProcess, Pending> pending = new HashMap<>();
    private final Map<String, List<Long>> restarts = new HashMap<>();
    private final Set<String> stopped = new HashSet<>();
    private final Map<Machine, Long> defragmentedUntil = new LinkedHashMap<>();
    private long membershipEpoch;

    /// A step whose intent is in the journal.
    private record Pending(String operation, PlanStep step) {}

    OperationInvariants(World world) {
        this.world = world;
    }

    /// Resets the counts after the journal, where the manager keeps them, was lost.
    void forgetCounts() {
        restarts.clear();
        stopped.clear();
    }

    /// Checks that no two members are defragmented at once, even by different processes.
    void defragmenting(SimulatedProcess program, Machine machine) {
        defragmentedUntil.forEach((other, until) -> {
            if (other != machine
                    && world.now() < until
                    && !program.inFlight()
                    && other.process().filter(member -> !member.responds()).isPresent()) {
                throw new Violation(
                        "one-defragmentation-at-a-time",
                        "%s defragments %s while %s is blocked"
                                .formatted(program.name(), machine.name(), other.name()));
            }
        });
        defragmentedUntil.put(machine, world.now() + ModelEtcd.DEFRAGMENTATION.toNanos());
    }

    long membershipEpoch() {
        return membershipEpoch;
    }

    /// Checks that a process that lost its lock changes nothing, except through a call already in
    /// flight.
    void checkHoldsLock(SimulatedProcess program) {
        for (var role : Role.values()) {
            var slot = world.stateDirectory().slot(role);
            if (slot.heldBefore(program) && !slot.heldBy(program) && !program.inFlight()) {
                throw new Violation(
                        "single-lock-holder",
                        "%s continues after losing the %s lock".formatted(program.name(), role));
            }
        }
    }

    /// Checks that the daemon respects pauses and maintenance that began before its last probe.
    void checkSuspensions(SimulatedProcess program) {
        var pause = world.stateDirectory().suspensions().pause();
        if (pause.isPresent()
                && pending.containsKey(program)
                && isRepair(program)
                && world.pausedSince() < program.seen().at()) {
            throw new Violation(
                    "pause-respected", "%s: %s".formatted(program.name(), pending.get(program)));
        }
        var announced = pending.get(program);
        if (announced != null && program.name().startsWith("daemon") && !program.inFlight()) {
            subject(announced.step())
                    .filter(at -> at.maintainedSince() < program.seen().at())
                    .ifPresent(at -> {
                        throw new Violation(
                                "maintenance-respected",
                                "%s: %s while %s is in maintenance"
                                        .formatted(program.name(), announced, at.name()));
                    });
        }
    }

    /// Returns the machine whose member a step starts, stops or replaces.
    private Optional<Machine> subject(PlanStep step) {
        return switch (step) {
            case PlanStep.StartMember start -> carrier(start.host(), start.member());
            case PlanStep.StopMember stop -> carrier(stop.host(), stop.member());
            case PlanStep.QuarantineData quarantine ->
                    carrier(quarantine.host(), quarantine.member());
            case PlanStep.RemoveMember remove ->
                    world.machines().stream()
                            .filter(at ->
                                    at.record()
                                            .flatMap(MemberRecord::memberId)
                                            .filter(remove.id()::equals)
                                            .isPresent())
                            .findFirst();
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.RecordMemberId _,
                    PlanStep.AddLearner _,
                    PlanStep.PromoteLearner _,
                    PlanStep.CertificateStep _,
                    PlanStep.DatabaseStep _,
                    PlanStep.SetDowngrade _,
                    PlanStep.MoveLeader _ ->
                    Optional.empty();
        };
    }

    /// Finds a member's machine. The host may have moved in the spec, and a member name may have
    /// been reused after the journal was lost.
    private Optional<Machine> carrier(String host, String member) {
        return world.machines().stream()
                .filter(at -> at.hosts(member))
                .max(Comparator.comparing(at -> world.stateDirectory().nameOf(at).equals(host)));
    }

    /// Checks that a stop or quarantine affects the member that the step names.
    void checkTarget(
            SimulatedProcess program, Machine at, Class<? extends PlanStep> kind, String what) {
        var step = announced(program, kind, what);
        if (!program.inFlight()
                && at.record().isPresent()
                && subject(step).filter(meant -> meant != at).isPresent()) {
            throw new Violation(
                    "step-targets-named-member",
                    "%s on %s: %s".formatted(program.name(), at.name(), step));
        }
    }

    /// Checks that the daemon does not report a healthy cluster while an alarm blocks writes.
    void afterRound(SimulatedProcess program) {
        var note = world.stateDirectory().status();
        if (note == null || !note.kind().equals(ReconcileStatus.Kind.HEALTHY)) {
            return;
        }
        for (var alarm : world.alarms()) {
            if (program.seen().at() - alarm.at() > MINUTE) {
                throw new Violation(
                        "alarms-reported",
                        "%sis active, but the status is: %s"
                                .formatted(alarm.describe(), note.text()));
            }
        }
    }

    void journaled(SimulatedProcess program, String operation, JournalEntry entry) {
        switch (entry.type()) {
            case OPENED -> {
                var intent = entry.intent().orElseThrow();
                if (program.name().startsWith("daemon") && !(intent instanceof Intent.Repair)) {
                    throw new Violation(
                            "no-automatic-bootstrap",
                            "%s opens %s".formatted(program.name(), intent));
                }
                intents.put(operation, intent);
                entry.members().ifPresent(members -> targets.put(operation, members));
            }
            case INTENT -> {
                var step = entry.step().orElseThrow();
                pending.put(program, new Pending(operation, step));
                if (step.changesMembership()) {
                    membershipEpoch = Math.max(membershipEpoch, entry.epoch());
                }
                if (step instanceof PlanStep.StartMember start) {
                    starting(program, start);
                }
                if (step instanceof PlanStep.StopMember stop
                        && intents.get(operation) instanceof Intent.Stop) {
                    stopped.add(stop.member());
                }
            }
            case DONE, FAILED, CLOSED -> pending.remove(program);
        }
        if (!entry.voters().isEmpty()
                && intents.get(operation) instanceof Intent.Reconcile
                && !Objects.equals(targets.get(operation), entry.voters().size())) {
            throw new Violation(
                    "member-count-per-operation",
                    "%s ends with the wrong voter count (target %d, actual %d)"
                            .formatted(operation, targets.get(operation), entry.voters().size()));
        }
    }

    /// Checks a start. A manual start resets the restart count.
    private void starting(SimulatedProcess program, PlanStep.StartMember start) {
        if (!isRepair(program)) {
            restarts.remove(start.host());
            stopped.remove(start.member());
        } else if (stopped.contains(start.member())) {
            throw new Violation("stop-respected", "%s: %s".formatted(program.name(), start));
        } else if (start.mode() instanceof PlanStep.StartMode.Resume) {
            restarting(start.host());
        }
    }

    /// Checks that a crash-looping member is not restarted without limit.
    private void restarting(String host) {
        var times = restarts.computeIfAbsent(host, _ -> new ArrayList<>());
        times.removeIf(at -> world.now() - at > HOUR);
        times.add(world.now());
        if (times.size() > RESTARTS_MAX) {
            throw new Violation(
                    "restart-limit",
                    "%s was started %d times within an hour".formatted(host, times.size()));
        }
    }

    /// Returns the journaled step, which must be of this kind.
    PlanStep announced(SimulatedProcess program, Class<? extends PlanStep> kind, String what) {
        var announced = pending.get(program);
        if (announced == null || !kind.isInstance(announced.step())) {
            throw new Violation(
                    "journal-before-effect",
                    "%s: %s was not journaled first".formatted(program.name(), what));
        }
        return announced.step();
    }

    /// Checks whether an operation cleans up after removed members. Start, stop and restart do not.
    boolean clears(String operation) {
        var intent = intents.get(operation);
        return !(intent instanceof Intent.Defragment
                || intent instanceof Intent.RotateCa
                || intent instanceof Intent.Start
                || intent instanceof Intent.Stop
                || intent instanceof Intent.Restart
                || intent instanceof Intent.Rollout);
    }

    /// Returns the intent of a process that has a step in progress.
    Optional<Intent> intent(SimulatedProcess program) {
        return Optional.ofNullable(pending.get(program))
                .map(announced -> intents.get(announced.operation()));
    }

    /// Returns the target voter count of a process's operation, ignoring later edits of the spec.
    int wanted(SimulatedProcess program) {
        return Optional.ofNullable(pending.get(program))
                .flatMap(announced -> Optional.ofNullable(targets.get(announced.operation())))
                .orElseGet(world.stateDirectory()::wanted);
    }

    boolean isRepair(SimulatedProcess program) {
        return intent(program).filter(Intent.Repair.class::isInstance).isPresent();
    }
}
