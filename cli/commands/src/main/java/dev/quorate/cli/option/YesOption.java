package dev.quorate.cli.option;

import picocli.CommandLine.Option;

/// `--yes` for a command that changes something without asking, so that a script can pass it to
/// every change.
public final class YesOption {
    @Option(
            names = {"-y", "--yes"},
            description = "Accepted for scripts. This command does not ask for confirmation.")
    boolean ignored;
}
