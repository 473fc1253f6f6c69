package dev.quorate;

/// Ends a computation whose thread is interrupted. Code that waits notices that by itself, but a
/// loop that builds a large result does not, and the daemon's request budget depends on it.
public final class Interruption {
    private Interruption() {}

    /// @throws OperatorException [ErrorCode#INTERRUPTED] if the thread is interrupted
    public static void check() {
        if (Thread.currentThread().isInterrupted()) {
            throw ErrorCode.INTERRUPTED.error("interrupted", Remedy.repeat());
        }
    }
}
