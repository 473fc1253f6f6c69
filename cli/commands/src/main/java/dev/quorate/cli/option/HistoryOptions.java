package dev.quorate.cli.option;

import dev.quorate.app.backup.HistoryChoice;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// The options for backups that have forked or contradict each other.
public final class HistoryOptions {
    @Option(
            names = "--branch",
            paramLabel = "ID",
            description =
                    "Branch to read if the backups have forked (default: the chosen one, or the one"
                            + " that matches the running cluster).")
    private @Nullable String branch;

    @Option(
            names = "--allow-mismatch",
            description =
                    "Use archived changes that a snapshot has contradicted, or users and roles of"
                            + " another time. The result may be wrong.")
    private boolean allowMismatch;

    public HistoryChoice choice() {
        return new HistoryChoice(Optional.ofNullable(branch), allowMismatch);
    }

    /// Returns the given options as command-line arguments.
    public List<String> arguments() {
        var arguments = new ArrayList<String>();
        if (branch != null) {
            arguments.addAll(List.of("--branch", branch));
        }
        if (allowMismatch) {
            arguments.add("--allow-mismatch");
        }
        return arguments;
    }
}
