package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/// Parses every `quorate` command in help, runbooks and sentences. [RemedyCommandsTest] covers the
/// remedies.
class SuggestedCommandsTest {
    /// Stands for a value that is filled in at run time.
    private static final String VALUE = "VALUE";

    private static final String LITERAL = "\"(?:[^\"\\\\\\n]|\\\\.)*+\"";

    /// A literal, and the `+` that appends an expression to it.
    private static final Pattern STRING =
            Pattern.compile("(?s)\"\"\".*?\"\"\"|'\\\\?.'|//[^\\n]*|" + LITERAL + "(\\s*\\+)?");

    /// A command starts a line, or follows a backtick or a colon.
    private static final Pattern COMMAND =
            Pattern.compile("(?m)(?:^ *|`|: |sudo )quorate ([a-z][^`#\\n;|>)&]*)");

    /// Texts that start with the program's name but are not commands.
    private static final Pattern OTHER =
            Pattern.compile("log start|chain key|sample$|start guard|%|restore run$|backup \\(");

    /// Matches a command or its tail with an option that skips the prompt, or with a fixed reason.
    private static final Pattern UNSAFE =
            Pattern.compile(
                    "(?:quorate |^\"(?:restore|dr|cluster|member|backup) |^\")(?:[-%\\w$=]*+"
                            + " )*?(?<=[ ])(?:--yes|--confirm)\\b|--override \\S+ --reason"
                            + " (?!REASON|'?%s)");

    /// The commands in which one value stands for several arguments.
    private static final Map<String, String> EXPANSIONS =
            Map.of("restore %s -c %s %s --as %s %s", "restore %s -c %s --latest --as %s -f %s");

    @TempDir Path directory;

    @Test
    void everySuggestedCommandParses() throws IOException {
        var commands = new TreeSet<String>();
        for (Path main : Checkout.mainDirectories()) {
            try (var files = Files.walk(main)) {
                for (var file : files.filter(SuggestedCommandsTest::hasMessages).toList()) {
                    commands.addAll(commandsIn(source(file)));
                }
            }
        }

        assertThat(commands).hasSizeGreaterThan(100).contains("cluster endpoints -c %s");
        assertThat(
                        commands.stream()
                                .flatMap(command ->
                                        problem(command)
                                                .map(found -> command + ": " + found)
                                                .stream()))
                .isEmpty();
    }

    /// Examples in the help start with two spaces, and the demo runs its own commands.
    @Test
    void noMessageSuggestsSkippingThePromptOrInventsAReason() throws IOException {
        var unsafe = new TreeSet<String>();
        for (Path main : Checkout.mainDirectories()) {
            try (var files = Files.walk(main)) {
                for (var file : files.filter(SuggestedCommandsTest::hasMessages).toList()) {
                    if (!file.resolveSibling("").endsWith("demo")) {
                        unsafe.addAll(unsafeIn(source(file)));
                    }
                }
            }
        }

        assertThat(unsafe).isEmpty();
        assertThat(
                        List.of(
                                "\"quorate %s --yes\"",
                                "c + \" --confirm \" + n",
                                "\"restore undo --confirm \"",
                                "\" --override x --reason lost\""))
                .allSatisfy(source -> assertThat(unsafeIn(source)).hasSize(1));
    }

    /// The dashboard's templates are HTML, and get their commands from Java.
    private static boolean hasMessages(Path file) {
        return file.toString()
                .matches(".*/src/main/java/.*\\.java|.*/restore/\\w+/src/main/jte/.*\\.jte");
    }

    /// Returns a Java source, or the lines of a template as Java literals.
    private static String source(Path file) throws IOException {
        var text = Files.readString(file);
        return file.toString().endsWith(".java")
                ? text
                : text.replaceAll("\\$\\{[^}]*}", "%s")
                        .replace("\\", "")
                        .replace("\"", "\\\"")
                        .replaceAll("(?m)^.+$", "\"$0\",");
    }

