package dev.quorate.cli.option;

import picocli.CommandLine.Option;

/// The options of every command that makes a change.
public class ConfirmOptions {
    @Option(names = "--dry-run", description = "Show the plan without changing anything.")
    public boolean dryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Answer yes to a yes-or-no prompt. Never replaces --confirm NAME.")
    public boolean yes;

    @Option(
            names = "--no-input",
            description = "Never prompt; exit with code 7 if confirmation is required.")
    public boolean noInput;
}
