package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;
import dev.quorate.ErrorCode;
import dev.quorate.StableCode;
import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Keeps the interface that a release freezes small and uniform.
class PublicContractTest {
    private static final List<CommandSpec> COMMANDS =
            CommandReference.pages(Commands.tree(Environment.ofProcess()).getCommandSpec())
                    .map(HelpPage::command)
                    .filter(command -> command.subcommands().isEmpty())
                    .toList();

    /// A command counts as a change unless it is listed here.
    private static final String READ_ONLY =
            "status|.* (status|list|show|history|logs?)|cluster (env|endpoints|top|validate)|backup"
                    + " report|restore plan|snapshot verify|kube"
                    + " (get|diff|deleted)|doctor|completion|version";

    /// The commands that work on a file, an operation, this machine or all clusters.
    private static final String WITHOUT_CLUSTER =
            "(snapshot|daemon|state|ops) .*|(cluster|etcd) list|cluster validate|certs"
                    + " signing-key|dr rescue|ui|demo|completion|version";

    @TempDir Path directory;

    @Test
    void atMostFortyCommandsAreStable() {
        assertThat(COMMANDS)
                .filteredOn(StableCommands::includes)
                .map(PublicContractTest::name)
                .containsExactlyInAnyOrderElementsOf(StableCommands.NAMES)
                .hasSizeLessThanOrEqualTo(40);
    }

    @Test
    void helpMarksEveryOtherCommandAsAdvanced() {
        for (CommandSpec command : COMMANDS) {
            boolean advanced = !StableCommands.NAMES.contains(name(command));
            String listed = "(?s).*\nAdvanced commands:(\n  [^\n]*)*\n  " + command.name() + " .*";

            assertThat(new HelpPage(command.parent()).text().matches(listed))
                    .as(name(command))
                    .isEqualTo(advanced);
            assertThat(new HelpPage(command).text().contains("is an advanced command"))
                    .as(name(command))
                    .isEqualTo(advanced);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "backup window, backup status",
        "backup archive status, backup status",
        "backup find, backup log --deleted /",
        "backup schedule next, backup schedule list --next 3",
        "cluster plan, cluster apply --dry-run",
        "host check, doctor",
        "etcd copy, etcd install --from-cluster"
    })
    void mergedCommandHasOnlyItsNewName(String removed, String merged) {
        run(removed + " -c nope").expectRefusal(2, "unknown command");
        run(merged + " -c nope").expectRefusal(5, "\"nope\" not found");
    }

    @ParameterizedTest
    @CsvSource({
        "backup log --deleted / --values, cannot be used with",
        "backup log --deleted / --prefix /a, cannot be used with",
        "backup log --at-least 2, --deleted",
        "cluster upgrade -c prod --version 3.6.18 --yes, Unknown option: '--version'",
        "cluster -V upgrade 3.6.18 -c prod --yes, Unknown option: '-V'",
        "--version cluster upgrade 3.6.18 -c prod --yes, takes no command",
        "--version 3.6.18, takes no command",
        "cluster pause -c dev --reason x --wait, Unknown option: '--wait'",
        "backup now -c dev --trust x, Unknown options: '--trust'",
        "backup prune -c dev --timeout 5m, --timeout requires --wait",
        "member restart -c dev --reason x, --reason requires --override",
        "backup show latest --manifest --top 5, --top cannot be used with --manifest",
        "backup log --json-lines -o yaml, --output cannot be used with --json-lines",
        "cluster endpoints --listen *:1, --listen cannot be used with --format list",
        "cluster endpoints --format nginx --cert-dir /x, --cert-dir cannot be used with",
        "cluster endpoints --format nginx -o json, cannot be used with -o json",
        "daemon run --once --identity x, --identity cannot be used with --once",
        "restore run --latest --to-file x --ca-dir y, --ca-dir requires --as",
        "restore run --from-file x --to-file y --store-time now-1h, cannot be used with"
                + " --store-time",
        "restore keys --latest --key a --on-conflict skip, --on-conflict requires --into",
        "restore keys --latest --key a --into dev --values, --values cannot be used with --into",
        "kube list --from-file x --branch b, cannot be used with --branch",
        "kube diff --from-file x --against-file y -c dev, cannot be used with -c",
        "backup schedule list --next 1001, --next must be",
        "backup export-files -c dev, either --to-dir or --to-node",
        "backup export-files -c dev --to-dir x --to-node local, either --to-dir or --to-node",
        "backup export-files -c dev --to-dir x --dry-run, requires --to-node",
        "etcd install, either VERSION or --from-cluster",
        "etcd install 3.6.18 --from-cluster, cannot be used with",
        "etcd install 3.6.18 -c dev, requires --from-cluster",
        "restore plan -c dev --latest --in-place --to-file x, cannot be used with --in-place",
        "restore plan -c dev --latest --files-at now, requires --in-place",
        "restore plan -c dev --latest --in-place --confirm dev, Unknown option"
    })
    void rejectsOptionsThatWouldBeIgnored(String line, String problem) {
        run(line).expectRefusal(2, problem);
    }

