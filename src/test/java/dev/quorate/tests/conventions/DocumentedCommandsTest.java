package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.tests.local.installation.Guide;

import org.junit.jupiter.api.Test;

import picocli.CommandLine.ParameterException;

import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that every command in the guides has subcommands and options that exist.
class DocumentedCommandsTest {
    private static final Pattern WORD = Pattern.compile("(?:'[^']*'|\"[^\"]*\"|\\S)+");

    @Test
    void everyCommandParses() {
        var repository = Repository.current();
        var commands =
                Stream.concat(
                                Stream.of(repository.root().resolve("README.md")),
                                repository.files("docs", ".md").stream())
                        .flatMap(page -> new Guide(Repository.read(page)).scripts().stream())
                        .flatMap(String::lines)
                        .filter(line -> line.startsWith("quorate "))
                        .distinct()
                        .toList();

        assertThat(commands)
                .hasSizeGreaterThan(200)
                .filteredOn(command -> !parses(command))
                .isEmpty();
        assertThat(parses("quorate backup now --everything")).isFalse();
    }

    private static boolean parses(String command) {
        var words =
                WORD.matcher(command)
                        .results()
                        .skip(1)
                        .map(MatchResult::group)
                        .takeWhile(word -> !word.matches("2?[#|>&].*"))
                        .map(word -> word.replaceAll("['\"]", ""))
                        .toArray(String[]::new);
        try {
            Main.commandLine(Environment.ofProcess(), words).parseArgs(words);
            return true;
        } catch (ParameterException invalid) {
            // A placeholder, such as TIME, is not a valid value.
            return invalid.getValue() != null && invalid.getValue().matches("[A-Z_]+");
        }
    }
}
