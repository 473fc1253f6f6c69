package dev.quorate.tests.conventions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;
import dev.quorate.tests.local.installation.Guide;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks that every command in the guides has subcommands and options that exist.
@Tag("convention")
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

    /// `StartPagesIT` runs the page.
    @Test
    void readmeProtectsAClusterAsTheStartPageDoes() throws IOException {
        var page = Guide.read("docs/start/kubeadm.md");

        assertThat(page.script("Adopt the cluster") + "\n" + page.script("Start the daemon"))
                .startsWith(Guide.read("README.md").script("Protect a cluster"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"servers", "kubeadm", "systemd", "helm"})
    void startPageReachesProtectionWithinAThousandWordsAndWithoutALink(String name)
            throws IOException {
        String page = Guide.read("docs/start/%s.md".formatted(name)).text();
        String steps = page.substring(0, page.indexOf("The cluster is now protected."));

        assertThat(steps.split("\\s+")).hasSizeLessThanOrEqualTo(1000);
        assertThat(steps).doesNotContain("](");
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
