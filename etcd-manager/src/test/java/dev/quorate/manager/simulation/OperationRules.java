package dev.quorate.manager.simulation;

import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.Role;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/// Rules of operations (I-O, I-P, I-R, I-Q4): who may act, what is announced first, what is done
/// unasked, and what has to be said where nothing is done.
final class OperationRules {
    private static final long HOUR = Duration.ofHours(1).toNanos();
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    /// Six, and as many again for each time when the clock was set forth.
    private static final int RESTARTS_MAX = 20;

    private final World world;
    private final Map<String, Intent> intents = new HashMap<>();
    private final Map<String, Integer> targets = new HashMap<>();
    private final Map<Program, Pending> pending = new HashMap<>();
    private final Map<String, List<Long>> restarts = new HashMap<>();
    private final Set<String> stopped = new HashSet<>();
    private long membershipEpoch;

    /// A step that was announced in the journal.
    private record Pending(String operation, PlanStep step) {}

    OperationRules(World world) {
        this.world = world;
    }

    /// What is counted is in the journal: without it nobody can know of it.
    void forgetCounts() {
        restarts.clear();
        stopped.clear();
    }

    long membershipEpoch() {
        return membershipEpoch;
    }

    /// I-Q4: whoever was overtaken changes nothing any more, but by the call that was under way.
    void stillActs(Program program) {
        for (var role : Role.values()) {
            var slot = world.cabinet().slot(role);
            if (slot.heldBefore(program) && !slot.heldBy(program) && !program.underWay()) {
                throw new Violation(
                        "I-Q4 one actor",
                        "%s goes on and no longer holds %s".formatted(program.name(), role));
            }
        }
    }

    /// I-P: what a person has paused or maintains stays as it is; a look that was begun before does
    /// not count.
    void heedsOrders(Program program) {
        var pause = world.cabinet().orders().pause();
        if (pause.isPresent()
                && pending.containsKey(program)
                && healing(program)
                && world.pausedSince() < program.seen().at()) {
            throw new Violation(
                    "I-P a pause is heeded",
                    "%s: %s".formatted(program.name(), pending.get(program)));
        }
        var announced = pending.get(program);
        if (announced != null && program.name().startsWith("daemon") && !program.underWay()) {
            subject(announced.step())
                    .filter(at -> at.maintainedSince() < program.seen().at())
                    .ifPresent(at -> {
                        throw new Violation(
                                "I-P maintenance is heeded",
                                "%s: %s, and %s is in maintenance"
                                        .formatted(program.name(), announced, at.name()));
                    });
        }
    }

    /// The machine whose member a step ends, begins or replaces.
    private Optional<Machine> subject(PlanStep step) {
        return switch (step) {
            case PlanStep.StartMember start -> carrier(start.host(), start.member());
            case PlanStep.StopMember stop -> carrier(stop.host(), stop.member());
            case PlanStep.QuarantineData aside -> carrier(aside.host(), aside.member());
            case PlanStep.RemoveMember remove ->
                    world.machines().stream()
                            .filter(at ->
                                    at.record()
                                            .flatMap(IdentityRecord::memberId)
                                            .filter(remove.id()::equals)
                                            .isPresent())
                            .findFirst();
            case PlanStep.PrepareHost _,
                    PlanStep.PrepareHostForRestore _,
                    PlanStep.InstallRestoredData _,
                    PlanStep.RecordMemberId _,
                    PlanStep.AddLearner _,
                    PlanStep.PromoteLearner _,
                    PlanStep.MoveLeader _ ->
                    Optional.empty();
        };
    }

    /// The host may have another place in the specification by now, and a name may have been given
    /// twice where the journal was lost.
    private Optional<Machine> carrier(String host, String member) {
        return world.machines().stream()
                .filter(at -> at.carries(member))
                .max(Comparator.comparing(at -> world.cabinet().nameOf(at).equals(host)));
    }

    /// I-O7: what is ended or taken away on a machine is the member that the step names.
    void aimed(Program program, Machine at, Class<? extends PlanStep> kind, String what) {
        var step = announced(program, kind, what);
        if (!program.underWay()
                && at.record().isPresent()
                && subject(step).filter(meant -> meant != at).isPresent()) {
            throw new Violation(
                    "I-O7 a step meets the member that it names",
                    "%s on %s: %s".formatted(program.name(), at.name(), step));
        }
    }

    /// While etcd refuses every write, nobody is told that all is well.
    void concluded(Program program) {
        var note = world.cabinet().note();
        if (note == null || !note.kind().equals("healthy")) {
            return;
        }
        for (var alarm : world.alarms()) {
            if (program.seen().at() - alarm.at() > MINUTE) {
                throw new Violation(
                        "alarms are told", "%s says: %s".formatted(alarm.told(), note.text()));
            }
        }
    }

    void journalled(Program program, String operation, JournalEntry entry) {
        switch (entry.type()) {
            case OPENED -> {
                var intent = entry.intent().orElseThrow();
                if (program.name().startsWith("daemon") && !(intent instanceof Intent.Repair)) {
                    throw new Violation(
                            "I-O4 nothing is founded unasked",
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
                    "I-Q9 an operation keeps its own number",
                    "%s wanted %d voters and ends with %d"
                            .formatted(operation, targets.get(operation), entry.voters().size()));
        }
    }

    /// Where a person has helped, it begins anew.
    private void starting(Program program, PlanStep.StartMember start) {
        if (!healing(program)) {
            restarts.remove(start.host());
            stopped.remove(start.member());
        } else if (stopped.contains(start.member())) {
            throw new Violation(
                    "I-P who was stopped stays so", "%s: %s".formatted(program.name(), start));
        } else if (start.mode() instanceof PlanStep.StartMode.Resume) {
            restarting(start.host());
        }
    }

    /// I-R: one that ends again and again is not started without end.
    private void restarting(String host) {
        var times = restarts.computeIfAbsent(host, _ -> new ArrayList<>());
        times.removeIf(at -> world.now() - at > HOUR);
        times.add(world.now());
        if (times.size() > RESTARTS_MAX) {
            throw new Violation(
                    "I-R so many restarts an hour",
                    "%s was started %d times within the hour".formatted(host, times.size()));
        }
    }

    /// The step of this kind that the journal announces; a violation when it announces none.
    PlanStep announced(Program program, Class<? extends PlanStep> kind, String what) {
        var announced = pending.get(program);
        if (announced == null || !kind.isInstance(announced.step())) {
            throw new Violation(
                    "I-O2 the intent is durable before the effect",
                    "%s: %s was not announced".formatted(program.name(), what));
        }
        return announced.step();
    }

    /// Whether an operation takes away what removed members have left: those that only start and
    /// stop processes do not.
    boolean clears(String operation) {
        var intent = intents.get(operation);
        return !(intent instanceof Intent.Start
                || intent instanceof Intent.Stop
                || intent instanceof Intent.Restart);
    }

    /// What a program is about, while a step of it is under way.
    Optional<Intent> intent(Program program) {
        return Optional.ofNullable(pending.get(program))
                .map(announced -> intents.get(announced.operation()));
    }

    /// How many voters the operation of a program was begun for, whatever was written since.
    int wanted(Program program) {
        return Optional.ofNullable(pending.get(program))
                .flatMap(announced -> Optional.ofNullable(targets.get(announced.operation())))
                .orElseGet(world.cabinet()::wanted);
    }

    boolean healing(Program program) {
        return intent(program).filter(Intent.Repair.class::isInstance).isPresent();
    }
}
