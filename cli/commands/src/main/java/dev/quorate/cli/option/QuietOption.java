package dev.quorate.cli.option;

import picocli.CommandLine.Option;

/// `--quiet` for a command that cron runs, which sends any output as mail. `QuietOutput` applies
/// it.
public final class QuietOption {
    public static final String NAME = "--quiet";

    @Option(
            names = {"-q", NAME},
            description = "Print only failures.")
    public boolean quiet;
}
