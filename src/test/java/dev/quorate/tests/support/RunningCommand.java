package dev.quorate.tests.support;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/// A command running in a separate process.
public final class RunningCommand {
    private static final Duration DEADLINE = Duration.ofMinutes(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final String command;
    private final Process process;
    private final Path out;
    private final Path err;

    RunningCommand(String command, Process process, Path out, Path err) {
        this.command = command;
        this.process = process;
        this.out = out;
        this.err = err;
    }

    public long pid() {
        return process.pid();
    }

    public boolean isRunning() {
        return process.isAlive();
    }

    /// Returns the standard output so far.
    public String output() throws IOException {
        return Files.readString(out);
    }

    /// Returns the standard error output so far.
    public String errors() throws IOException {
        return Files.readString(err);
    }

    /// Waits for the command to exit.
    ///
    /// @throws IllegalStateException on timeout, after killing the command
    public CommandRun await() throws IOException, InterruptedException {
        return await(DEADLINE);
    }

    /// Waits for the command to exit, with a custom timeout.
    public CommandRun await(Duration deadline) throws IOException, InterruptedException {
        if (!process.waitFor(deadline.toSeconds(), TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new IllegalStateException(
                    "timed out: quorate %s%n%s".formatted(command, Files.readString(err)));
        }
        return new CommandRun(
                        command, process.exitValue(), Files.readString(out), Files.readString(err))
                .withoutInternals();
    }

    /// Waits until a condition holds.
    ///
    /// @return false if the command exited first
    public boolean awaitCondition(Callable<Boolean> point) {
        try {
            return Awaitility.await("quorate " + command)
                    .atMost(DEADLINE)
                    .pollInSameThread()
                    .pollDelay(Duration.ZERO)
                    .pollInterval(POLL_INTERVAL)
                    .until(() -> outcome(point), Optional::isPresent)
                    .orElseThrow();
        } catch (ConditionTimeoutException never) {
            process.destroyForcibly();
            throw never;
        }
    }

    /// Returns whether the condition was reached, or empty if undecided. Checks liveness first,
    /// because the process may reach the condition just before it exits.
    private Optional<Boolean> outcome(Callable<Boolean> point) throws Exception {
        var alive = process.isAlive();
        if (point.call()) {
            return Optional.of(true);
        }
        return alive ? Optional.empty() : Optional.of(false);
    }

    /// Sends SIGKILL and waits for the exit.
    public void kill() {
        process.destroyForcibly();
        try {
            if (!process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException(
                        "pid %d did not exit after SIGKILL".formatted(pid()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
