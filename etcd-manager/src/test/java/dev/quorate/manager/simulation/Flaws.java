package dev.quorate.manager.simulation;

import dev.quorate.manager.control.Clock;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.state.ClusterState;

import java.util.function.BiConsumer;

/// Hooks between the manager's code and the model, through which a planted bug changes what the
/// code sees or does.
interface Flaws {
    /// No planted bug.
    Flaws NONE = new Flaws() {};

    /// Wraps a correct port in a buggy one.
    interface Wrong<T> {
        T around(World world, Program program, T delegate);
    }

    static Flaws inEtcd(Wrong<Etcd> wrong) {
        return new Flaws() {
            @Override
            public Etcd etcd(World world, Program program, Etcd delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    static Flaws inHosts(Wrong<Host> wrong) {
        return new Flaws() {
            @Override
            public Host hosts(World world, Program program, Host delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    static Flaws inRecords(Wrong<ClusterState> wrong) {
        return new Flaws() {
            @Override
            public ClusterState records(World world, Program program, ClusterState delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    static Flaws inClock(Wrong<Clock> wrong) {
        return new Flaws() {
            @Override
            public Clock clock(World world, Program program, Clock delegate) {
                return wrong.around(world, program, delegate);
            }
        };
    }

    /// Plants an extra action that the daemon runs before each round.
    static Flaws besides(BiConsumer<Simulation, Program> deed) {
        return new Flaws() {
            @Override
            public void beforeRound(Simulation simulation, Program program) {
                deed.accept(simulation, program);
            }
        };
    }

    default Etcd etcd(World world, Program program, Etcd delegate) {
        return delegate;
    }

    default Host hosts(World world, Program program, Host delegate) {
        return delegate;
    }

    default ClusterState records(World world, Program program, ClusterState delegate) {
        return delegate;
    }

    default Clock clock(World world, Program program, Clock delegate) {
        return delegate;
    }

    default void beforeRound(Simulation simulation, Program program) {}
}
