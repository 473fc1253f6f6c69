package dev.quorate.cli.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.quorate.cli.Shell;
import dev.quorate.manager.spec.local.LocalClusterSpec;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.manager.spec.value.DnsLabel;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/// Tests the runbook of a cluster without running members or backups.
class RunbookTest {
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```.*?^```$");
    private static final Pattern RESTORED = Pattern.compile("--as (\\S+) --local (\\d)");

    @TempDir Path directory;

    private Shell shell;
    private String book = "";

    @BeforeEach
    void write() throws IOException {
        shell = new Shell(directory.resolve("home"));
        shell.register("dev");
        book = shell.run("dr", "runbook", "-c", "dev").out();
    }

    /// Commands inside sentences are overlooked by readers in a hurry, and by the test that runs
    /// the runbook.
    @Test
    void sectionsHaveCommandsOnlyInCodeBlocks() {
        var chapters = book.substring(book.indexOf("\n## "));

        assertThat(BLOCK.matcher(chapters).replaceAll("")).doesNotContain("`quorate ");
    }

    @Test
    void listsTheDaemonsConfigurationAmongTheThingsToKeep() {
        assertThat(book).containsPattern("`daemon.yaml`.*keep a copy");
    }

    @Test
    void replacesOnlyAnEarlierRunbook() throws IOException {
        Path kit = Files.writeString(directory.resolve("dev.kit"), "the only copy of a key");
        Path earlier = Files.writeString(directory.resolve("dev.md"), book + "outdated");

        shell.run("dr", "runbook", "-c", "dev", "--to-file", kit.toString())
                .expectRefusal(2, "is not a runbook");
        shell.run("dr", "runbook", "-c", "dev", "--to-file", earlier.toString()).expect(0);

        assertThat(kit).hasContent("the only copy of a key");
        assertThat(earlier).content().contains("runbook: dev").doesNotEndWith("outdated");
    }

    /// A cluster has an even number of voters between two single-member changes.
    @Test
    void suggestsValidNameAndSizeForNewCluster() throws IOException {
        var longest = "a".repeat(57);
        shell.register(longest);
        try (var cluster =
                shell.environment().services().clusters().registry().openManaged(longest)) {
            var spec = cluster.spec();
            cluster.write(
                    new LocalClusterSpec(
                                    TestPorts.of(shell.stateRoot()),
                                    LocalClusterSpec.portsOf(List.of(spec)))
                            .withMoreLocalHosts(spec, 1, shell.stateRoot().resolve("data"))
                            .withMembers(2));
        }

        var written = shell.run("dr", "runbook", "-c", longest).out();

        assertThat(RESTORED.matcher(written).results())
                .hasSize(3)
                .allSatisfy(restored -> {
                    assertThatCode(() -> DnsLabel.ofNewCluster(restored.group(1)))
                            .doesNotThrowAnyException();
                    assertThat(restored.group(2)).isEqualTo("1");
                });
    }
}