    /// picocli runs no command after a version option, and exits with 0.
    @Test
    void onlyTheProgramItselfHasVersionOption() {
        assertThat(CommandReference.pages(COMMANDS.getFirst().root()).map(HelpPage::command))
                .filteredOn(command -> command.options().stream().anyMatch(OptionSpec::versionHelp))
                .map(CommandSpec::qualifiedName)
                .containsExactly("quorate");
    }

    @Test
    void everyCommandForOneClusterTakesTheSameOption() {
        assertThat(COMMANDS)
                .filteredOn(command -> !name(command).matches(WITHOUT_CLUSTER))
                .allSatisfy(command ->
                        assertThat(new HelpPage(command).text())
                                .contains("\n  -c, --cluster NAME "));
    }

    @Test
    void everyClusterCommandWithoutAnotherArgumentTakesTheShorthand() {
        Set<String> others = Set.of("list", "scale", "upgrade", "validate");
        for (CommandSpec command : COMMANDS) {
            boolean expected =
                    name(command).equals("status")
                            || (command.parent().name().equals("cluster")
                                    && !others.contains(command.name()));

            assertThat(new HelpPage(command).text().contains("Short for -c NAME"))
                    .as(name(command))
                    .isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"status", "destroy --confirm a", "create --local 1", "adopt --discover"})
    void refusesTwoDifferentClusters(String command) {
        run("cluster " + command + " a -c b").expectRefusal(2, "two clusters were given");
    }

    @Test
    void exactlyTheCommandsThatChangeSomethingTakeYes() {
        assertThat(COMMANDS)
                .filteredOn(command ->
                        name(command).matches(READ_ONLY) == (command.findOption("--yes") != null))
                .map(PublicContractTest::name)
                .isEmpty();
    }

    /// No command can let `--yes` replace `--confirm` if only the yes-or-no prompt reads it.
    @Test
    void yesNeverReplacesConfirmationByName() throws IOException {
        new Shell(directory.resolve("home")).register("dev");

        run("cluster destroy -c dev --yes").expectRefusal(7, "--confirm dev");
        // One method accepts --yes, and one refuses it.
        assertThat(matches("cli/commands/src/main/java", "\\.yes\\b"))
                .containsExactly("Terminal.java: .yes", "Terminal.java: .yes");
    }

    @Test
    void everyReasonBelongsToOneOfThirtyCodes() {
        assertThat(Stream.of(ErrorCode.values()).map(ErrorCode::stable).distinct())
                .containsExactlyInAnyOrder(StableCode.values())
                .hasSizeLessThanOrEqualTo(30);
        assertThat(StableCode.ofReason("CRASH_LOOP")).isEqualTo(StableCode.MEMBER_UNHEALTHY);
        assertThat(StableCode.ofReason("OF_ANOTHER_RELEASE")).isEqualTo(StableCode.FAILED);
    }

    @Test
    void errorDocumentHasTheCodeAndTheReason() {
        JsonNode error = run("cluster status -o json").expect(5).json();

        assertThat(error.path("code").asString()).isEqualTo("NO_SUCH_CLUSTER");
        assertThat(error.path("reason").asString()).isEqualTo("NO_CLUSTER");
    }

    /// The reference has all help texts. Only the spec's section has the other name.
    @Test
    void outputAndDocumentationSayAdopted() throws IOException {
        String otherWord = "(?i)\\b(external\\s+(cluster|node|member)|(is|an) external\\b)";

        assertThat(matches("docs", otherWord)).isEmpty();
        assertThat(matches("README.md", otherWord)).isEmpty();
        assertThat(matches("cli/dist/src", otherWord)).isEmpty();
        for (Path main : Checkout.mainDirectories()) {
            assertThat(matches(main.toString(), "\"[^\"\n]*" + otherWord)).isEmpty();
        }
    }

    /// Returns each match in the text files below a path of the repository, with its file's name.
    private static List<String> matches(String path, String regex) throws IOException {
        var pattern = Pattern.compile(regex);
        var found = new ArrayList<String>();
        try (var files = Files.walk(Checkout.file(path))) {
            for (Path file :
                    files.filter(each -> each.toString().matches(".*\\.(java|jte|md|json|ya?ml)"))
                            .toList()) {
                pattern.matcher(Files.readString(file))
                        .results()
                        .forEach(match -> found.add(file.getFileName() + ": " + match.group()));
            }
        }
        return found;
    }

    private Shell.Result run(String line) {
        return new Shell(directory.resolve("home")).run(line.split(" "));
    }

    private static String name(CommandSpec command) {
        return command.qualifiedName().replaceFirst("quorate ", "");
    }
}
