package dev.quorate.cli.option;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

import java.time.Duration;

/// The options for waiting while another operation has locked the cluster.
public final class WaitOptions {
    @Option(
            names = "--wait",
            description =
                    "If another operation has locked the cluster, wait for it up to --timeout.")
    private boolean wait;

    @Option(
            names = "--timeout",
            paramLabel = "DURATION",
            description = "Time limit for --wait, such as 90s or 10m (default: 10m).",
            converter = DurationOption.class)
    private Duration timeout = Duration.ofMinutes(10);

    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    public Duration lockTimeout() {
        if (wait) {
            return timeout;
        }
        new GivenOptions(command.commandLine())
                .refuse("requires --wait; it limits only the wait for the lock", "--timeout");
        return Duration.ZERO;
    }
}
