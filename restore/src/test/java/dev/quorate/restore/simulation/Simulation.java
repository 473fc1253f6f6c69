package dev.quorate.restore.simulation;

import dev.quorate.OperatorException;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.simulation.Killed;
import dev.quorate.restore.simulation.Machine.Life;
import dev.quorate.restore.simulation.Step.Deed;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// One simulation run, with a cluster that clients write to, a faulty store, and manager processes
/// that can crash. After the faults end, the whole recovery window must be restorable.
final class Simulation implements AutoCloseable {
    private static final List<Deed> SUCCESSORS = List.of(Deed.BACKUP, Deed.PRUNE, Deed.ARCHIVE);

    private static final int HISTORY = 5;

    private final Scenario scenario;
    private final World world;
    private final Ground ground;
    private final Restoring restoring;
    private final Manager manager;
    private int programs;

    /// @param template a state directory created by [Ground#prepare]
    Simulation(Scenario scenario, Flaws flaws, Path template, boolean tracing) throws IOException {
        this.scenario = scenario;
        this.world = new World(scenario, flaws, tracing);
        this.ground = Ground.copy(template, world);
        this.restoring = new Restoring(world, ground, scenario.seed());
        this.manager = new Manager(world, restoring);
        world.onTakeOver(size -> {
            var next = SUCCESSORS.get(size % SUCCESSORS.size());
            var _ = attempt(next, size, Optional.empty());
        });
        found();
    }

    World world() {
        return world;
    }

    /// Sets up the state that `cluster create` would leave.
    private void found() throws IOException {
        var spec = Ground.specification(Ground.CLUSTER);
        var machine = new Machine(world, spec.hosts().getFirst());
        var cluster = ground.open(Ground.CLUSTER, machine);
        var record = cluster.record();
        var member = Ground.CLUSTER + "-1";
        var life = Life.of(record.incarnation(), member, world.newHistory());
        machine.found(
                new IdentityRecord(
                        ground.home().managerUid(),
                        record.name(),
                        record.uid(),
                        record.incarnation(),
                        member,
                        Optional.of(life.member()),
                        Optional.of(life.clusterId()),
                        IdentityRecord.State.JOINED,
                        World.DAWN),
                life);
        world.sites().add(Site.of(cluster, machine, world.bucket()));
    }

    /// Runs all steps and then the recovery phase.
    ///
    /// @return a one-line summary
    String run() throws IOException, InterruptedException {
        for (var step : scenario.steps()) {
            world.tell("%s", step.told());
            world.pass(Duration.ofHours(step.hours()));
            if (step.deed().managers()) {
                var _ = attempt(step.deed(), step.size(), step.mishap());
            } else {
                happens(step.deed(), step.size());
            }
        }
        return new Ending(world, ground, restoring, this::attempt).await();
    }

    private SmallEtcd store() {
        return world.site().machine().serving().orElseThrow().store();
    }

    private void happens(Deed deed, int size) throws IOException, InterruptedException {
        var store = store();
        switch (deed) {
            case WRITE -> {
                write(store, size);
                // Most etcd deployments compact continuously.
                if (size % 2 == 1) {
                    store.compact(Math.max(1, store.revision() - HISTORY));
                }
            }
            case COMPACT -> store.compact(Math.max(1, store.revision() - size));
            case ROLLBACK -> setBack(store, size);
            case CORRUPT_OBJECT, DELETE_OBJECT -> new Harm(world).happens(deed, size);
            case FORGE_BACKUP -> new Stranger(world, ground).plants(store, size);
            case LOSE_LOCAL_STATE -> ground.forget(world.site());
            case CORRUPT_SPOOL -> Ground.rot(world.site(), size);
            case BACKUP, ARCHIVE, VERIFY, PRUNE, RESTORE ->
                    throw new IllegalArgumentException(deed + " is a manager action");
        }
    }

    /// Rolls the cluster back. Archives first, as a daemon would have, so that the next manager
    /// action is the first to see the diverged history.
    private void setBack(SmallEtcd store, int revisions) {
        var _ = attempt(Deed.ARCHIVE, 1, Optional.empty());
        var to = Math.max(Math.max(1, store.compactRevision()), store.revision() - revisions);
        world.site().machine().setBack(world.fork(store, to));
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
    Optional<OperatorException> attempt(Deed deed, int size, Optional<Step.Mishap> mishap) {
        var program = new Program(world, "%s-%d".formatted(deed, ++programs), mishap);
        world.begins(program);
        try {
            manager.play(program, deed, size);
        } catch (Killed killed) {
            return Optional.empty();
        } catch (OperatorException refused) {
            world.tell("%s: %s %s", program.name(), refused.code(), refused.problem());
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
        ground.close();
    }
}
