package dev.quorate.cli.command;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Prints the description of a task if the task is still running after two seconds. Close it when
/// the task ends.
public final class SlowTaskNotice implements AutoCloseable {
    static final String THREAD = "slow-task-notice";

    private static final Duration DELAY = Duration.ofSeconds(2);

    private final CountDownLatch finished = new CountDownLatch(1);

    private SlowTaskNotice() {}

    public static SlowTaskNotice of(Terminal terminal, String description) {
        return of(terminal, description, DELAY);
    }

    static SlowTaskNotice of(Terminal terminal, String description, Duration delay) {
        var notice = new SlowTaskNotice();
        Thread.ofVirtual()
                .name(THREAD)
                .start(() -> notice.printUnlessFinished(terminal, description, delay));
        return notice;
    }

    private void printUnlessFinished(Terminal terminal, String description, Duration delay) {
        try {
            if (!finished.await(delay.toMillis(), TimeUnit.MILLISECONDS)) {
                terminal.note("  … " + description);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        finished.countDown();
    }
}
