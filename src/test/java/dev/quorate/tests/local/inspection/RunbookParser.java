package dev.quorate.tests.local.inspection;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/// Extracts the commands from a runbook in Markdown.
final class RunbookParser {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```sh\n(.*?)^```");
    private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");

    private RunbookParser() {}

    /// Returns the arguments of each command, without the program name.
    static List<List<String>> of(String page) {
        return BLOCK.matcher(page)
                .results()
                .flatMap(block -> block.group(1).lines())
                .map(RunbookParser::words)
                .toList();
    }

    /// Returns the commands under one heading.
    static List<List<String>> of(String page, String heading) {
        var from = page.indexOf("\n## " + heading);
        if (from < 0) {
            throw new IllegalArgumentException("no section '%s'".formatted(heading));
        }
        var to = page.indexOf("\n## ", from + 1);
        return of(to < 0 ? page.substring(from) : page.substring(from, to));
    }

    private static List<String> words(String line) {
        var words = new ArrayList<String>();
        WORD.matcher(line)
                .results()
                .forEach(word -> words.add(word.group(1) != null ? word.group(1) : word.group(2)));
        if (!words.getFirst().equals("quorate")) {
            throw new IllegalArgumentException("not a quorate command: " + line);
        }
        return words.subList(1, words.size());
    }

    /// Appends `--help`, so that the options are parsed but the command does not run.
    static String[] helpOf(List<String> command) {
        var words = new ArrayList<>(command);
        // A range is parsed before the help is shown.
        words.replaceAll(word -> word.equals("RANGE") ? "2-3" : word);
        words.add("--help");
        return words.toArray(String[]::new);
    }
}
