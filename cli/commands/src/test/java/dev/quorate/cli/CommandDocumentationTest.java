package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Every command has complete help, and the reference page matches the help.
class CommandDocumentationTest {
    private static final Path REFERENCE = Checkout.file("docs/reference/cli.md");

    /// A word or a quoted string on a command line.
    private static final Pattern WORD = Pattern.compile("'[^']*'|\"[^\"]*\"|\\S+");

    /// Separates the hand-written introduction from the generated text.
    private static final String MARKER =
            "<!-- CommandDocumentationTest generates the rest of this page when run with"
                    + " -Dformat=apply. -->\n\n";

    private static final CommandSpec ROOT =
            Main.commandLine(Environment.ofProcess()).getCommandSpec();

    static Stream<Named<HelpPage>> pages() {
        return CommandReference.pages(ROOT)
                .map(page -> Named.of(page.command().qualifiedName(), page));
    }

    @Test
    void referenceIsCurrent() throws IOException {
        var page = Files.readString(REFERENCE);
        assertThat(page).contains(MARKER);
        var expected =
                page.substring(0, page.indexOf(MARKER)) + MARKER + CommandReference.index(ROOT);
        if ("apply".equals(System.getProperty("format"))) {
            Files.writeString(REFERENCE, expected);
        }

        assertThat(REFERENCE)
                .as("run this test with -Dformat=apply to regenerate the page")
                .hasContent(expected);
    }

    @Test
    void eachNounHasACurrentPage() throws IOException {
        Path directory = REFERENCE.resolveSibling("cli");
        Map<String, String> expected = CommandReference.nounPages(ROOT);
        for (var page : expected.entrySet()) {
            Path file = directory.resolve(page.getKey());
            if ("apply".equals(System.getProperty("format"))) {
                Files.writeString(file, page.getValue());
            }
            assertThat(file)
                    .as("run this test with -Dformat=apply to regenerate the page")
                    .hasContent(page.getValue());
        }

        assertThat(directory.toFile().list())
                .contains("cluster.md")
                .containsExactlyInAnyOrderElementsOf(expected.keySet());
    }

    @ParameterizedTest
    @MethodSource("pages")
    void takesTrustIfItReadsAStore(HelpPage page) {
        var command = page.command();
        String writers = "backup (now|prune|import|hold|release|choose-branch)";
        if (HelpLayout.name(command).matches(writers)) {
            assertThat(command.findOption("--trust")).isNull();
        } else if (command.findOption("--store") != null
                && !command.name().matches("create|runbook|doctor|demo|signing-key")) {
            assertThat(command.findOption("--trust")).isNotNull();
        }
    }

    @ParameterizedTest
    @MethodSource("pages")
    void hasADescription(HelpPage page) {
        assertThat(page.description()).isNotEmpty();
    }

    @ParameterizedTest
    @MethodSource("pages")
    void describesEachOptionAndParameter(HelpPage page) {
        assertThat(page.command().args())
                .extracting(ArgSpec::description)
                .allSatisfy(description -> assertThat(description).isNotEmpty());
    }

    @ParameterizedTest
    @MethodSource("pages")
    void helpListsEveryOption(HelpPage page) {
        var text = page.text();

        assertThat(page.command().options())
                .filteredOn(option -> !option.hidden())
                .allSatisfy(option ->
                        assertThat(text)
                                .contains("\n  " + String.join(", ", option.names()) + " "));
    }

    @ParameterizedTest
    @MethodSource("pages")
    void hasAnExample(HelpPage page) {
        assertThat(page.examples())
                .anySatisfy(line -> assertThat(line).contains(page.command().qualifiedName()));
    }

    /// Runs one of the command's examples without its cluster, in an empty state directory.
    @ParameterizedTest
    @MethodSource("pages")
    void synopsisShowsWhetherTheClusterIsRequired(HelpPage page, @TempDir Path directory) {
        // These work without an existing cluster.
        boolean needsNoCluster =
                page.command().name().matches("create|adopt|doctor|install|signing-key");
        if (needsNoCluster || page.command().findOption("-c") == null) {
            return;
        }
        var name = page.command().qualifiedName();
        var example =
                page.examples().stream()
                        .filter(line -> line.startsWith(name) && !line.contains("--store"))
                        .filter(line -> !line.contains("--recovery-kit"))
                        .findFirst()
                        .orElse(name)
                        .replaceAll(" +[#|>] .*| -c \\S+| --dry-run", "")
                        .replaceFirst("^(" + name + ") (prod|dev)\\b(?!-)", "$1");

        var result =
                new Shell(directory.resolve("state"))
                        .run(
                                WORD.matcher(example)
                                        .results()
                                        .skip(1)
                                        .map(word -> word.group().replaceAll("['\"]", ""))
                                        .toArray(String[]::new));

        var required = result.err().contains("Missing required option: -c");
        var needsStore = result.err().contains("--store, --identity and --trust are required");
        assertThat(result.exit())
                .as("%s: %s", example, result.err())
                .isEqualTo(required || needsStore ? 2 : 5);

        assertThat(page.synopsis()).contains("-c NAME");
        assertThat(page.synopsis().contains("-c NAME]"))
                .as("optional in '%s'; see HelpLayout", page.synopsis())
                .isNotEqualTo(required);
    }
}
