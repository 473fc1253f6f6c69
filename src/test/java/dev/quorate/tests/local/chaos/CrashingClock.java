package dev.quorate.tests.local.chaos;

import java.time.Instant;
import java.time.InstantSource;
import java.util.function.BooleanSupplier;

/// A clock that simulates a crash of its caller. Commands read the clock before each decision and
/// between each effect and its journal entry, which are the most dangerous points for a crash.
///
/// Only the thread that created the clock crashes. Its later reads also throw, so cleanup code
/// cannot record anything.
final class CrashingClock implements InstantSource {
    private final InstantSource time;
    private final BooleanSupplier shouldCrash;
    private final Thread owner = Thread.currentThread();
    private boolean crashed;

    /// An `Error`, so that the command's exception handling does not run.
    static final class SimulatedCrash extends Error {
        private static final long serialVersionUID = 1;
    }

    /// Creates a clock.
    ///
    /// @param time the underlying clock
    /// @param shouldCrash returns true when the caller should crash
    CrashingClock(InstantSource time, BooleanSupplier shouldCrash) {
        this.time = time;
        this.shouldCrash = shouldCrash;
    }

    boolean hasCrashed() {
        return crashed;
    }

    @Override
    public Instant instant() {
        if (Thread.currentThread().equals(owner)) {
            crashed |= shouldCrash.getAsBoolean();
            if (crashed) {
                throw new SimulatedCrash();
            }
        }
        return time.instant();
    }
}
