package dev.quorate.manager.simulation;

import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.RemediationState.Maintenance;
import dev.quorate.manager.plan.model.RemediationState.Pause;
import dev.quorate.manager.plan.model.RemediationState.Suspensions;
import dev.quorate.manager.simulation.World.ActiveAlarm;
import dev.quorate.manager.simulation.World.CrashPoint;
import dev.quorate.manager.simulation.World.RequestFault;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.LockManager.Role;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;

/// Injects faults and reverts them when they expire.
final class FaultInjector {
    /// The delay after which a resize is in progress.
    private static final Duration RESIZE_IN_PROGRESS = Duration.ofSeconds(1);

    private final Simulation simulation;
    private final World world;
    private final SpecFile file;
    private final ExternalOperator externalOperator;
    private final List<Runnable> reverts = new ArrayList<>();
    private final List<String> stopped = new ArrayList<>();
    private boolean setBack;
    private boolean reverting;

    FaultInjector(Simulation simulation, World world) {
        this.simulation = simulation;
        this.world = world;
        this.file = new SpecFile(world);
        this.externalOperator = new ExternalOperator(world);
    }

    void plan(Fault fault) {
        if (fault.kind() == Fault.Kind.DATA_ROLLBACK) {
            var machine = world.machines().get(fault.machine());
            world.timeline().after(fault.at().minus(fault.lasting()), machine::copyData);
        }
        if (fault.kind() == Fault.Kind.STATE_ROLLBACK) {
            world.timeline()
                    .after(
                            fault.at().minus(fault.lasting()),
                            () -> world.stateDirectory().saveCopy());
        }
        world.timeline().after(fault.at(), () -> begin(fault));
    }

    private void begin(Fault fault) {
        world.log("--- %s", fault.describe().strip());
        if (hasEffect(fault)) {
            world.countEffectiveFault();
        }
        inject(fault);
        world.markActive();
    }

    /// Checks whether a fault has any effect. For example, killing a stopped member or isolating a
    /// single member has none.
    private boolean hasEffect(Fault fault) {
        var member =
                Optional.of(fault.machine())
                        .filter(machine -> machine >= 0)
                        .flatMap(machine -> world.machines().get(machine).process());
        return switch (fault.kind()) {
            case KILL, FREEZE, FOREIGN_ETCD_ON_PORT -> member.isPresent();
            case ALARM_NOSPACE, ALARM_CORRUPT -> member.filter(world.raft()::serves).isPresent();
            case CUT_PEERS, CUT_PEERS_ONE_WAY, SLOW_PEERS, LOSSY_PEERS, ISOLATE ->
                    member.isPresent() && world.config().peers().size() > 1;
            case HOSTS_SWAPPED ->
                    fault.machine() != fault.other()
                            && (member.isPresent()
                                    || world.machines().get(fault.other()).process().isPresent());
            default -> true;
        };
    }

    private void lasting(Fault fault, Runnable begin, Runnable end) {
        begin.run();
        var once =
                new Runnable() {
                    private boolean done;

                    @Override
                    public void run() {
                        if (!done) {
                            done = true;
                            world.log("--- ended: %s", fault.describe().strip());
                            end.run();
                            world.markActive();
                        }
                    }
                };
        reverts.add(once);
        world.timeline().after(fault.lasting(), once);
    }

