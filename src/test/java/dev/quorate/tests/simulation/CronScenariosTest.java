package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Tests `daemon run --once` and `--quiet`. The model's clock starts at midnight, and the default
/// slots of the verification and the retention are at 04:30 and 05:15.
@Tag("simulation")
class CronScenariosTest {
    private static final String ONCE = "daemon run --once";

    private static CommandRun run(Story story, String command)
            throws IOException, InterruptedException {
        return story.day.run(List.of(command.split(" ")));
    }

    private static int backups(Story story) throws IOException, InterruptedException {
        return story.run("backup list -o json").json().path("items").size();
    }

    private static void skipHours(Story story, int hours) {
        story.deployment.site.skip(Duration.ofHours(hours));
        story.deployment.pass(10);
    }

    @Test
    @Tag("seeds")
    void takesASnapshotAtEveryRunAndTheOtherJobsWhenDue() throws IOException {
        Story.play(story -> {
            int before = backups(story);
            assertThat(run(story, ONCE).expect(0).out())
                    .contains("prod: snapshot: backup")
                    .hasLineCount(1);

            skipHours(story, 6);
            assertThat(run(story, ONCE).expect(0).out())
                    .contains("snapshot:", "verification: verified", "retention:");
            assertThat(run(story, ONCE).expect(0).out()).hasLineCount(1);
            assertThat(backups(story)).isEqualTo(before + 3);
            assertThat(story.run("cluster status").out())
                    .contains("no automatic repair or archiving");
        });
    }

    @Test
    void repairsNothing() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(2, true);
            story.deployment.pass(60);

            assertThat(run(story, ONCE).out()).contains("snapshot: backup");
            story.deployment.pass(60);
            assertThat(story.deployment.serving()).containsExactly(1, 3);
        });
    }

    @Test
    void quietRunsPrintOnlyFailures() throws IOException {
        Story.play(story -> {
            for (String command : List.of(ONCE + " --quiet", "backup now -c prod --quiet")) {
                int before = backups(story);
                CommandRun passed = run(story, command).expect(0);
                assertThat(passed.out() + passed.err()).isEmpty();
                assertThat(backups(story)).isEqualTo(before + 1);

                try (var _ = story.deployment.unmountStore()) {
                    CommandRun failed = run(story, command);
                    assertThat(failed.exitCode()).isNotIn(0, 3);
                    assertThat(failed.err()).contains("error:", "next:");
                }
            }
        });
    }

    @Test
    void pausedScheduleAndEmptyStateAreNoSuccess() throws IOException {
        Story.play(story -> {
            story.run("backup schedule pause snapshot --reason migration").expect(0);
            assertThat(run(story, ONCE + " --quiet").expect(3).err())
                    .contains("no snapshot was taken", "backup schedule resume");

            story.deployment.manager.loseState();
            CommandRun empty = run(story, ONCE);
            assertThat(empty.exitCode()).isNotIn(0, 3);
            assertThat(empty.err()).contains("has no cluster to back up");
        });
    }

    /// A CronJob whose spec turns the archive off. Each of its pods has an empty state.
    private record CronJob(Story story, Path spec) {
        static CronJob of(Story story, String settings) throws IOException {
            Deployment deployment = story.deployment;
            String yaml =
                    Files.readString(deployment.root.resolve("prod.yaml"))
                            + "    archive: {enabled: false}\n    %s\n".formatted(settings);
            return new CronJob(
                    story, Files.writeString(deployment.root.resolve("cron.yaml"), yaml));
        }

        CommandRun runPod() throws IOException, InterruptedException {
            return runPod("");
        }

        CommandRun runPod(String options) throws IOException, InterruptedException {
            story.deployment.manager.loseState();
            Path key = story.deployment.root.resolve(Deployment.POD_KEY);
            return run(story, "%s --spec %s --signing-key %s".formatted(ONCE, spec, key) + options);
        }
    }

    @Test
    void emptyStateRunsAJobIfItsSlotHasPassedSinceTheLastBackup() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    CronJob job = CronJob.of(story, "");

                    assertThat(job.runPod().expect(0).out()).hasLineCount(1);
                    skipHours(story, 5);
                    assertThat(job.runPod().expect(0).out())
                            .contains("verification:")
                            .doesNotContain("retention:");
                    skipHours(story, 1);
                    assertThat(job.runPod().expect(0).out())
                            .contains("retention:")
                            .doesNotContain("verification:");
                    assertThat(job.runPod().expect(0).out()).hasLineCount(1);
                    assertThat(story.run("cluster status").expect(0).out())
                            .doesNotContain("daemon");
                });
    }

    @Test
    void emptyStatePrunesWithTheDaemonsLimit() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    CronJob job = CronJob.of(story, "");
                    for (int i = 0; i < 40; i++) {
                        skipHours(story, 6);
                        story.run("backup now").expect(0);
                    }
                    // The first long pause could be a wrong clock, and counts as one day.
                    skipHours(story, 24 * 20);
                    story.run("backup now").expect(0);
                    skipHours(story, 24 * 20);

                    assertThat(job.runPod().expect(3).err())
                            .contains("more than half of the backups");
                    int left = backups(story);
                    job.runPod().expect(0);
                    assertThat(backups(story)).as("after a run without a slot").isEqualTo(left + 1);
                    skipHours(story, 24);
                    job.runPod();
                    assertThat(backups(story)).isLessThan(left);
                });
    }

    @Test
    void updatesTheSecondaryStore() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    Path secondary =
                            Files.createDirectory(story.deployment.root.resolve("secondary"));
                    CronJob job =
                            CronJob.of(
                                    story,
                                    "secondary: {store: \"file://%s\"}".formatted(secondary));

                    assertThat(job.runPod().expect(0).out()).contains("copy:");
                    assertThat(
                                    story.run("backup list -o json --store file://" + secondary)
                                            .json()
                                            .path("items")
                                            .size())
                            .isEqualTo(backups(story));
                });
    }

    @Test
    void specThatDropsTheEncryptionIsReportedEvenQuietly() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    CronJob job = CronJob.of(story, "");
                    Files.writeString(
                            job.spec(),
                            Files.readString(job.spec()).replaceFirst(" *encryption: .*\n", ""));

                    assertThat(job.runPod(" --quiet").expect(3).err())
                            .contains("weakens the protection");
                });
    }

    @Test
    void failedRetentionStillLetsTheSecondaryStoreCatchUp() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    Path secondary =
                            Files.createDirectory(story.deployment.root.resolve("secondary"));
                    CronJob job =
                            CronJob.of(
                                    story,
                                    "secondary: {store: \"file://%s\"}".formatted(secondary));
                    // Nothing is pruned under a spec that weakens the protection.
                    Files.writeString(
                            job.spec(),
                            Files.readString(job.spec()).replaceFirst(" *encryption: .*\n", ""));
                    skipHours(story, 6);

                    assertThat(job.runPod().expect(1).err()).contains("the retention has failed");
                    assertThat(secondary.resolve("prod")).isNotEmptyDirectory();
                });
    }

    @Test
    void specWithoutRetentionIsReported() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    CronJob job = CronJob.of(story, "snapshots: {enabled: false}");

                    assertThat(job.runPod().expect(3).err()).contains("no backup is ever pruned");
                });
    }
}