    private static List<String> unsafeIn(String source) {
        return STRING.matcher(source.replaceAll("\"\\s*\\+\\s*\"(?!\"\")", ""))
                .results()
                .map(MatchResult::group)
                .filter(text -> text.startsWith("\"") && !text.startsWith("\"  quorate "))
                .filter(text -> UNSAFE.matcher(text).find())
                .toList();
    }

    @Test
    void findsWrongVerbsWrongOptionsAndMissingArguments() {
        var source =
                "f(\"quorate member bogus list\\nquorate backup now\" + \" --force -c \" + name,"
                        + " \"run `quorate cluster scale -c %s`\")";

        assertThat(commandsIn(source)).hasSize(3).allMatch(command -> problem(command).isPresent());
    }

    private static List<String> commandsIn(String source) {
        var commands = new ArrayList<String>();
        var strings = STRING.matcher(source.replaceAll("\"\\s*\\+\\s*\"(?!\"\")", ""));
        while (strings.find()) {
            var literal = strings.group();
            if (literal.startsWith("\"")) {
                var text =
                        literal.replaceAll("^\"+|(?<!\\\\)\"+(\\s*\\+)?$", "")
                                        .replace("\\\n", "")
                                        .replace("\\n", "\n")
                                        .replace("\\\"", "\"")
                                + (strings.group(1) == null ? "" : "%s");
                COMMAND.matcher(text)
                        .results()
                        .map(match -> match.group(1).strip())
                        .filter(command -> !OTHER.matcher(command).lookingAt())
                        .forEach(commands::add);
            }
        }
        return commands;
    }

    private Optional<String> problem(String command) {
        // A value that is attached to the end of a word adds optional arguments.
        var line =
                EXPANSIONS
                        .getOrDefault(command, command)
                        .replaceAll("(?<=[\\w%$]s|[a-z]{2})(%(\\d\\$)?s)+(?= |$)", "")
                        .replaceAll("%(\\d\\$)?d", "3")
                        .replaceAll("%(\\d\\$)?s", VALUE)
                        .replace("RANGE", VALUE)
                        .replace("%%", "%");
        return problem(
                Pattern.compile("'[^']*'|\"[^\"]*\"|\\S+")
                        .matcher(line)
                        .results()
                        .map(word -> word.group())
                        .toList());
    }

    /// If a verb or an option's name is filled in at run time, one of the possible names must
    /// parse.
    private Optional<String> problem(List<String> words) {
        var arguments = words.toArray(String[]::new);
        var root = Main.commandLine(new Shell(directory).environment(), arguments);
        var command = root;
        for (var i = 0; i < words.size(); i++) {
            var names =
                    words.get(i).equals(VALUE)
                            ? List.copyOf(command.getSubcommands().keySet())
                            : words.get(i).equals("--" + VALUE)
                                    ? command.getCommandSpec().options().stream()
                                            .map(option -> option.longestName())
                                            .toList()
                                    : List.<String>of();
            if (!names.isEmpty()) {
                for (var name : names) {
                    var filled = new ArrayList<>(words);
                    filled.set(i, name);
                    if (problem(filled).isEmpty()) {
                        return Optional.empty();
                    }
                }
                return Optional.of("no name fits");
            }
            command = command.getSubcommands().getOrDefault(words.get(i), command);
        }
        return parse(root, command, arguments);
    }

    private static Optional<String> parse(
            CommandLine root, CommandLine command, String[] arguments) {
        command.getCommandSpec().parser().collectErrors(true);
        try {
            var parsed = root.parseArgs(arguments).asCommandLineList().getLast().getParseResult();
            return parsed.errors().stream()
                    .filter(error ->
                            !(error.getCause() instanceof TypeConversionException
                                    && String.valueOf(error.getMessage()).contains(VALUE)))
                    .map(Exception::toString)
                    .findFirst();
        } catch (ParameterException rejected) {
            return Optional.of(rejected.toString());
        }
    }
}
