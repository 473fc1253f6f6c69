package dev.quorate.cli.option;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine;
import picocli.CommandLine.Option;

import java.time.Instant;
import java.util.Optional;

/// The option that limits what a new signing key endorses.
public final class LeakOption {
    @Option(
            names = "--leaked-since",
            paramLabel = "TIME",
            description =
                    "Do not trust what the store has received since this time, such as"
                            + " 2026-01-02T03:04:05Z or now-2d.")
    private @Nullable String since;

    public Optional<Instant> since(CommandLine commandLine, Instant now) {
        return Optional.ofNullable(since)
                .map(text -> TargetOptions.time("--leaked-since", text, now, commandLine));
    }
}
