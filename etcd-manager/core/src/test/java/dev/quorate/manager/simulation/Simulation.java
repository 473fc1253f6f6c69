package dev.quorate.manager.simulation;

import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.MemberCertificates;
import dev.quorate.manager.apply.MemberFlags;
import dev.quorate.manager.control.ManagedContext;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.observe.data.DataDiagnosis;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.simulation.Entry.Change;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.JournalEntry;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One simulation run: starts the manager's processes, injects faults, ends them, and checks that
/// the cluster recovers.
final class Simulation implements AutoCloseable {
    private static final Duration RESTART = Duration.ofSeconds(3);

    private final Scenario scenario;
    private final BugHooks hooks;
    private final World world;
    private final ModelDataChecks dataChecks = new ModelDataChecks();
    private final List<SimulatedProcess> daemons = new ArrayList<>();
    private final Map<EtcdVersion, EtcdBinaries> binaries = new HashMap<>();
    private final List<SimulatedProcess> commandProcesses = new ArrayList<>();
    private int commands;
    private boolean over;

    /// @param hooks the planted bug, if any
    Simulation(Scenario scenario, BugHooks hooks, boolean tracing) {
        this.scenario = scenario;
        this.hooks = hooks;
        this.world = new World(scenario, tracing);
        world.onEnd(this::keepRunning);
    }

    World world() {
        return world;
    }

    /// Runs the fault phase and then the recovery phase.
    Outcome run() {
        runFaultPhase().revertAll();
        var outcome = new RecoveryPhase(this, world).await();
        if (scenario.transientOnly() && !outcome.recoveredAutomatically()) {
            throw new Violation(
                    "transient-faults-tolerated",
                    "the cluster did not recover automatically: " + outcome);
        }
        return outcome;
    }

    /// Runs the fault phase only.
    ///
    /// @return the injector, with the faults that are still active
    FaultInjector runFaultPhase() {
        if (scenario.bootstrapped()) {
            bootstrap();
        }
        world.markActive();
        world.startHeartbeats();
        world.timeline().after(Duration.ofSeconds(5), world::write);
        for (var i = 1; i <= scenario.daemons(); i++) {
            startDaemon("daemon-" + i);
        }
        if (!scenario.bootstrapped()) {
            create();
        }
        var faults = new FaultInjector(this, world);
        scenario.schedule().forEach(faults::plan);
        world.timeline().runUntil(scenario.faultPhase().toNanos());
        return faults;
    }

    void startDaemon(String name) {
        var program = new SimulatedProcess(world, name);
        daemons.add(program);
        program.start(
                new DaemonActor(
                        world,
                        program,
                        context(program),
                        this::binaries,
                        () -> hooks.beforeRound(this, program)));
        world.log("%s (pid %d) started", name, program.pid());
    }

    /// Restarts a daemon that has exited, as systemd would.
    private void keepRunning(SimulatedProcess ended) {
        if (!over && daemons.remove(ended)) {
            world.timeline().after(RESTART, () -> startDaemon(ended.name()));
        }
    }

    List<SimulatedProcess> daemons() {
        return List.copyOf(daemons);
    }

    ManagedContext context(SimulatedProcess program) {
        Etcd etcd = hooks.etcd(world, program, new ModelEtcd(world, program));
        Host hosts = hooks.hosts(world, program, new ModelHosts(world, program));
        MemberCertificates certificates = new ModelCertificates(program);
        DataDiagnosis diagnosis = dataChecks.diagnosis(world, program, hosts);
        return new ManagedContext(
                hooks.records(
                        world,
                        program,
                        new ModelClusterState(world, program, world.stateDirectory())),
                new ManagedContext.Subject() {
                    @Override
                    public DataDiagnosis diagnosis() {
                        return diagnosis;
                    }

                    @Override
                    public ManagedSpec spec() {
                        program.enter();
                        return world.stateDirectory().spec();
                    }

                    @Override
                    public String managerUid() {
                        return ModelStateDirectory.MANAGER;
                    }
                },
                etcd,
                hosts,
                program,
                certificates,
                hooks.clock(world, program, new ModelClock(world, program)));
    }

    EtcdBinaries binaries(EtcdVersion version) {
        return binaries.computeIfAbsent(version, Simulation::standIns);
    }

    static EtcdBinaries standIns(EtcdVersion version) {
        var digests = new HashMap<EtcdBinary, Sha256>();
        for (var binary : EtcdBinary.values()) {
            digests.put(binary, new Sha256("0".repeat(64)));
        }
        return new EtcdBinaries(
                version, Path.of("/var/lib/sim/bin"), ReleaseOrigin.CONFIGURED, "", digests);
    }

    /// Starts an operator command.
    void command(Intent intent, UnaryOperator<ManagedSpec> change) {
        var program = new SimulatedProcess(world, "command-" + ++commands);
        commandProcesses.add(program);
        program.start(
                new CommandActor(world, program, context(program), this::binaries, intent, change));
    }

