package dev.quorate.cli;

import dev.quorate.cli.command.BaseCommand;
import dev.quorate.cli.output.ExitCode;

import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

import java.util.Iterator;
import java.util.List;

/// Prints a shell completion script.
@Command(
        name = "completion",
        description = "Print a completion script for bash or zsh",
        footer = {
            "  eval \"$(quorate completion bash)\"",
            "  quorate completion bash > /etc/bash_completion.d/quorate"
        })
final class CompletionCommand extends BaseCommand {
    private static final List<String> SHELLS = List.of("bash", "zsh");

    @Parameters(
            paramLabel = "SHELL",
            description = "One of: ${COMPLETION-CANDIDATES}.",
            completionCandidates = Shells.class)
    private String shell = "";

    static final class Shells implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return SHELLS.iterator();
        }
    }

    @Override
    public Integer call() {
        if (!SHELLS.contains(shell)) {
            throw usageError("unsupported shell '%s': use bash or zsh".formatted(shell));
        }
        // The same script works in zsh, where it enables bashcompinit.
        terminal().data(AutoComplete.bash("quorate", root()));
        return ExitCode.DONE;
    }

    private CommandLine root() {
        var root = spec.commandLine();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        return root;
    }
}
