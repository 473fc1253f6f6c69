package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.SafetyCheck;
import dev.quorate.cli.command.Environment;
import dev.quorate.cli.option.OverrideOptions;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine.Model.CommandSpec;

import java.nio.file.Path;
import java.util.List;

class HelpPageTest {
    @TempDir Path directory;

    @Test
    void everyHelpOpensWithTheCommonUseAndListsOnlyItsOwnOverrides() {
        checkHelp(Commands.treeFor(Environment.ofProcess()).getCommandSpec());

        assertThat(help("member stop --help"))
                .contains("quorum-margin", "preflight")
                .doesNotContain("v2-keys");
    }

    private static void checkHelp(CommandSpec command) {
        var page = new HelpPage(command);
        List<String> lines = page.text().lines().toList();
        assertThat(lines.getFirst()).isEqualTo(page.description().getFirst());
        assertThat(lines.get(2)).isIn("Examples:", "Getting started:");
        assertThat(lines.get(3))
                .contains(command.qualifiedName())
                .doesNotContain("--override", "--dry-run", "--yes");

        List<SafetyCheck> offered = OverrideOptions.offered(command);
        assertThat(offered.isEmpty())
                .as(command.qualifiedName())
                .isEqualTo(command.findOption("--override") == null);
        String text = page.text().replaceAll("\\s+", " ");
        for (SafetyCheck check : SafetyCheck.values()) {
            assertThat(text.contains(" " + check + " ("))
                    .as("%s lists %s", command.qualifiedName(), check)
                    .isEqualTo(offered.contains(check));
        }
        command.subcommands().values().forEach(child -> checkHelp(child.getCommandSpec()));
    }

    @ParameterizedTest
    @MethodSource("dev.quorate.cli.CommandDocumentationTest#pages")
    void helpFitsOnAScreenAndSaysHowToSeeTheRest(HelpPage page) {
        String name = page.command().qualifiedName();
        String line = (name + " --help").replaceFirst("quorate ", "");

        String screen = help(line);

        assertThat(screen.lines())
                .as("see ADVANCED_OPTIONS in HelpLayout")
                .hasSizeLessThanOrEqualTo(40);
        assertThat(screen).contains(page.examples());
        assertThat(help(line + " -v")).isEqualTo(page.text());
        if (!screen.equals(page.text())) {
            assertThat(screen).contains("Run '%s --help -v' for all options".formatted(name));
        }
    }

    @Test
    void longHelpKeepsTheCommonOptionsAndTheNotes() {
        assertThat(help("restore run --help"))
                .contains("\n  --in-place ", "\n  --to-time TIME ", "is experimental.")
                .doesNotContain("--s3-region", "--no-bump");
        assertThat(help("-v restore run -h")).contains("--s3-region", "--no-bump");
    }

    @Test
    void rootHelpBeginsWithAdoption() {
        assertThat(help("--help")).contains("Getting started:\n  quorate cluster adopt ");
    }

    @Test
    void rootHelpGroupsCommands() {
        assertThat(help("--help -v"))
                .containsSubsequence(
                        "\nClusters:\n  cluster ",
                        "\n  member ",
                        "\nBackup and restore:\n  backup ",
                        "\n  restore ",
                        "\nOperations:\n  daemon ",
                        "--verbose",
                        "stack traces");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--help", "cluster"})
    void groupsListEveryStableSubcommandOnce(String words) {
        var command = command(words);

        assertThat(HelpLayout.groups(command))
                .flatExtracting(HelpLayout.Group::commands)
                .containsExactlyInAnyOrderElementsOf(
                        command.subcommands().values().stream()
                                .distinct()
                                .filter(line -> StableCommands.includes(line.getCommandSpec()))
                                .map(line -> line.getCommandName())
                                .toList());
    }

    @Test
    void groupsOptionsByPurpose() {
        assertThat(help("restore run --help -v"))
                .containsSubsequence(
                        "\nOptions:",
                        "\n  --as NAME ",
                        "\nRestore target:",
                        "\n  --latest ",
                        "\nBackup store:\n  --store ",
                        "\nEncryption and signatures:",
                        "\nConfirmation:",
                        "\n  -y, --yes ",
                        "\nTimeouts:\n",
                        "\nOutput:",
                        "\n  -o, --output FORMAT ");
    }

    @ParameterizedTest
    @CsvSource({
        "backup, quorate backup COMMAND [OPTIONS]",
        "certs status, quorate certs status [-c NAME] [OPTIONS]",
        "certs issue, quorate certs issue NAME -c NAME [OPTIONS]",
        "cluster status, quorate cluster status [NAME | -c NAME] [OPTIONS]",
        "cluster destroy, quorate cluster destroy (NAME | -c NAME) [OPTIONS]",
        "etcdctl, quorate etcdctl [-c NAME] [OPTIONS] -- ARGS..."
    })
    void synopsisShowsArgumentsAndCluster(String words, String synopsis) {
        assertThat(new HelpPage(command(words)).synopsis()).isEqualTo(synopsis);
    }

    @Test
    void synopsisShowsRequiredChoice() {
        assertThat(new HelpPage(command("restore run")).synopsis())
                .contains("(--latest | --to-revision ");
    }

    @Test
    void wrapsLongDescriptions() {
        var help = help("certs renew --help");

        assertThat(help.lines()).allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(100));
        assertThat(help.replace('\n', ' '))
                .contains(new HelpPage(command("certs renew")).description());
    }

    private String help(String line) {
        var result = new Shell(directory).run(line.split(" "));
        assertThat(result.exit()).as(result.err()).isZero();
        return result.out();
    }

    private static CommandSpec command(String words) {
        var command = Commands.treeFor(Environment.ofProcess(), words.split(" "));
        for (var word : words.split(" ")) {
            command = command.getSubcommands().getOrDefault(word, command);
        }
        return command.getCommandSpec();
    }
}
