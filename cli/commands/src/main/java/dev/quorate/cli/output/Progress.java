package dev.quorate.cli.output;

import dev.quorate.ErrorText;
import dev.quorate.MonotonicClock;
import dev.quorate.Text;
import dev.quorate.app.ProgressListener;

import java.io.PrintWriter;
import java.time.Duration;

/// Shows the progress of a transfer on standard error after it has run for two seconds. Draws a bar
/// on a terminal, and otherwise prints one line for each transfer, and another every 30 seconds.
public final class Progress implements ProgressListener.Transfer {
    private static final long LINE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long BAR_NANOS = Duration.ofMillis(200).toNanos();
    private static final long REPEAT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final int BAR_CELLS = 30;
    private static final String ERASE_LINE = "\r\033[K";

    private final PrintWriter err;
    private final boolean terminal;
    private final MonotonicClock clock;
    private final long startedAt;
    private String label = "";
    private String lastReport = "";
    private long total;
    private long done;
    private long begunAt;
    private long shownAt;
    private long printedAt;
    private boolean drawn;
    private boolean announced;

    public Progress(PrintWriter err, boolean terminal) {
        this(err, terminal, MonotonicClock.SYSTEM);
    }

    /// Creates a display with the given monotonic clock.
    Progress(PrintWriter err, boolean terminal, MonotonicClock clock) {
        this.err = err;
        this.terminal = terminal;
        this.clock = clock;
        this.startedAt = clock.nanos();
        this.shownAt = startedAt;
    }

    @Override
    public void started(String next, long bytes) {
        if (drawn && !next.equals(label)) {
            // A phase that transfers nothing has no later chance to replace the previous bar.
            shownAt = clock.nanos() - BAR_NANOS;
        }
        announced = announced && next.equals(label);
        if (next.equals(lastReport)) {
            announced = true;
            printedAt = clock.nanos();
        }
        label = next;
        total = bytes;
        done = 0;
        begunAt = clock.nanos();
        show();
    }

    @Override
    public void transferred(long bytes) {
        done += bytes;
        show();
    }

    @Override
    public void report(Kind kind, String message) {
        close();
        lastReport = message;
        err.println(format(kind, ErrorText.plain(message)));
        err.flush();
    }

    /// Returns a message as a terminal shows it.
    public static String format(Kind kind, String message) {
        return switch (kind) {
            case NOTE -> message;
            case DETAIL -> "  " + message;
            case REMARK -> "note:  " + message;
            case WARNING -> "warning: " + Text.withShortKeys(message);
            case NEXT -> "next:  " + message.replace("\n", "\n       ");
            case DONE -> "  ✔ " + message;
            case SKIPPED -> "  - " + message;
            case WAITING -> "  … " + message;
        };
    }

    private void show() {
        var now = clock.nanos();
        if (now - startedAt < LINE_NANOS
                || now - shownAt < (terminal && drawn ? BAR_NANOS : LINE_NANOS)) {
            return;
        }
        shownAt = now;
        if (terminal) {
            err.print(ERASE_LINE + bar() + line(now));
            drawn = true;
        } else if (!announced) {
            err.println("  … " + label + (total > 0 ? " (%s)".formatted(Text.size(total)) : ""));
            announced = true;
            printedAt = now;
        } else if (now - printedAt >= REPEAT_NANOS) {
            err.println("  … " + line(now));
            printedAt = now;
        }
        err.flush();
    }

    private String bar() {
        if (total <= 0) {
            return "  ";
        }
        int full = (int) Math.min(BAR_CELLS, BAR_CELLS * done / total);
        return "  [%s%s] ".formatted("=".repeat(full), " ".repeat(BAR_CELLS - full));
    }

    private String line(long now) {
        var seconds = Duration.ofNanos(now - begunAt);
        if (done == 0) {
            return label;
        }
        var rate = done * 1000 / Math.max(1, seconds.toMillis());
        return total > 0
                ? "%s: %d%% of %s, %s/s"
                        .formatted(
                                label,
                                Math.min(100, 100 * done / total),
                                Text.size(total),
                                Text.size(rate))
                : "%s: %s, %s/s".formatted(label, Text.size(done), Text.size(rate));
    }

    /// Erases the bar, so that the next output starts on an empty line.
    @Override
    public void close() {
        if (drawn) {
            err.print(ERASE_LINE);
            err.flush();
        }
    }
}
