package dev.quorate;

import java.io.IOException;
import java.util.concurrent.ExecutionException;

/// Unwraps the exception of a task that ran on another thread.
public final class ThreadFailure {
    private ThreadFailure() {}

    /// Returns a checked cause as an `IOException` for the caller to throw. Rethrows an unchecked
    /// cause.
    public static IOException of(ExecutionException failed) {
        return switch (failed.getCause()) {
            case IOException problem -> problem;
            case RuntimeException problem -> throw problem;
            case Error problem -> throw problem;
            case null, default -> new IOException(failed.getCause());
        };
    }
}
