package dev.quorate.cli.option;

import dev.quorate.app.cluster.Timeouts;

import picocli.CommandLine.Option;

import java.time.Duration;

/// Adds the options of a change that locks the cluster or runs in steps.
public final class ChangeOptions extends ConfirmOptions {
    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            description =
                    "Stop at the next safe step after this long, such as 90s or 10m (default:"
                            + " 10m).",
            converter = DurationOption.class)
    public Duration timeout = Duration.ofMinutes(10);

    @Option(
            names = "--wait",
            description =
                    "If another operation has locked the cluster, wait for it up to --timeout.")
    boolean wait;

    /// Returns how long to wait for another user's operation.
    public Duration lockTimeout() {
        return wait ? timeout : Duration.ZERO;
    }

    public Timeouts timeouts() {
        return new Timeouts(timeout, lockTimeout());
    }
}
