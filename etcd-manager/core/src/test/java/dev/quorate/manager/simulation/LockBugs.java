package dev.quorate.manager.simulation;

import dev.quorate.manager.state.ClusterState;
import dev.quorate.manager.state.LockManager;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.LockManager.Role;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Planted bugs in locking.
final class LockBugs {
    private LockBugs() {}

    static ClusterState ignoresLostLock(
            World world, SimulatedProcess program, ClusterState delegate) {
        return holding(delegate, UnaryOperator.identity(), false);
    }

    static ClusterState stealsLock(World world, SimulatedProcess program, ClusterState delegate) {
        return holding(
                delegate,
                holds -> {
                    for (var role : Role.values()) {
                        world.stateDirectory().slot(role).forget();
                    }
                    return holds;
                },
                true);
    }

    private static ClusterState holding(
            ClusterState delegate, UnaryOperator<LockManager> beforeTaking, boolean checked) {
        return new ForwardingClusterState(delegate) {
            @Override
            public LockManager locks() throws IOException {
                var holds = super.locks();
                return new LockManager() {
                    @Override
                    public HeldLock take(Role role, String what, String person) throws IOException {
                        return wrap(beforeTaking.apply(holds).take(role, what, person));
                    }

                    @Override
                    public HeldLock takeYielding(Role role, String what, String person)
                            throws IOException {
                        return wrap(beforeTaking.apply(holds).takeYielding(role, what, person));
                    }

                    @Override
                    public HeldLock acquire(Role role, String what, String person, Duration timeout)
                            throws IOException, InterruptedException {
                        return wrap(beforeTaking.apply(holds).acquire(role, what, person, timeout));
                    }

                    @Override
                    public Optional<Holder> waiter(Role role) throws IOException {
                        return holds.waiter(role);
                    }

                    @Override
                    public Optional<Holder> holder(Role role) throws IOException {
                        return checked ? Optional.empty() : holds.holder(role);
                    }
                };
            }

            private HeldLock wrap(HeldLock hold) {
                return new HeldLock() {
                    @Override
                    public long epoch() {
                        return hold.epoch();
                    }

                    @Override
                    public void check() throws IOException {
                        if (checked) {
                            hold.check();
                        }
                    }

                    @Override
                    public void close() throws IOException {
                        hold.close();
                    }
                };
            }
        };
    }
}
