package dev.quorate.cli.output;

import dev.quorate.app.ProgressListener;

/// What is still done when a signal ends the process, such as the one of Ctrl-C; nothing else runs
/// then but the work itself, up to the end of this.
public final class ShutdownHook implements ProgressListener.Scope {
    private final Thread hook;

    private ShutdownHook(Thread hook) {
        this.hook = hook;
    }

    /// @param last is not run once this is closed
    public static ShutdownHook of(Runnable last) {
        var hook = new Thread(last, "last-word");
        try {
            Runtime.getRuntime().addShutdownHook(hook);
        } catch (IllegalStateException endingAlready) {
            // Work that puts things away when the process ends has no last word of its own.
        }
        return new ShutdownHook(hook);
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException endingAlready) {
            // It is being said.
        }
    }
}
