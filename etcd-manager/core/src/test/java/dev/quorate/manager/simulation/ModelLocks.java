package dev.quorate.manager.simulation;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.state.LockManager;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/// Models the locks between manager processes. A lock is free as soon as its holder dies, or after
/// three seconds without a heartbeat if it is frozen.
record ModelLocks(World world, SimulatedProcess program, ModelStateDirectory state)
        implements LockManager {
    private static final Duration LISTENING = Duration.ofMillis(1_200);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration YIELD_MAX = Duration.ofSeconds(40);

    /// The lock for one role.
    static final class Slot {
        private long epoch;
        private @Nullable Owner tenant;
        private final Set<SimulatedProcess> holders = new HashSet<>();
        private @Nullable Owner waiter;

        /// Releases the lock without tracing its holder.
        void forget() {
            tenant = null;
        }

        boolean heldBy(SimulatedProcess program) {
            return tenant != null && tenant.program() == program;
        }

        boolean heldBefore(SimulatedProcess program) {
            return holders.contains(program);
        }
    }

    private record Owner(SimulatedProcess program, Holder holder, boolean released) {}

    @Override
    public HeldLock take(Role role, String what, String person) throws IOException {
        return take(role, what, person, false);
    }

    @Override
    public HeldLock takeYielding(Role role, String what, String person) throws IOException {
        return take(role, what, person, true);
    }

    // Compared by reference: a second acquisition by the same holder is a different one.
    @SuppressWarnings("ReferenceEquality")
    private HeldLock take(Role role, String what, String person, boolean yields)
            throws IOException {
        var slot = state.slot(role);
        program.enter();
        var current = slot.tenant;
        var beat = current == null ? 0 : current.program().lastHeartbeat();
        if (current != null && !current.released() && !current.program().dead()) {
            if (world.now() - beat <= HEARTBEAT_TIMEOUT.toNanos()) {
                throw LockManager.busy(current.holder());
            }
            program.sleep(LISTENING.toNanos());
            program.enter();
            if (current.program().lastHeartbeat() != beat || slot.tenant != current) {
                throw LockManager.busy(current.holder());
            }
        }
        try {
            return program.<HeldLock, IOException>effect(
                    "take " + role,
                    () -> {
                        var now = slot.tenant;
                        if (now != null && now != current) {
                            throw LockManager.busy(now.holder());
                        }
                        var mine = self(what, person, yields, ++slot.epoch);
                        slot.tenant = new Owner(program, mine, false);
                        slot.holders.add(program);
                        return new ModelLock(slot, mine);
                    });
        } catch (InterruptedException never) {
            throw new IllegalStateException("unexpected interrupt", never);
        }
    }

    private Holder self(String what, String person, boolean yields, long epoch) {
        return new Holder(
                what,
                program.pid(),
                Optional.empty(),
                "",
                person,
                yields,
                epoch,
                world.wall(),
                false,
                Holder.thisMachine());
    }

    @Override
    public HeldLock acquire(Role role, String what, String person, Duration timeout)
            throws IOException {
        var slot = state.slot(role);
        var begun = world.now();
        while (true) {
            try {
                var hold = take(role, what, person, false);
                slot.waiter = null;
                return hold;
            } catch (OperatorException busy) {
                var yields = holder(role).map(Holder::yields).orElse(true);
                var longest = yields && YIELD_MAX.compareTo(timeout) > 0 ? YIELD_MAX : timeout;
                if (busy.failure() != Failure.BUSY || world.now() - begun >= longest.toNanos()) {
                    slot.waiter = null;
                    throw busy;
                }
                if (yields) {
                    slot.waiter = new Owner(program, self(what, person, false, 0), false);
                }
            }
            program.sleep(POLL_INTERVAL.toNanos());
        }
    }

    @Override
    public Optional<Holder> waiter(Role role) {
        program.enter();
        return Optional.ofNullable(state.slot(role).waiter)
                .filter(waiter -> !waiter.program().dead())
                .map(Owner::holder);
    }

    @Override
    public Optional<Holder> holder(Role role) {
        program.enter();
        return Optional.ofNullable(state.slot(role).tenant)
                .filter(tenant -> !tenant.released() && !tenant.program().dead())
                .filter(tenant ->
                        world.now() - tenant.program().lastHeartbeat()
                                <= HEARTBEAT_TIMEOUT.toNanos())
                .map(Owner::holder);
    }

    @Override
    public Optional<Holder> predecessor(Role role) {
        return Optional.ofNullable(state.slot(role).tenant)
                .filter(tenant -> !tenant.released() && !tenant.program().dead())
                .map(Owner::holder);
    }

    private final class ModelLock implements HeldLock {
        private final Slot slot;
        private final Holder mine;

        private ModelLock(Slot slot, Holder mine) {
            this.slot = slot;
            this.mine = mine;
        }

        @Override
        public long epoch() {
            return mine.epoch();
        }

        @Override
        public void check() {
            program.enter();
            if (slot.epoch != mine.epoch()) {
                throw LockManager.lockLost();
            }
        }

        @Override
        public void close() {
            program.enter();
            if (slot.epoch == mine.epoch()) {
                slot.tenant = new Owner(program, mine, true);
            }
        }
    }
}