    private void inject(Fault fault) {
        var machine = fault.machine() < 0 ? null : world.machines().get(fault.machine());
        var at = fault.machine();
        var to = fault.other();
        var network = world.network();
        var nanos = Duration.ofMillis(fault.amount()).toNanos();
        switch (fault.kind()) {
            case KILL -> of(machine).kill();
            case FREEZE -> lasting(fault, of(machine)::freeze, of(machine)::thaw);
            case REBOOT -> lasting(fault, of(machine)::goDown, of(machine)::comeUp);
            case DISK_FULL -> lasting(fault, of(machine)::fillDisk, of(machine)::freeDisk);
            case DISK_SLOW ->
                    lasting(
                            fault,
                            () -> of(machine).slowDisk(nanos),
                            () -> of(machine).slowDisk(-nanos));
            case ALARM_NOSPACE -> raise(fault, of(machine), "NOSPACE");
            case ALARM_CORRUPT -> raise(fault, of(machine), "CORRUPT");
            case CRASH_LOOP -> {
                of(machine).kill();
                lasting(fault, () -> of(machine).loopCrashes(1), () -> of(machine).loopCrashes(-1));
            }
            case FOREIGN_ETCD_ON_PORT -> {
                of(machine).kill();
                var foreignEtcd = ForeignEtcd.on(of(machine), fault.amount() > 0, world.now());
                lasting(
                        fault,
                        () -> of(machine).listen(foreignEtcd),
                        () -> of(machine).closePort(foreignEtcd));
            }
            case CUT_PEERS -> lasting(fault, () -> cutBoth(at, to, 1), () -> cutBoth(at, to, -1));
            case CUT_PEERS_ONE_WAY ->
                    lasting(
                            fault,
                            () -> network.cutPeers(at, to, 1),
                            () -> network.cutPeers(at, to, -1));
            case SLOW_PEERS ->
                    lasting(fault, () -> slowBoth(at, to, nanos), () -> slowBoth(at, to, -nanos));
            case LOSSY_PEERS -> lose(fault, by -> cutBoth(at, to, by));
            case ISOLATE -> lasting(fault, () -> isolate(at, 1), () -> isolate(at, -1));
            case MANAGER_LOSES_HOST ->
                    lasting(fault, () -> loseHost(at, 1), () -> loseHost(at, -1));
            case MANAGER_LOSES_CLIENT_PORT ->
                    lasting(fault, () -> network.cutClient(at, 1), () -> network.cutClient(at, -1));
            case SLOW_CLIENT_PORT ->
                    lasting(
                            fault,
                            () -> network.slowClient(at, nanos),
                            () -> network.slowClient(at, -nanos));
            case LOSSY_CLIENT_PORT -> lose(fault, by -> network.cutClient(at, by));
            case MANAGER_LOSES_HOST_ACCESS ->
                    lasting(
                            fault,
                            () -> network.cutManagement(at, 1),
                            () -> network.cutManagement(at, -1));
            case MANAGER_LOSES_ALL -> lasting(fault, () -> loseAll(1), () -> loseAll(-1));
            case CLOCK_JUMP -> world.jumpClock(Duration.ofSeconds(fault.amount()));
            case UNMOUNT -> lasting(fault, of(machine)::unmount, of(machine)::mount);
            case WIPE -> of(machine).wipe(false);
            case WIPE_WHILE_RUNNING -> of(machine).wipe(true);
            case CORRUPT -> of(machine).corrupt();
            case HOST_LOST -> of(machine).lose();
            case MANAGER_KILLED -> simulation.daemons().forEach(SimulatedProcess::kill);
            case MANAGER_STOPPED -> simulation.daemons().forEach(SimulatedProcess::requestStop);
            case MANAGER_KILLED_BEFORE_EFFECT ->
                    world.plan(new CrashPoint(fault.amount(), true, Duration.ZERO));
            case MANAGER_KILLED_AFTER_EFFECT ->
                    world.plan(new CrashPoint(fault.amount(), false, Duration.ZERO));
            case MANAGER_FROZEN ->
                    processesToFreeze().forEach(program -> program.freeze(fault.lasting()));
            case MANAGER_FROZEN_AT_EFFECT ->
                    world.plan(new CrashPoint(fault.amount(), true, fault.lasting()));
            case MANAGER_DISK_FULL ->
                    lasting(
                            fault,
                            () -> world.stateDirectory().fill(1),
                            () -> world.stateDirectory().fill(-1));
            case DATA_ROLLBACK -> setBack(of(machine));
            case OBSERVATIONS_LOST -> {
                // A rollback is undetectable if the recorded indexes are lost too.
                if (!setBack) {
                    world.stateDirectory().loseObservations();
                }
            }
            case JOURNAL_LOST -> {
                world.stateDirectory().loseJournal();
                world.invariants().forgetCounts();
            }
            case STATE_ROLLBACK -> {
                if (world.stateDirectory().rollBack()) {
                    simulation.programs().forEach(SimulatedProcess::kill);
                    world.invariants().forgetCounts();
                    resetSuspensions(world.stateDirectory().suspensions());
                }
            }
            case REQUEST_LOST ->
                    world.plan(new RequestFault(RequestFault.Kind.REQUEST_LOST, Duration.ZERO));
            case RESPONSE_LOST ->
                    world.plan(new RequestFault(RequestFault.Kind.RESPONSE_LOST, Duration.ZERO));
            case REQUEST_DELAYED ->
                    world.plan(new RequestFault(RequestFault.Kind.DELAYED, fault.lasting()));
            case HOSTS_SWAPPED -> {
                lasting(fault, () -> file.swapHosts(at, to), () -> file.revert(file.members()));
                if (fault.amount() > 0) {
                    restartAll();
                }
            }
            case SPEC_EDITED -> {
                resize(fault.amount() == 0 ? 2 : -2);
                world.timeline().after(RESIZE_IN_PROGRESS, () -> edit(fault));
            }
            case EXTERNAL_ADD -> externalOperator.adds(fault.amount());
            case EXTERNAL_REMOVE -> member(fault.amount()).ifPresent(externalOperator::removes);
            case EXTERNAL_REPLACE ->
                    externalOperator.replaces(of(machine), Duration.ofMinutes(fault.amount()));
            case PAUSED -> lasting(fault, this::pause, this::resume);
            case MAINTENANCE -> maintain(fault, of(machine));
            case COMMAND_RESTART -> restartOrRotate(fault);
            case COMMAND_REPLACE ->
                    member(fault.amount())
                            .ifPresent(id ->
                                    simulation.command(
                                            new Intent.Replace(id, Optional.empty()),
                                            same -> same));
            case COMMAND_DEFRAG ->
                    simulation.command(new Intent.Defragment(0, 1, true), same -> same);
            case COMMAND_GROW -> resize(2);
            case COMMAND_SHRINK -> resize(-2);
            case COMMAND_MOVE_LEADER ->
                    world.raft().members().stream()
                            .filter(Member::leads)
                            .findFirst()
                            .ifPresent(leader ->
                                    simulation.command(
                                            new Intent.MoveLeader(
                                                    new MemberId(leader.id()), Optional.empty()),
                                            same -> same));
            case COMMAND_STOP -> {
                stopped.add(of(machine).name());
                simulation.command(
                        new Intent.Stop(List.of(world.stateDirectory().nameOf(of(machine))), false),
                        same -> same);
            }
        }
    }

