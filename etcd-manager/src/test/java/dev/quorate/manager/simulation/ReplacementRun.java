package dev.quorate.manager.simulation;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.ClusterContext;
import dev.quorate.manager.control.ManagedTarget;
import dev.quorate.manager.control.OperationListener;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataTarget;
import dev.quorate.manager.replace.ReplacementPlanner;
import dev.quorate.manager.replace.ReplacementPlanner.Course;
import dev.quorate.manager.replace.SourceChoice;
import dev.quorate.manager.replace.TargetReport;
import dev.quorate.manager.simulation.ModelSource.Snapshot;
import dev.quorate.manager.spec.value.Incarnations;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/// A cluster with a daemon, a writer and a backup store, whose operator replaces its data and
/// otherwise follows Quorate's advice. It accounts for every acknowledged write.
final class ReplacementRun implements AutoCloseable {
    static final Request RESTORE = new Request(Request.Kind.RESTORE, "the first backup");
    private static final Request LATEST = new Request(Request.Kind.RESTORE, "the latest backup");
    private static final int COMMANDS_MAX = 6;
    private static final int BUMP = 10_000;

    private final Simulation simulation;
    private final World world;

    /// The newest backup of each incarnation.
    private final TreeMap<String, Snapshot> backups = new TreeMap<>(Incarnations.ORDER);

    /// The writes that each cluster ID has acknowledged.
    private final Map<Long, BitSet> acknowledged = new HashMap<>();

    private final Snapshot firstBackup;
    private Optional<ErrorCode> refusal = Optional.empty();
    private int commands;

    private record Source(
            String name, Optional<Long> revision, Optional<String> problem, Snapshot content)
            implements SourceChoice.Candidate {
        Source(String name, Snapshot content) {
            this(name, Optional.of(content.revision()), Optional.empty(), content);
        }
    }

    ReplacementRun() {
        var scenario =
                Scenario.scripted(
                        true, 1, Duration.ofMillis(300), Duration.ofSeconds(10), List.of());
        simulation = new Simulation(scenario, BugHooks.NONE, true);
        world = simulation.world();
        world.invariants().allowReplacements();
        world.onAcknowledged((clusterId, write) ->
                acknowledged.computeIfAbsent(clusterId, _ -> new BitSet()).set(write));
        var _ = simulation.runFaultPhase();
        backUp();
        firstBackup = backups.firstEntry().getValue();
        pass(5);
    }

    World world() {
        return world;
    }

    Simulation simulation() {
        return simulation;
    }

    Snapshot firstBackup() {
        return firstBackup;
    }

    void pass(int seconds) {
        world.timeline().runUntil(world.now() + Duration.ofSeconds(seconds).toNanos());
    }

    /// Returns the writes that an incarnation has acknowledged.
    BitSet acknowledgedBy(String incarnation) {
        return (BitSet)
                acknowledged.getOrDefault(EtcdStartup.idOf(incarnation), new BitSet()).clone();
    }

    /// Returns the writes that all incarnations but these have acknowledged.
    BitSet acknowledgedExceptBy(Set<String> incarnations) {
        var writes = (BitSet) world.acknowledged().clone();
        incarnations.forEach(incarnation -> writes.andNot(acknowledgedBy(incarnation)));
        return writes;
    }

    /// Returns the writes that any machine has in place.
    BitSet onAnyDisk() {
        var writes = new BitSet();
        world.machines()
                .forEach(at -> at.data().ifPresent(data -> writes.or(Snapshot.of(data).writes())));
        return writes;
    }

    /// Returns the writes in the newest backup.
    BitSet backedUp() {
        return (BitSet) backups.lastEntry().getValue().writes().clone();
    }

    /// Returns the machines whose members serve clients.
    List<Machine> serving() {
        return world.machines().stream()
                .filter(at -> at.process().filter(world.raft()::serves).isPresent())
                .toList();
    }

    /// Returns the writes that the cluster has now.
    BitSet content() {
        return Snapshot.of(serving().getFirst().data().orElseThrow()).writes();
    }

    String incarnation() {
        return world.stateDirectory().record().incarnation();
    }

    private void backUp() {
        serving().stream()
                .filter(at -> at.record().orElseThrow().incarnation().equals(incarnation()))
                .findFirst()
                .ifPresent(at -> backups.put(incarnation(), Snapshot.of(at.data().orElseThrow())));
    }

    /// Runs only what status and errors suggest, until three members of one incarnation serve.
    void followAdvice() {
        for (var round = 0; round < COMMANDS_MAX; round++) {
            var refused = refusal;
            run((context, target, _) ->
                    DataReplacement.catchUp(
                            context.state(), target.report(), target::report, Set.of()));
            var record = world.stateDirectory().record();
            if (refused.equals(Optional.of(ErrorCode.NO_RECOVERY_SOURCE))) {
                replace(LATEST);
            } else if (refused.equals(Optional.of(ErrorCode.QUORUM_LOST))) {
                replace(Request.RECOVERY);
            } else if (record.state() == State.RESTORING) {
                var last = record.inPlace().orElseThrow().request();
                replace(last.equals(Request.UNKNOWN) ? Request.RECOVERY : last);
            } else {
                pass(20);
                if (healthy()) {
                    return;
                }
                if (serving().isEmpty()) {
                    replace(Request.RECOVERY);
                } else {
                    simulation.command(repair(), same -> same);
                    awaitEnd(simulation::commandsFinished);
                }
            }
        }
        throw new Violation("liveness", "the advice does not lead to a healthy cluster");
    }

