package dev.quorate.restore.simulation;

import dev.quorate.OperatorException;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.host.MemberRecord;
import dev.quorate.manager.simulation.Killed;
import dev.quorate.restore.simulation.Machine.MemberData;
import dev.quorate.restore.simulation.Step.Action;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// One simulation run, with a cluster that clients write to, a faulty store, and manager processes
/// that can crash. After the faults end, the whole recovery window must be restorable.
final class Simulation implements AutoCloseable {
    private static final List<Action> SUCCESSORS =
            List.of(Action.BACKUP, Action.PRUNE, Action.ARCHIVE);

    private static final int HISTORY = 5;

    private final Scenario scenario;
    private final World world;
    private final RunDirectory runDirectory;
    private final RestoreDriver restoreDriver;
    private final Manager manager;
    private int programs;

    /// @param template a state directory created by [RunDirectory#prepare]
    Simulation(Scenario scenario, BugHooks flaws, Path template, boolean tracing)
            throws IOException {
        this.scenario = scenario;
        this.world = new World(scenario, flaws, tracing);
        this.runDirectory = RunDirectory.copy(template, world);
        this.restoreDriver = new RestoreDriver(world, runDirectory, scenario.seed());
        this.manager = new Manager(world, restoreDriver);
        world.onTakeOver(size -> {
            var next = SUCCESSORS.get(size % SUCCESSORS.size());
            var _ = attempt(next, size, Optional.empty());
        });
        bootstrap();
    }

    World world() {
        return world;
    }

    /// Sets up the state that `cluster create` would leave.
    private void bootstrap() throws IOException {
        var spec = RunDirectory.spec(RunDirectory.CLUSTER);
        var machine = new Machine(world, spec.hosts().getFirst());
        var cluster = runDirectory.open(RunDirectory.CLUSTER, machine);
        var record = cluster.record();
        var member = RunDirectory.CLUSTER + "-1";
        var life = MemberData.of(record.incarnation().text(), member, world.newHistory());
        machine.bootstrap(
                new MemberRecord(
                        runDirectory.stateDirectory().managerUid(),
                        record.name(),
                        record.uid(),
                        record.incarnation(),
                        member,
                        Optional.of(life.member()),
                        Optional.of(life.clusterId()),
                        MemberRecord.State.JOINED,
                        World.START_TIME),
                life);
        world.clusters().add(SourceCluster.of(cluster, machine, world.bucket()));
    }

    /// Runs all steps and then the recovery phase.
    ///
    /// @return a one-line summary
    String run() throws IOException, InterruptedException {
        for (var step : scenario.steps()) {
            world.log("%s", step.describe());
            world.pass(Duration.ofHours(step.hours()));
            if (step.action().byManager()) {
                var _ = attempt(step.action(), step.size(), step.fault());
            } else {
                applyExternal(step.action(), step.size());
            }
        }
        return new RecoveryPhase(world, runDirectory, restoreDriver, this::attempt).await();
    }

    private SmallEtcd store() {
        return world.currentCluster().machine().serving().orElseThrow().store();
    }

    private void applyExternal(Action action, int size) throws IOException, InterruptedException {
        var store = store();
        switch (action) {
            case WRITE -> {
                write(store, size);
                // Most etcd deployments compact continuously.
                if (size % 2 == 1) {
                    store.compact(Math.max(1, store.revision() - HISTORY));
                }
            }
            case COMPACT -> store.compact(Math.max(1, store.revision() - size));
            case ROLLBACK -> rollBack(store, size);
            case CORRUPT_OBJECT, DELETE_OBJECT -> new ObjectDamage(world).inject(action, size);
            case FORGE_BACKUP -> new UntrustedWriter(world, runDirectory).forgeBackup(store, size);
            case LOSE_LOCAL_STATE -> runDirectory.loseLocalState(world.currentCluster());
            case CORRUPT_SPOOL -> RunDirectory.corruptSpool(world.currentCluster(), size);
            case BACKUP, ARCHIVE, VERIFY, PRUNE, RESTORE ->
                    throw new IllegalArgumentException(action + " is a manager action");
        }
    }

    /// Rolls the cluster back. Archives first, as a daemon would have, so that the next manager
    /// action is the first to see the diverged history.
    private void rollBack(SmallEtcd store, int revisions) {
        var _ = attempt(Action.ARCHIVE, 1, Optional.empty());
        var to = Math.max(Math.max(1, store.compactRevision()), store.revision() - revisions);
        world.currentCluster().machine().rollBack(world.fork(store, to));
        write(store(), revisions * (revisions % 3));
    }

    private void write(SmallEtcd store, int revisions) {
        for (var i = 0; i < revisions; i++) {
            world.write(store);
        }
    }

    /// Runs an action in a new manager process.
    ///
    /// @return the error; empty if the process succeeded or was killed
    Optional<OperatorException> attempt(Action action, int size, Optional<Step.Fault> mishap) {
        var program = new SimulatedProcess(world, "%s-%d".formatted(action, ++programs), mishap);
        world.begins(program);
        try {
            manager.run(program, action, size);
        } catch (Killed killed) {
            return Optional.empty();
        } catch (OperatorException refused) {
            world.log("%s: %s %s", program.name(), refused.code(), refused.problem());
            return Optional.of(refused);
        } catch (IOException | InterruptedException failed) {
            throw new IllegalStateException(program.name() + " failed", failed);
        } finally {
            world.ends();
        }
        return Optional.empty();
    }

    @Override
    public void close() throws IOException {
        runDirectory.close();
    }
}