    /// Selects the processes to freeze: the active one of two daemons, so that the other takes
    /// over, or else all of them.
    private List<SimulatedProcess> processesToFreeze() {
        var watching =
                simulation.daemons().stream()
                        .filter(world.stateDirectory().slot(Role.LEADER)::heldBy)
                        .toList();
        return simulation.daemons().size() > 1 && !watching.isEmpty()
                ? watching
                : simulation.programs();
    }

    /// Rolls back only to a copy older than the member's last recorded index. A newer copy is
    /// undetectable.
    private void setBack(Machine machine) {
        var seen = world.stateDirectory().indexes();
        var old =
                machine.copy()
                        .filter(copy ->
                                copy.lastIndex()
                                        < seen.getOrDefault(new MemberId(copy.memberId()), 0L));
        if (old.isPresent()) {
            setBack = true;
            machine.rollBack(old.get());
        }
    }

    private static Machine of(@org.jspecify.annotations.Nullable Machine machine) {
        if (machine == null) {
            throw new IllegalArgumentException("this fault requires a machine");
        }
        return machine;
    }

    /// Raises an alarm if the member is serving, because alarms go through the log.
    private void raise(Fault fault, Machine machine, String name) {
        machine.process()
                .filter(world.raft()::serves)
                .map(member -> new ActiveAlarm(raiser(member, name), name, world.now()))
                .ifPresent(alarm ->
                        lasting(
                                fault,
                                () -> world.alarms().add(alarm),
                                () -> world.alarms().remove(alarm)));
    }

    /// Before 3.6, etcd's compaction hash check names no member.
    private MemberId raiser(Member member, String alarm) {
        return alarm.equals("CORRUPT") && world.version().minor() < 6
                ? MemberId.NONE
                : new MemberId(member.id());
    }

    private void lose(Fault fault, IntConsumer cut) {
        var link = new LossyLink(world, fault.amount(), cut);
        lasting(fault, link::toggle, link::restore);
    }

    private void slowBoth(int one, int other, long nanos) {
        world.network().slowPeers(one, other, nanos);
        world.network().slowPeers(other, one, nanos);
    }

    private void cutBoth(int one, int other, int by) {
        world.network().cutPeers(one, other, by);
        world.network().cutPeers(other, one, by);
    }