    /// Status suggests `member replace` for a voter that is gone, and otherwise `cluster apply`.
    private Intent repair() {
        return serving().getFirst().data().orElseThrow().config().voters().stream()
                .filter(voter ->
                        world.machines().stream()
                                .noneMatch(at ->
                                        at.data()
                                                .filter(data -> data.memberId() == voter.id())
                                                .isPresent()))
                .findFirst()
                .<Intent>map(gone -> new Intent.Replace(new MemberId(gone.id()), Optional.empty()))
                .orElseGet(Intent.Reconcile::new);
    }

    private boolean healthy() {
        var running = world.machines().stream().filter(at -> at.process().isPresent()).toList();
        return running.size() == 3
                && running.equals(serving())
                && running.stream()
                        .allMatch(at ->
                                at.record().orElseThrow().incarnation().equals(incarnation()));
    }

    private interface Command {
        void run(ClusterContext context, DataTarget target, SimulatedProcess program)
                throws IOException, InterruptedException;
    }

    private void run(Command command) {
        var program = new SimulatedProcess(world, "operator-" + ++commands);
        var context = simulation.context(program);
        var options =
                new ManagedTarget.Options(
                        "restore", "ann", Duration.ofMinutes(5), false, OperationListener.none());
        refusal = Optional.empty();
        program.start(() -> {
            try {
                command.run(
                        context,
                        new ManagedTarget(context, world.stateDirectory().spec(), options),
                        program);
            } catch (OperatorException refused) {
                world.log("%s: %s: %s", program.name(), refused.code(), refused.problem());
                refusal = Optional.of(refused.code());
            } catch (IOException failed) {
                world.log("%s: %s", program.name(), String.valueOf(failed.getMessage()));
            }
        });
        awaitEnd(program::dead);
    }

    private void awaitEnd(BooleanSupplier ended) {
        do {
            pass(1);
        } while (!ended.getAsBoolean());
    }

    /// Runs an in-place restore, an undo or a quorum recovery, until it ends or is killed.
    void replace(Request request) {
        world.log("the operator asks for %s", request);
        run((context, target, program) -> replace(request, context.state(), target, program));
    }

    /// Makes the calls of `InPlacePlanner`, whose other work is to read real backups.
    private void replace(
            Request request, ClusterState state, DataTarget target, SimulatedProcess program)
            throws IOException, InterruptedException {
        var found = state.record();
        var _ = DataReplacement.catchUp(state, target.report(), target::report, backups.keySet());
        var record = state.record();
        if (found.state() == State.RESTORING
                && record.state() == State.ACTIVE
                && request.kind() != Request.Kind.RECOVERY) {
            return;
        }
        var report = target.report();
        var course =
                ReplacementPlanner.course(
                        record, report, request, state.hasSnapshot(record.incarnation()));
        if (course == Course.REFUSE) {
            throw DataReplacement.lost(record, true);
        }
        if (course == Course.BEGIN
                && request.kind() == Request.Kind.RECOVERY
                && report.hosts().stream()
                        .anyMatch(at -> at.activity() == TargetReport.Activity.SERVING)) {
            return;
        }
        try (var lock = state.locks().claim(Role.OPERATION, "restore", "ann", Duration.ZERO)) {
            var source =
                    new ModelSource(
                            simulation,
                            program,
                            world.stateDirectory().snapshots().get(record.incarnation()));
            if (course == Course.BEGIN) {
                var _ = new DataReplacement(state, target, source, lock).stopSource(request);
                var content = choose(request, record, target.report());
                long served =
                        Math.max(backups.lastEntry().getValue().revision(), content.revision())
                                + (long) BUMP * commands;
                var backup =
                        new ModelSource(
                                simulation, program, new Snapshot(content.writes(), served));
                var incarnation =
                        Incarnations.after(
                                record.incarnation(), "c-%016x".formatted(commands), world.wall());
                new DataReplacement(state, target, backup, lock)
                        .begin(
                                new DataReplacement.Order(
                                        request,
                                        "restore",
                                        target.plan(incarnation, world.version()),
                                        "",
                                        content.revision(),
                                        served),
                                _ -> {
                                    backup.effect("save the current state", this::backUp);
                                    return Optional.empty();
                                },
                                world::wall);
                source = backup;
            }
            var replacement = new DataReplacement(state, target, source, lock);
            var _ = replacement.run(_ -> {});
            source.effect("back up the restored cluster", this::backUp);
            replacement.finish();
        }
    }

    private Snapshot choose(Request request, ClusterRecord record, TargetReport report) {
        if (request.kind() == Request.Kind.RESTORE) {
            return request.equals(RESTORE) ? firstBackup : backups.lastEntry().getValue();
        }
        var incarnation =
                ReplacementPlanner.source(record, report, request).orElseThrow().incarnation();
        var sources = new ArrayList<Source>();
        for (var copy : report.copiesOf(incarnation)) {
            var machine = world.machine(copy.host());
            copy.quarantine()
                    .map(name -> machine.quarantined().get(Integer.parseInt(name)).data())
                    .orElse(machine.data())
                    .ifPresent(data -> sources.add(new Source(copy.member(), Snapshot.of(data))));
        }
        Optional.ofNullable(backups.get(incarnation))
                .ifPresent(backup -> sources.add(new Source("backup", backup)));
        return SourceChoice.select(sources, Optional.empty())
                .orElseThrow(() -> ErrorCode.NO_RECOVERY_SOURCE.error("no source", "", ""))
                .content();
    }

    @Override
    public void close() {
        simulation.close();
    }
}
