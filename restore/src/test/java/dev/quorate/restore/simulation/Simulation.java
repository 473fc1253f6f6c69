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

/// One run: a cluster that clients write to, a store in which things go wrong, and a manager whose
/// every process may be ended. Then all is mended, and whatever is promised has to come back.
final class Simulation implements AutoCloseable {
    private static final List<Deed> SUCCESSORS = List.of(Deed.BACKUP, Deed.PRUNE, Deed.ARCHIVE);

    private static final int HISTORY = 5;

    private final Scenario scenario;
    private final World world;
    private final Ground ground;
    private final Restoring restoring;
    private final Manager manager;
    private int programs;

    /// @param template a home that [Ground#prepare] has made
    Simulation(Scenario scenario, Flaws flaws, Path template, boolean telling) throws IOException {
        this.scenario = scenario;
        this.world = new World(scenario, flaws, telling);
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

    /// The cluster as a creation leaves it.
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

    /// Plays it to its end.
    ///
    /// @return what became of it, in a line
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
                // Most who use etcd have it compacted all the time.
                if (size % 2 == 1) {
                    store.compact(Math.max(1, store.revision() - HISTORY));
                }
            }
            case COMPACT -> store.compact(Math.max(1, store.revision() - size));
            case SET_BACK -> setBack(store, size);
            case ROT, VANISH -> new Harm(world).happens(deed, size);
            case PLANT -> new Stranger(world, ground).plants(store, size);
            case FORGET -> ground.forget(world.site());
            case ROT_AT_HOME -> Ground.rot(world.site(), size);
            case BACKUP, ARCHIVE, VERIFY, PRUNE, RESTORE ->
                    throw new IllegalArgumentException(deed + " is the manager's");
        }
    }

    /// A daemon archives all the time, and had everything before. What the manager does next is the
    /// first to meet the other history.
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

    /// A new process of the manager does something, as far as it gets.
    ///
    /// @return why it did not get to the end; empty when it did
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
