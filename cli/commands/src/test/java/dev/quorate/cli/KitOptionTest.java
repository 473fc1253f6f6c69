package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine.Model.CommandSpec;

import java.nio.file.Path;
import java.util.stream.Stream;

/// Checks that a recovery kit can replace the options that it has the values of.
class KitOptionTest {
    @TempDir Path directory;

    @Test
    void everyCommandWithAStoreAnIdentityOrAFingerprintTakesAKit() {
        var commands =
                CommandReference.pages(Commands.tree(Environment.ofProcess()).getCommandSpec())
                        .map(HelpPage::command)
                        .filter(command ->
                                Stream.of("--store", "--identity", "--trust")
                                        .anyMatch(name -> command.findOption(name) != null))
                        .toList();

        assertThat(commands).hasSizeGreaterThan(25);
        assertThat(commands)
                .filteredOn(command -> command.findOption("--recovery-kit") == null)
                .map(CommandSpec::qualifiedName)
                .containsExactly("quorate demo");
    }

    @Test
    void unusableKitIsAnOrdinaryErrorAndDoesNotPreventHelp() {
        var shell = new Shell(directory);

        shell.run("backup", "list", "--recovery-kit", "absent.kit")
                .expectRefusal(2, "absent.kit does not exist");
        shell.run("backup", "list", "--recovery-kit", "absent.kit", "--help").expect(0);
        assertThat(
                        shell.run("backup", "list", "--recovery-kit", "AGE-SECRET-KEY-1X")
                                .expect(2)
                                .err())
                .doesNotContain("KEY-1X");
    }

    @Test
    void emptyStateSuggestsTheKitFirst() {
        assertThat(new Shell(directory).run("cluster", "status").expect(5).err())
                .containsSubsequence(
                        "quorate dr recover-manager --recovery-kit FILE  # if",
                        "quorate dr recover-manager --store URL",
                        "# or without a kit");
    }
}
