package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Problem;
import dev.quorate.backup.catalog.AuthChange;
import dev.quorate.backup.catalog.DrillRecord;
import dev.quorate.backup.catalog.DrillRecords;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.Stores;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.directory.ManagerState;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Tests that status reports the points that a restore can reach.
@Tag("simulation")
class RecoveryWindowScenariosTest {

    @Test
    void recoveryFromTheBackupsSaysFirstThatUsersAreOlder() throws IOException {
        Story.play(story -> {
            JsonNode backup = story.run("backup now -o json").json();
            // The model has no users.
            var change =
                    new AuthChange(
                            new LineageId(backup.path("lineage").asString()),
                            "0a0b0c0d",
                            new Manifest.Auth(false, 9),
                            backup.path("revision").asLong(),
                            story.deployment.site.now(),
                            Optional.empty());
            var key =
                    ManagerState.open(story.deployment.home())
                            .cluster(Deployment.CLUSTER)
                            .orElseThrow()
                            .openPki()
                            .signer();
            try (var store = Stores.open(new StoreAddress.Directory(story.deployment.store()))) {
                ChangeLog.open(store, Deployment.CLUSTER, key.verifyingKey()).record(change, key);
            }
            story.deployment.serving().forEach(host -> story.deployment.wipe(host, true));
            story.deployment.pass(10);

            String output = story.run("dr recover-quorum").expect(0).err();

            assertThat(output.lines().filter(line -> line.startsWith("Data loss")))
                    .as("in the plan and in the result")
                    .hasSize(2)
                    .allMatch(line -> line.contains("users and roles are older than the target"));
        });
    }

    @Test
    void restoreInPlaceKeepsTheEarlierPointsInTheWindow() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.deployment.pass(30);
            String restore = story.backUp();
            story.deployment.pass(30);
            String start = windowStart(story);

            story.run(restore).expect(0);

            assertThat(windowStart(story)).isEqualTo(start);
            assertThat(story.run("cluster status").out())
                    .containsIgnoringWhitespaces("ago, except for a restore or rollback from");
            story.run("restore plan --to-time " + start).expect(0);
        });
    }

    @Test
    void rollbackKeepsTheEarlierPointsInTheWindow() throws IOException {
        Story.play(story -> {
            story.adopt();
            story.deployment.manager.startDaemon();
            Runnable rollBack = story.deployment.site.takeDiskImages();
            story.deployment.pass(30);
            story.backUp();
            String start = windowStart(story);

            rollBack.run();
            story.deployment.pass(60);
            story.run("backup now --wait");
            story.run("backup accept-loss").expect(0);
            scan(story);

            assertThat(story.run("backup status -o json").json().path("items")).hasSize(2);
            assertThat(windowStart(story)).isEqualTo(start);
            assertThat(story.run("cluster status").out())
                    .containsIgnoringWhitespaces("ago, except for a restore or rollback from");
        });
    }

    @Test
    void showsTheDrillOfAnotherMachine() throws IOException {
        Story.play(story -> {
            JsonNode backup = story.run("backup now -o json").json();
            // The model cannot run a drill.
            var second = Duration.ofSeconds(1);
            var timing =
                    new DrillRecord.Timing(
                            new DrillRecord.Phases(second, second, second, second, second), second);
            var drill =
                    new DrillRecord(
                            Deployment.CLUSTER,
                            new LineageId(backup.path("lineage").asString()),
                            BackupId.parse(backup.path("id").asString()).orElseThrow(),
                            backup.path("revision").asLong(),
                            "latest",
                            "3.6.18",
                            1,
                            9,
                            0,
                            Optional.of(new Problem("a key differs")),
                            Optional.empty(),
                            timing,
                            100,
                            "test",
                            story.deployment.site.now());
            var state =
                    ManagerState.open(story.deployment.home())
                            .cluster(Deployment.CLUSTER)
                            .orElseThrow();
            try (var store = Stores.open(new StoreAddress.Directory(story.deployment.store()))) {
                DrillRecords.open(store, Deployment.CLUSTER)
                        .record(drill, ClusterPki.open(state.pki()).signer());
            }

            story.deployment.manager.startDaemon();
            story.deployment.pass(30);

            assertThat(story.run("cluster status").out()).contains("last drill FAILED");
            assertThat(story.run("backup status").out())
                    .containsPattern("Drill +\\S+, FAILED: a key differs");
        });
    }

    /// The model's daemon lists the store only when it starts.
    private static void scan(Story story) throws IOException, InterruptedException {
        story.run("backup accept-loss --dry-run");
    }

    private static String windowStart(Story story) throws IOException, InterruptedException {
        var start = story.run("cluster status -o json").json().at("/protection/windowStart");
        assertThat(start.isString()).as("the window is known").isTrue();
        return start.asString();
    }
}