    /// Returns all running manager processes.
    List<SimulatedProcess> programs() {
        return Stream.concat(
                        daemons.stream(), commandProcesses.stream().filter(each -> !each.dead()))
                .toList();
    }

    /// Checks that no command is running.
    boolean commandsFinished() {
        return commandProcesses.stream().allMatch(SimulatedProcess::dead);
    }

    void create() {
        command(creation(), same -> same);
    }

    private Intent creation() {
        var spec = scenario.spec();
        return new Intent.Create(
                Scenario.INCARNATION,
                IntStream.range(0, spec.members())
                        .mapToObj(i -> new Placement(spec.hosts().get(i).name(), memberName(i + 1)))
                        .toList());
    }

    /// Journals a cluster creation by a daemon, which violates an invariant.
    void createAs(SimulatedProcess daemon) {
        world.invariants()
                .journaled(
                        daemon,
                        "bootstrap",
                        new JournalEntry(
                                1,
                                1,
                                1,
                                world.wall(),
                                JournalEntry.Type.OPENED,
                                Optional.of(creation()),
                                Optional.empty(),
                                "",
                                Map.of(),
                                Optional.empty()));
    }

    static String memberName(int number) {
        return Scenario.NAME + "-" + number;
    }

    /// Sets up the state that `cluster create` would leave, without running it.
    private void bootstrap() {
        var spec = scenario.spec();
        var members = IntStream.range(0, spec.members()).mapToObj(world.machines()::get).toList();
        var clusterId = EtcdStartup.idOf(Scenario.INCARNATION.text());
        var certificates = new ModelCertificates(new SimulatedProcess(world, "bootstrap"));
        var placements = new ArrayList<Placement>();
        for (var machine : members) {
            var name = memberName(machine.index() + 1);
            placements.add(new Placement(machine.name(), name));
            var data = DataDir.empty(idOf(machine), clusterId);
            data.raiseTerm(1);
            for (var other : members) {
                data.append(1, new Change.Add(peer(other)));
                data.commitNext();
            }
            machine.write(
                    new MemberRecord(
                            ModelStateDirectory.MANAGER,
                            Scenario.NAME,
                            "uid-1",
                            Scenario.INCARNATION,
                            name,
                            Optional.of(new MemberId(data.memberId())),
                            Optional.of(clusterId),
                            MemberRecord.State.JOINED,
                            world.wall()));
            machine.run(
                    new Member(machine, data, name, 0),
                    false,
                    MemberFlags.running(spec, machine.spec(), name, certificates));
        }
        journalCreation(placements, members, clusterId);
    }

    private static long idOf(Machine machine) {
        return EtcdStartup.idOf(machine.spec().peerUrl() + Scenario.INCARNATION);
    }

    private static Peer peer(Machine machine) {
        return new Peer(
                idOf(machine),
                memberName(machine.index() + 1),
                machine.spec().peerUrl(),
                machine.spec().clientUrl(),
                false,
                "bootstrap");
    }

    private void journalCreation(
            List<Placement> placements, List<Machine> members, long clusterId) {
        var id = "20260101T000000.000Z-create";
        var intent = new Intent.Create(Scenario.INCARNATION, placements);
        note(id, JournalEntry.Type.OPENED, Optional.of(intent), Optional.empty());
        for (var machine : members) {
            note(
                    id,
                    JournalEntry.Type.DONE,
                    Optional.empty(),
                    Optional.of(
                            new PlanStep.StartMember(
                                    machine.name(),
                                    memberName(machine.index() + 1),
                                    new PlanStep.StartMode.Resume())));
            note(
                    id,
                    JournalEntry.Type.DONE,
                    Optional.empty(),
                    Optional.of(
                            new dev.quorate.manager.plan.model.PlanStep.RecordMemberId(
                                    machine.name(),
                                    memberName(machine.index() + 1),
                                    new MemberId(idOf(machine)),
                                    clusterId)));
        }
        note(id, JournalEntry.Type.CLOSED, Optional.empty(), Optional.empty());
    }

    private void note(
            String id,
            JournalEntry.Type type,
            Optional<Intent> intent,
            Optional<dev.quorate.manager.plan.model.PlanStep> step) {
        boolean ends = type == JournalEntry.Type.DONE || type == JournalEntry.Type.CLOSED;
        Optional<JournalEntry.Outcome> outcome =
                ends ? Optional.of(JournalEntry.Outcome.DONE) : Optional.empty();
        world.stateDirectory()
                .append(
                        id,
                        new JournalEntry(
                                1,
                                1,
                                1,
                                world.wall(),
                                type,
                                intent,
                                step,
                                "",
                                Map.of(
                                        "person",
                                        "ann",
                                        "version",
                                        scenario.spec().version().toString(),
                                        "command",
                                        "cluster create c",
                                        "members",
                                        Integer.toString(scenario.spec().members())),
                                outcome));
    }

    /// Checks whether bootstrap has finished.
    boolean active() {
        return world.stateDirectory().record().state() == ClusterRecord.State.ACTIVE;
    }

    @Override
    public void close() {
        over = true;
        world.timeline().close();
    }
}
