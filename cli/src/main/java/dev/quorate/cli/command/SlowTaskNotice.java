package dev.quorate.cli.command;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Tells a person what is under way once it takes long; to be closed when it is over.
public final class SlowTaskNotice implements AutoCloseable {
    private static final Duration LONG = Duration.ofSeconds(2);

    private final CountDownLatch over = new CountDownLatch(1);

    private SlowTaskNotice() {}

    public static SlowTaskNotice of(Terminal terminal, String what) {
        return of(terminal, what, LONG);
    }

    static SlowTaskNotice of(Terminal terminal, String what, Duration patience) {
        var begun = new SlowTaskNotice();
        Thread.ofVirtual()
                .name("under-way")
                .start(() -> begun.tellUnlessOver(terminal, what, patience));
        return begun;
    }

    private void tellUnlessOver(Terminal terminal, String what, Duration patience) {
        try {
            if (!over.await(patience.toMillis(), TimeUnit.MILLISECONDS)) {
                terminal.note("  … " + what);
            }
        } catch (InterruptedException told) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        over.countDown();
    }
}
