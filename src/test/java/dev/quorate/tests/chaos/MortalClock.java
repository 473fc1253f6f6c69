package dev.quorate.tests.chaos;

import java.time.Instant;
import java.time.InstantSource;
import java.util.function.BooleanSupplier;

/// A clock that simulates a crash of its caller. Commands read the clock before each decision and
/// between each effect and its journal entry, which are the most dangerous points for a crash.
///
/// Only the thread that created the clock crashes. Its later reads also throw, so cleanup code
/// cannot record anything.
final class MortalClock implements InstantSource {
    private final InstantSource time;
    private final BooleanSupplier moment;
    private final Thread mortal = Thread.currentThread();
    private boolean dead;

    /// An `Error`, so that the command's exception handling does not run.
    static final class Died extends Error {
        private static final long serialVersionUID = 1;
    }

    /// Creates a clock.
    ///
    /// @param time the underlying clock
    /// @param moment returns true when the caller should crash
    MortalClock(InstantSource time, BooleanSupplier moment) {
        this.time = time;
        this.moment = moment;
    }

    @Override
    public Instant instant() {
        if (Thread.currentThread().equals(mortal)) {
            dead |= moment.getAsBoolean();
            if (dead) {
                throw new Died();
            }
        }
        return time.instant();
    }
}
