package dev.quorate.cli.output;

import dev.quorate.app.ProgressListener;

/// Runs an action if a signal such as Ctrl-C terminates the process. The command's thread keeps
/// running until the action returns.
public final class ShutdownHook implements ProgressListener.Scope {
    private final Thread hook;

    private ShutdownHook(Thread hook) {
        this.hook = hook;
    }

    /// Registers an action, which stays registered until the hook is closed.
    public static ShutdownHook of(Runnable action) {
        var hook = new Thread(action, "shutdown-hook");
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException shuttingDown) {
            // The JVM is already shutting down, and cleanup work needs no hook of its own.
        }
        return new ShutdownHook(hook);
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException shuttingDown) {
            // The hook is already running.
        }
    }
}
