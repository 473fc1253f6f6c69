package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;
import dev.quorate.tests.support.RunningCommand;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/// Kills `restore run` with SIGKILL at several journal lines. Rerunning the command must produce
/// one cluster with all writes that were acknowledged before the backup, and leave no stray
/// processes.
class KilledRestoreIT {
    private static final String VERSION = "3.6.18";

    /// Slightly fewer lines than a complete restore writes. At the last lines, the restore could
    /// finish before it is killed.
    private static final int LINES = 18;

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static RecordingWriter writer;

    /// Destroys the source cluster, so that the data exists only in the backup store.
    @BeforeAll
    static void backUpAndDestroy() throws Exception {
        var source = QUORATE.create("source", 1, VERSION);
        writer = RecordingWriter.to(source);
        writer.awaitProgress();
        writer.stop();
        QUORATE.succeed("backup", "now", "-c", "source");
        QUORATE.succeed("cluster", "destroy", "source", "--confirm", "source");
    }

    @AfterAll
    static void tearDown() {
        writer.close();
    }

    @Test
    void resumesWithOriginalTargetDespiteNewerBackup() throws Exception {
        var source = QUORATE.create("growing", 1, VERSION);
        source.etcdctl(source.endpoints().getFirst(), "put", "old", "1");
        QUORATE.succeed("backup", "now", "-c", "growing");
        var restored = QUORATE.cluster("grown", VERSION);
        var first = QUORATE.start(growing("--latest"));
        var reached = first.awaitCondition(() -> restored.journalLines() >= 1);
        first.kill();
        assertThat(reached).isTrue();
        source.etcdctl(source.endpoints().getFirst(), "put", "new", "2");
        QUORATE.succeed("backup", "now", "-c", "growing");
        var manager = new InProcessCli(QUORATE.stateRoot());

        manager.run(growing("--to-revision", "2")).expectRefusal(6, "grown", "latest");
        manager.succeed(growing("--latest"));

        var endpoint = restored.endpoints().getFirst();
        assertThat(restored.etcdctl(endpoint, "get", "old")).contains("1");
        assertThat(restored.etcdctl(endpoint, "get", "new")).isEmpty();
    }

    private static String[] growing(String... target) {
        return Stream.of(
                        Stream.of("restore", "run", "-c", "growing"),
                        Stream.of(target),
                        Stream.of("--as", "grown", "--local", "1", "--yes"))
                .flatMap(part -> part)
                .toArray(String[]::new);
    }

    /// Line 0 covers the download, which happens before the journal exists.
    @Test
    @Tag("sampled")
    void rerunAfterKillCreatesExactlyOneCluster() throws Exception {
        for (int lines : TestTier.killPoints(0, LINES)) {
            killRestore(lines);
        }
    }

    private static void killRestore(int lines) throws Exception {
        var cluster = QUORATE.cluster("restored-" + lines, VERSION);
        var first = begin(cluster);
        var reached =
                first.awaitCondition(() ->
                        lines == 0 ? !scratch(cluster).isEmpty() : cluster.journalLines() >= lines);
        first.kill();
        assertThat(reached).as("killed at line %d", lines).isTrue();

        new InProcessCli(QUORATE.stateRoot()).succeed(command(cluster));

        expectRestored(cluster, "killed at line %d".formatted(lines));
        cluster.remove();
    }

    private static RunningCommand begin(CreatedCluster cluster) throws IOException {
        return QUORATE.start(command(cluster));
    }

    private static String[] command(CreatedCluster cluster) {
        return new String[] {
            "restore",
            "run",
            "-c",
            "source",
            "--latest",
            "--as",
            cluster.name(),
            "--local",
            "3",
            "--yes"
        };
    }

    private static void expectRestored(CreatedCluster cluster, String killed) throws Exception {
        var status = cluster.status();
        assertThat(status.path("health").asString())
                .as("%s: %s", killed, status)
                .isEqualTo("healthy");
        assertThat(CreatedCluster.each(status, "role"))
                .as(killed)
                .hasSize(3)
                .doesNotContain("learner");
        assertThat(writer.acknowledged()).isPositive();
        assertThat(writer.losses(cluster)).as(killed).isEmpty();
        Leftovers.expectNone(cluster, CreatedCluster.each(status, "host"));
        assertThat(scratch(cluster)).as(killed).isEmpty();
    }

    private static List<Path> scratch(CreatedCluster cluster) throws IOException {
        var scratch = cluster.directory().resolve("scratch");
        if (!Files.isDirectory(scratch)) {
            return List.of();
        }
        try (var files = Files.list(scratch)) {
            return files.toList();
        }
    }
}
