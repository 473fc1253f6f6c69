package dev.quorate.cli.option;

import picocli.CommandLine.Option;

/// The `--help` of every subcommand. picocli's standard help options would add a `--version`, which
/// takes the place of the command.
public final class HelpOption {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    boolean requested;
}
