package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.command.Environment;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Every command says what it is for, shows an example and stands in the reference.
class CommandDocumentationTest {
    private static final Path REFERENCE = Path.of("../docs/reference/cli.md");
    private static final Path SOURCES = Path.of("src/main/java");

    /// How a command has its cluster named.
    private static final Pattern NEEDED = Pattern.compile("\\.required\\(");

    /// By what a person types; to make the whole tree for each test would take longer than they do.
    private static final Map<String, CommandSpec> COMMANDS =
            tree(Main.commandLine(Environment.ofProcess()))
                    .map(CommandLine::getCommandSpec)
                    .collect(
                            Collectors.toMap(
                                    command -> command.qualifiedName(" "), command -> command));

    static Stream<String> commands() {
        return COMMANDS.keySet().stream().sorted();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void isDescribed(String path) {
        assertThat(command(path).usageMessage().description()).isNotEmpty();
    }

    @ParameterizedTest
    @MethodSource("commands")
    void describesEachOptionAndParameter(String path) {
        assertThat(command(path).args())
                .extracting(ArgSpec::description)
                .allSatisfy(description -> assertThat(description).isNotEmpty());
    }

    @ParameterizedTest
    @MethodSource("commands")
    void showsAnExampleInItsHelp(String path) {
        assertThat(command(path).usageMessage().footer())
                .as("footer of " + path)
                .anySatisfy(line -> assertThat(line).contains(path));
    }

    @ParameterizedTest
    @MethodSource("commands")
    void standsInTheReference(String path) throws IOException {
        assertThat(Files.readString(REFERENCE)).contains("`" + path);
    }

    /// Reading may leave the cluster out where there is only one; a change never may.
    @ParameterizedTest
    @MethodSource("commands")
    void saysWhetherItsClusterMayBeLeftOut(String path) throws IOException {
        var command = command(path);
        if (command.findOption("-c") == null) {
            return;
        }
        var source =
                SOURCES.resolve(
                        command.userObject().getClass().getName().replace('.', '/') + ".java");
        var needed = NEEDED.matcher(Files.readString(source)).find();

        var reference = Files.readString(REFERENCE);
        var heading = reference.indexOf("# `" + path + "`\n");
        var synopsis = reference.indexOf("```\n", heading) + "```\n".length();
        assertThat(reference.substring(synopsis, reference.indexOf("```", synopsis)))
                .startsWith(path)
                .satisfies(text -> assertThat(text.contains("[-c NAME]")).isNotEqualTo(needed));
    }

    private static CommandSpec command(String path) {
        return Objects.requireNonNull(COMMANDS.get(path));
    }

    private static Stream<CommandLine> tree(CommandLine root) {
        return Stream.concat(
                Stream.of(root),
                root.getSubcommands().values().stream()
                        .filter(command -> !command.getCommandSpec().usageMessage().hidden())
                        .distinct()
                        .flatMap(CommandDocumentationTest::tree));
    }
}
