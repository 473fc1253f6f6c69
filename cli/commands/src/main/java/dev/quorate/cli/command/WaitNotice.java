package dev.quorate.cli.command;

import dev.quorate.Deadline;
import dev.quorate.Stopwatch;
import dev.quorate.Text;
import dev.quorate.Waiting;

import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;

/// Says what the process is [Waiting] for whenever a command has printed nothing for some seconds.
public final class WaitNotice {
    /// Leaves time for the JVM to start within ten seconds.
    private static final Duration SILENCE_MAX = Duration.ofSeconds(7);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /// A shorter call is not why the command is slow.
    private static final Duration WAIT_MIN = Duration.ofSeconds(2);

    private volatile Stopwatch silence = Stopwatch.start();
    private volatile String announced = "";

    /// Returns a writer whose output ends a silence when it is flushed. A [SlowTaskNotice] does
    /// not, because it does not say what the task is waiting for.
    public PrintWriter watch(PrintStream stream) {
        return new PrintWriter(stream, true, StandardCharsets.UTF_8) {
            @Override
            public void flush() {
                super.flush();
                if (!Thread.currentThread().getName().equals(SlowTaskNotice.THREAD)) {
                    silence = Stopwatch.start();
                    announced = "";
                }
            }
        };
    }

    /// Prints notices until the process exits.
    ///
    /// @param terminal whether a progress bar may be on the current line
    public void start(PrintWriter err, boolean terminal) {
        Thread.ofPlatform().daemon().name("wait-notice").start(() -> announce(err, terminal));
    }

    private void announce(PrintWriter err, boolean terminal) {
        var logged = new HashSet<String>();
        String subject = "";
        Stopwatch waited = Stopwatch.start();
        while (true) {
            Deadline.park(POLL_INTERVAL);
            String oldest = Waiting.oldest().orElse("");
            if (!oldest.equals(subject)) {
                subject = oldest;
                waited = Stopwatch.start();
            }
            boolean stuck =
                    !subject.isEmpty() && waited.reached(WAIT_MIN) && silence.reached(SILENCE_MAX);
            if (stuck && !subject.equals(announced) && (terminal || logged.add(subject))) {
                err.println(
                        (terminal ? "\r\033[K" : "")
                                + "  … Waiting for "
                                + Text.printable(subject));
                err.flush();
                announced = subject;
            }
        }
    }
}