    private void isolate(int machine, int by) {
        for (var other = 0; other < world.machines().size(); other++) {
            if (other != machine) {
                cutBoth(machine, other, by);
            }
        }
    }

    private void loseHost(int machine, int by) {
        world.network().cutClient(machine, by);
        world.network().cutManagement(machine, by);
    }

    private void loseAll(int by) {
        for (var machine = 0; machine < world.machines().size(); machine++) {
            loseHost(machine, by);
        }
    }

    private Optional<MemberId> member(int number) {
        var voters = world.config().voters();
        return voters.isEmpty()
                ? Optional.empty()
                : Optional.of(new MemberId(voters.get(number % voters.size()).id()));
    }

    private void pause() {
        world.pauseBegins();
        var orders = world.stateDirectory().suspensions();
        world.stateDirectory()
                .write(
                        new Suspensions(
                                Optional.of(new Pause("rack inspection", "ann", world.wall())),
                                orders.maintenance()));
    }

    private void resume() {
        world.stateDirectory()
                .write(
                        new Suspensions(
                                Optional.empty(),
                                world.stateDirectory().suspensions().maintenance()));
    }

    /// Aligns the model with a replaced set of pauses and maintenance windows: newer ones are lost
    /// and ended ones are active again.
    private void resetSuspensions(Suspensions orders) {
        world.pauseBegins();
        for (var machine : world.machines()) {
            machine.maintain(
                    orders.maintenance().values().stream()
                                    .anyMatch(order -> order.member().equals(memberOn(machine)))
                            ? world.now()
                            : Long.MAX_VALUE);
        }
    }

    private static String memberOn(Machine machine) {
        return machine.record().map(MemberRecord::member).orElse(machine.name());
    }

    private void maintain(Fault fault, Machine machine) {
        var host = world.stateDirectory().nameOf(machine);
        lasting(
                fault,
                () -> {
                    machine.maintain(world.now());
                    var all = new HashMap<>(world.stateDirectory().suspensions().maintenance());
                    all.put(
                            host,
                            new Maintenance(
                                    memberOn(machine),
                                    "ann",
                                    world.wall(),
                                    world.wall().plus(Duration.ofDays(30))));
                    world.stateDirectory()
                            .write(
                                    new Suspensions(
                                            world.stateDirectory().suspensions().pause(), all));
                },
                () -> {
                    machine.maintain(Long.MAX_VALUE);
                    Map<String, Maintenance> all =
                            new HashMap<>(world.stateDirectory().suspensions().maintenance());
                    all.remove(host);
                    world.stateDirectory()
                            .write(
                                    new Suspensions(
                                            world.stateDirectory().suspensions().pause(), all));
                });
    }

    private void resize(int by) {
        simulation.command(new Intent.Reconcile(), spec -> SpecFile.resized(spec, by));
    }

    /// A CA rotation restarts every member too.
    private void restartOrRotate(Fault fault) {
        switch ((int) (fault.at().toMillis() % 4)) {
            case 0 -> simulation.command(new Intent.RotateCa(Phase.STARTING, false), same -> same);
            case 1 -> simulation.command(new Intent.RotateCa(Phase.SWITCHING, false), same -> same);
            default -> restartAll();
        }
    }

    private void restartAll() {
        var hosts =
                world.machines().stream()
                        .filter(each -> each.record().isPresent())
                        .map(world.stateDirectory()::nameOf)
                        .toList();
        simulation.command(new Intent.Restart(hosts, false), same -> same);
    }

    /// Edits the spec. A member count that is still edited when faults end is kept, so that the
    /// manager has to report it.
    private void edit(Fault fault) {
        if (reverting) {
            return;
        }
        var before = file.members();
        lasting(
                fault,
                () -> file.edit(fault.amount()),
                () -> file.revert(reverting ? file.members() : before));
    }

    /// Reverts every fault that can be reverted.
    void revertAll() {
        world.log("=== all faults ended");
        reverting = true;
        reverts.forEach(Runnable::run);
        // A rollback of the state directory may have restored an edited spec.
        file.revert(file.members());
        world.stateDirectory().write(Suspensions.NONE);
        resetSuspensions(Suspensions.NONE);
        world.markActive();
        if (!stopped.isEmpty()) {
            simulation.command(
                    new Intent.Start(stopped.stream().distinct().toList()), same -> same);
        }
    }
}
