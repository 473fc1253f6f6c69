package dev.quorate;

/// Measures time without following changes of the wall clock. Tests pass their own.
@FunctionalInterface
public interface MonotonicClock {
    MonotonicClock SYSTEM = System::nanoTime;

    /// Returns nanoseconds since an arbitrary origin.
    long nanos();
}
