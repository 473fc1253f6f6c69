package dev.quorate.tests.local.inspection;

import dev.quorate.tests.support.CommandRun;

import java.util.List;
import java.util.regex.Pattern;

/// Finds the commands in Quorate's advice.
public final class PrintedCommands {
    private static final Pattern COMMAND =
            Pattern.compile("(?m)^(?:[nN]ext:|Then:|Or:)? +quorate (.*?)(?:  +#.*)?$");
    private static final Pattern WORD = Pattern.compile("(?:'[^']*'|[^\\s'])+");

    private PrintedCommands() {}

    /// Returns the arguments of each command, in the order in which they are printed.
    public static List<List<String>> of(CommandRun run) {
        return COMMAND.matcher(run.out() + run.err())
                .results()
                .map(line -> words(line.group(1)))
                .toList();
    }

    /// Returns only the reverts.
    public static List<List<String>> reverts(CommandRun run) {
        return of(run).stream().filter(words -> words.getFirst().equals("revert")).toList();
    }

    /// Splits a command line as a shell does.
    public static List<String> words(String command) {
        return WORD.matcher(command).results().map(word -> word.group().replace("'", "")).toList();
    }
}
