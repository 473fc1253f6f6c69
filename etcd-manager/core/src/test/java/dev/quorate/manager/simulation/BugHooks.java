package dev.quorate.manager.simulation;

import dev.quorate.Clock;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.state.ClusterState;

import java.util.function.BiConsumer;

/// Hooks between the manager's code and the model, through which a planted bug changes what the
/// code sees or does.
interface BugHooks {
    /// No planted bug.
    BugHooks NONE = new BugHooks() {};

    /// Wraps a correct port in a buggy one.
    interface Wrapper<T> {
        T around(World world, SimulatedProcess program, T delegate);
    }

    static BugHooks inEtcd(Wrapper<Etcd> wrong) {
        return new BugHooks() {
            @Override
            public Etcd etcd(World world, SimulatedProcess program, Etcd delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    static BugHooks inHosts(Wrapper<Host> wrong) {
        return new BugHooks() {
            @Override
            public Host hosts(World world, SimulatedProcess program, Host delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    static BugHooks inRecords(Wrapper<ClusterState> wrong) {
        return new BugHooks() {
            @Override
            public ClusterState records(
                    World world, SimulatedProcess program, ClusterState delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    static BugHooks inClock(Wrapper<Clock> wrong) {
        return new BugHooks() {
            @Override
            public Clock clock(World world, SimulatedProcess program, Clock delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    /// Plants an extra action that the daemon runs before each round.
    static BugHooks extraAction(BiConsumer<Simulation, SimulatedProcess> deed) {
        return new BugHooks() {
            @Override
            public void beforeRound(Simulation simulation, SimulatedProcess program) {
                deed.accept(simulation, program);
            }
        };
    }

    default Etcd etcd(World world, SimulatedProcess program, Etcd delegate) {
        return delegate;
    }

    default Host hosts(World world, SimulatedProcess program, Host delegate) {
        return delegate;
    }

    default ClusterState records(World world, SimulatedProcess program, ClusterState delegate) {
        return delegate;
    }

    default Clock clock(World world, SimulatedProcess program, Clock delegate) {
        return delegate;
    }

    default void beforeRound(Simulation simulation, SimulatedProcess program) {}
}
