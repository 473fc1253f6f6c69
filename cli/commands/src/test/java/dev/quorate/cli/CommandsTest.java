package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import picocli.CommandLine;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;

class CommandsTest {
    private final Environment environment = Environment.ofProcess();

    static Set<String> nouns() {
        return Commands.tree(Environment.ofProcess()).getSubcommands().keySet();
    }

    @ParameterizedTest
    @MethodSource("nouns")
    void partialTreeContainsAllSubcommandsOfItsNoun(String noun) {
        var whole = Commands.tree(environment);
        var part = Commands.treeFor(environment, noun, "--help");

        assertThat(paths(part)).containsAll(paths(whole, "quorate " + noun));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--help", "completion", "clutser", ""})
    void helpCompletionAndUnknownWordsGetTheFullTree(String argument) {
        var tree = Commands.treeFor(environment, argument);

        assertThat(paths(tree)).isEqualTo(paths(Commands.tree(environment)));
    }

    @Test
    void buildsOnlyTheSelectedCommand() {
        var tree = Commands.treeFor(environment, "member", "quarantine", "list", "--help");

        assertThat(paths(tree))
                .containsExactlyInAnyOrder(
                        "quorate",
                        "quorate member",
                        "quorate member quarantine",
                        "quorate member quarantine list");
    }

    @Test
    void versionBuildsNoSubcommands() {
        assertThat(Commands.treeFor(environment, "--version").getSubcommands()).isEmpty();
    }

    /// TLS connections are always verified. The only way to opt out is not to use TLS.
    @Test
    void noOptionDisablesCertificateVerification() {
        var names = new TreeSet<String>();
        options(Commands.tree(environment), names);

        assertThat(names).hasSizeGreaterThan(50).contains("--s3-ca");
        assertThat(names)
                .noneMatch(name -> name.matches(".*(insecure|skip|unverified|no-check|verify-).*"));
    }

    private static void options(CommandLine command, Set<String> names) {
        command.getCommandSpec().options().forEach(option -> names.addAll(List.of(option.names())));
        command.getSubcommands().values().forEach(child -> options(child, names));
    }

    /// Returns the root and the command paths under one noun.
    private static Set<String> paths(CommandLine root, String noun) {
        var paths = new TreeSet<>(paths(root));
        paths.removeIf(path -> !(path + " ").startsWith(noun + " ") && !path.equals("quorate"));
        return paths;
    }

    private static Set<String> paths(CommandLine command) {
        var paths = new TreeSet<String>();
        paths.add(command.getCommandSpec().qualifiedName(" "));
        command.getSubcommands().values().forEach(child -> paths.addAll(paths(child)));
        return paths;
    }
}
