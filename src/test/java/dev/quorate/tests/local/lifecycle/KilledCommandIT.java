package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Leftovers;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;

/// Kills commands with SIGKILL at several lines of their journal. Running the command again must
/// complete it, with no duplicate steps, lost writes or orphaned members.
@Tag("sampled")
class KilledCommandIT {
    /// Slightly fewer than the lines of a complete run, because near the end a command may exit
    /// before it is killed.
    private static final int LINES_CREATE = 18;

    private static final int LINES_REPLACE = 15;
    private static final int LINES_GROW = 18;

    /// A removed member exits by itself, so the stop step may be missing.
    private static final int LINES_SHRINK = 9;

    @RegisterExtension private static final Quorate QUORATE = Quorate.forTheClass();

    private static CreatedCluster sharedCluster() {
        return QUORATE.cluster("standing", "3.6.18");
    }

    @BeforeAll
    static void create() throws Exception {
        QUORATE.create("standing", 3, "3.6.18");
    }

    /// Line 0 covers a kill before the journal exists, while certificates are being issued.
    @Test
    void repeatingKilledCreateBootstrapsOneCluster() throws Exception {
        for (int lines : TestTier.killPoints(0, LINES_CREATE)) {
            killCreate(lines);
        }
    }

    private static void killCreate(int lines) throws IOException, InterruptedException {
        var cluster = QUORATE.cluster("created-" + lines, "3.6.18");
        var command =
                new String[] {
                    "cluster", "create", cluster.name(), "--local", "3", "--etcd-version", "3.6.18"
                };
        var first = QUORATE.start(command);
        var reached =
                first.awaitCondition(
                        () -> Files.exists(cluster.directory()) && cluster.journalLines() >= lines);
        first.kill();
        assertThat(reached).as("killed at line %d", lines).isTrue();
        assertThat(RemedyJson.text(cluster.status().path("next")))
                .as("the advice after line %d, which must not call the learner unknown", lines)
                .doesNotContain("member promote");
        QUORATE.succeed(command);

        expect(cluster, 3, lines);
        cluster.remove();
    }

    @Test
    void repeatingKilledReplaceReplacesOneMember() throws Exception {
        var cluster = sharedCluster();
        var status = cluster.status();
        try (var writer = RecordingWriter.to(cluster)) {
            for (int lines : TestTier.killPoints(1, LINES_REPLACE)) {
                var victim = status.path("members").path(lines % 3);
                killAndRepeat(
                        lines,
                        "member",
                        "replace",
                        victim.path("name").asString(),
                        "-c",
                        cluster.name(),
                        "--yes");

                status = expect(cluster, 3, lines);
                assertThat(CreatedCluster.each(status, "id"))
                        .as("killed at line %d", lines)
                        .doesNotContain(victim.path("id").asString());
                redirectAndAwaitProgress(writer, status);
            }
            writer.verifyAllPresent(cluster);
        }
    }

    @Test
    void repeatingKilledScaleReachesTargetSize() throws Exception {
        try (var writer = RecordingWriter.to(sharedCluster())) {
            for (int lines : TestTier.killPoints(1, LINES_GROW)) {
                killScale(writer, 5, lines);
                // Shrinking has fewer lines, so cycle through them.
                killScale(writer, 3, 1 + lines % (LINES_SHRINK - 1));
            }
            writer.verifyAllPresent(sharedCluster());
        }
    }

    private static void killScale(RecordingWriter writer, int voters, int lines)
            throws IOException, InterruptedException {
        killAndRepeat(
                lines, "cluster", "scale", "" + voters, "-c", sharedCluster().name(), "--yes");

        redirectAndAwaitProgress(writer, expect(sharedCluster(), voters, lines));
    }

    private static void killAndRepeat(long lines, String... command)
            throws IOException, InterruptedException {
        var cluster = sharedCluster();
        // The quarantined data of dozens of members would fill a small disk.
        cluster.deleteQuarantinedData();
        var before = cluster.journalLines();
        var first = QUORATE.start(command);
        var reached = first.awaitCondition(() -> cluster.journalLines() >= before + lines);
        first.kill();
        assertThat(reached).as("killed at line %d", lines).isTrue();
        QUORATE.succeed(command);
    }

    private static void redirectAndAwaitProgress(RecordingWriter writer, JsonNode status) {
        writer.redirect(CreatedCluster.members(status).map(CreatedCluster::endpoint).toList());
        writer.awaitProgress();
    }

    private static JsonNode expect(CreatedCluster cluster, int voters, long lines)
            throws IOException, InterruptedException {
        var status = cluster.status();
        assertThat(status.path("health").asString())
                .as("killed at line %d: %s", lines, status)
                .isEqualTo("healthy");
        assertThat(CreatedCluster.each(status, "role"))
                .as("killed at line %d", lines)
                .hasSize(voters)
                .doesNotContain("learner");
        Leftovers.expectNone(cluster, CreatedCluster.each(status, "host"));
        return status;
    }
}
