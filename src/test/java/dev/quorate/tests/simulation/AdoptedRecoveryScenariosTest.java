package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.ProgressListener;
import dev.quorate.manager.control.AdoptedCluster;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.simulation.ModelOwner;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.tests.local.gameday.Manager;
import dev.quorate.tests.local.restores.DriverPhases;
import dev.quorate.tests.local.restores.InPlaceDriverContract;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests the replacement of an adopted cluster's data through the real commands, on a
/// [ModelInstallation].
@Tag("sampled")
@Tag("simulation")
class AdoptedRecoveryScenariosTest {
    private static final String RECOVER = "dr recover-quorum";
    private static final String LATEST = "restore run --latest --in-place";
    private static final String PLAN_PROMPT = "Type the cluster name";
    private static final List<Integer> NODES = List.of(1, 2, 3);

    static final List<InstallationKind> KINDS =
            List.of(InstallationKind.SYSTEMD, InstallationKind.STATEFULSET);

    /// The sweeps try every step in the tier `explore`, and otherwise a sample.
    private static final int STRIDE = TestTier.sampleOr(7, 1);

    @ParameterizedTest
    @FieldSource("KINDS")
    void driverPassesTheContractOfTheRealOnes(InstallationKind kind, @TempDir Path directory)
            throws IOException {
        Story.playAdopted(
                kind,
                story -> {
                    Deployment deployment = story.deployment;
                    story.backUp();
                    Path snapshot = directory.resolve("snapshot.db");
                    story.run("restore run --latest --to-file " + snapshot).expect(0);
                    deployment.application.close();

                    deployment.manager.runInProcess((model, services) -> {
                        DriverPhases.Opener opener =
                                cluster ->
                                        model.installation()
                                                .driver(
                                                        (AdoptedCluster) cluster,
                                                        InPlaceDriverContract.OPTIONS,
                                                        ProgressListener.NONE);
                        try (Cluster cluster = services.clusters().open(Deployment.CLUSTER)) {
                            new DriverPhases(services, cluster, opener)
                                    .verify(
                                            opener.open(cluster),
                                            ModelSite.binaries(deployment.version),
                                            snapshot,
                                            directory);
                        }
                    });

                    story.run("cluster status");
                    assertThat(isRestoring(story)).isFalse();
                    assertThat(deployment.serving()).isEqualTo(NODES);
                    assertThat(deployment.site.served(1).keys().writes())
                            .isEqualTo(MemberFiles.read(snapshot).writes());
                });
    }

    @ParameterizedTest
    @FieldSource("KINDS")
    @Tag("seeds")
    void restoreDiscardsLaterWritesAndItsUndoReturnsThem(InstallationKind kind) throws IOException {
        Story.playAdopted(
                kind,
                story -> {
                    Set<String> backedUp = story.keys();
                    String restore = story.backUp();
                    story.deployment.application.close();
                    Set<String> all = story.keys();

                    story.run(restore).expect(0);
                    assertThat(story.keys()).containsAll(backedUp).hasSizeLessThan(all.size());

                    story.run("restore undo").expect(0);
                    assertThat(story.keys()).isEqualTo(all);
                });
    }

    @ParameterizedTest
    @FieldSource("KINDS")
    void recoveryKeepsEveryWriteOfTheSurvivor(InstallationKind kind) throws IOException {
        Story.playAdopted(
                kind,
                story -> {
                    story.backUp();
                    Set<String> all = story.keys();
                    story.deployment.wipe(1, false);
                    story.deployment.wipe(3, false);
                    story.deployment.pass(8);

                    assertThat(story.run(RECOVER).expect(0).out()).contains("Restored revision");

                    assertThat(story.keys()).containsAll(all);
                    story.day.recover();
                });
    }

    @Test
    void stoppedUnitsAreStartedInsteadOfReplaced() throws IOException {
        Story.playAdopted(
                InstallationKind.SYSTEMD,
                story -> {
                    owner(story).node(1).stop();
                    owner(story).node(2).stop();
                    story.deployment.pass(5);

                    CommandRun recovery = story.run(RECOVER).expect(0);

                    assertThat(recovery.err())
                            .contains("Started etcd on node h1")
                            .doesNotContain(PLAN_PROMPT);
                    assertThat(story.deployment.serving()).isEqualTo(NODES);
                    story.deployment.application.verify();
                });
    }

    /// The emptied unit would elect the stopped one, which lacks the last writes.
    @Test
    void stoppedUnitIsNotStartedBesideAnEmptiedOne() throws IOException {
        Story.playAdopted(
                InstallationKind.SYSTEMD,
                story -> {
                    owner(story).node(2).stop();
                    story.deployment.pass(5);
                    story.deployment.application.close();
                    Set<String> all = story.keys();
                    Runnable reconnect = story.deployment.site.cutOutgoing(1);
                    story.deployment.wipe(3, false);
                    story.deployment.pass(30);
                    story.deployment.manager.atEachStep((_, _) -> {
                        if (owner(story).hasRestoredData(1)) {
                            reconnect.run();
                        }
                    });

                    CommandRun recovery = story.run(RECOVER).expect(0);

                    assertThat(recovery.err())
                            .contains("from etcd1")
                            .doesNotContain("Started etcd on node h2");
                    assertThat(story.keys()).containsAll(all);
                });
    }

    @Test
    void startedUnitsThatAreBehindTheBackupsAreReportedAndRestored() throws IOException {
        Story.playAdopted(
                InstallationKind.SYSTEMD,
                story -> {
                    Runnable rollBack = story.deployment.site.takeDiskImages();
                    story.deployment.pass(3);
                    story.deployment.application.close();
                    story.backUp();
                    Set<String> backedUp = story.keys();
                    rollBack.run();
                    NODES.forEach(node -> owner(story).node(node).stop());
                    story.deployment.pass(5);

                    assertThat(story.run(RECOVER).expect(6).err())
                            .containsIgnoringWhitespaces("the backups have revision");

                    story.run(LATEST).expect(0);
                    assertThat(story.keys()).isEqualTo(backedUp);
                });
    }

    @Test
    void stoppedUnitIsRecoveredByNameAfterTheOthersHaveStartedEmpty() throws IOException {
        Story.playAdopted(
                InstallationKind.SYSTEMD,
                story -> {
                    story.deployment.application.close();
                    story.deployment.pass(1);
                    Set<String> all = story.keys();
                    owner(story).node(1).stop();
                    story.deployment.wipe(2, false);
                    story.deployment.wipe(3, false);
                    story.deployment.pass(30);
                    assertThat(story.deployment.serving()).containsExactly(2, 3);

                    assertThat(story.run("cluster status").err())
                            .contains("dr recover-quorum -c prod --from etcd1 --dry-run")
                            .doesNotContain("member start");
                    story.run("member replace etcd1").expectRefusal(6, "may have the only copy");
                    story.run(RECOVER).expectRefusal(6, "--from MEMBER");
                    story.run(RECOVER + " --from etcd2").expectRefusal(6, "has quorum");
                    story.run(RECOVER + " --from etcd1").expect(0);

                    assertThat(story.deployment.serving()).isEqualTo(NODES);
                    assertThat(story.keys()).isEqualTo(all);
                });
    }

    /// The reinstalled cluster has the ID of the cluster in the backups.
    @Test
    void undoDoesNotMakeAReinstalledClusterTheLatestPoint() throws IOException {
        Story.playAdopted(
                InstallationKind.SYSTEMD,
                story -> {
                    story.deployment.application.close();
                    story.backUp();
                    Set<String> backedUp = story.keys();
                    owner(story).reinstall(ModelOwner.DEFAULT_TOKEN);
                    String next = "Next: quorate restore run -c prod --latest --in-place";
                    assertThat(story.run("cluster status").expect(4).err()).contains(next);
                    story.run(LATEST).expect(0);
                    assertThat(story.keys()).isEqualTo(backedUp);

                    story.run("restore undo").expect(0);

                    assertThat(story.keys()).isEmpty();
                    assertThat(story.run("cluster status").expect(4).err()).contains(next);
                });
    }

    @Test
    void podsAreNotBlockedIfTheirQuorumReturnsAtThePrompt() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    Runnable reconnect = separateMembers(story);
                    var once = new AtomicBoolean();
                    story.deployment.manager.atEachStep((command, prompt) -> {
                        if (prompt && !once.getAndSet(true)) {
                            reconnect.run();
                            command.sleep(Duration.ofSeconds(8));
                        }
                    });

                    assertThat(story.run(RECOVER).err())
                            .contains("has quorum, so there is nothing to recover");
                    assertThat(story.deployment.serving()).isEqualTo(NODES);
                });
    }

    @Test
    void podsWithoutDataAreRecoveredFromTheBackups() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    Set<String> backedUp = loseAllVolumes(story);

                    CommandRun recovery = story.run(RECOVER).expect(0);

                    assertThat(recovery.err()).contains("were not backed up and are lost");
                    assertThat(story.keys()).containsAll(backedUp);
                    story.day.recover();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void recoveryOfPodsFromTheBackupsSurvivesAKillAtAnyStep(boolean losesState) throws IOException {
        int killed =
                sweep(
                        InstallationKind.STATEFULSET,
                        (story, step) -> {
                            Set<String> backedUp = loseAllVolumes(story);
                            story.deployment.manager.plan(step, ModelProgram::kill);
                            if (story.run(RECOVER).exitCode() != Manager.KILLED) {
                                return false;
                            }
                            if (losesState) {
                                story.deployment.replaceManager();
                            }

                            story.day.recover();
                            assertThat(story.keys()).containsAll(backedUp);
                            return true;
                        });

        assertThat(killed).isGreaterThan(5);
    }

    /// The snapshot of the comparison lacks the writes that the started members accept.
    @ParameterizedTest
    @FieldSource("KINDS")
    void writesAreKeptIfTheOwnerStartsTheMembersBeforeTheSwap(InstallationKind kind)
            throws IOException {
        int started =
                sweep(
                        kind,
                        (story, step) -> {
                            Runnable reconnect = separateMembers(story);
                            var stepsWhileStopped = new AtomicInteger();
                            story.deployment.manager.atEachStep((command, _) -> {
                                if (awaitsSwap(story)
                                        && stepsWhileStopped.incrementAndGet() == step) {
                                    int before = story.deployment.application.acknowledged().size();
                                    reconnect.run();
                                    NODES.forEach(owner(story)::forceStart);
                                    command.sleep(Duration.ofSeconds(8));
                                    assertThat(story.deployment.application.acknowledged())
                                            .hasSizeGreaterThan(before);
                                }
                            });

                            story.run(RECOVER);
                            story.deployment.manager.atEachStep((_, _) -> {});
                            if (stepsWhileStopped.get() < step) {
                                return false;
                            }

                            story.day.recover();
                            assertThat(story.keys())
                                    .containsAll(
                                            story.deployment.application.acknowledged().keySet());
                            return true;
                        });

        assertThat(started).isGreaterThan(1);
    }

    /// No report shows running members then, so only the StatefulSet's generation is evidence.
    @Test
    void writesAreKeptIfThePodsAreStoppedAgainBeforeTheRecoveryResumes() throws IOException {
        int killed =
                sweep(
                        InstallationKind.STATEFULSET,
                        (story, step) -> {
                            Runnable reconnect = separateMembers(story);
                            var stepsWhileStopped = new AtomicInteger();
                            story.deployment.manager.atEachStep((command, _) -> {
                                if (awaitsSwap(story)
                                        && stepsWhileStopped.incrementAndGet() == step) {
                                    command.kill();
                                }
                            });
                            if (story.run(RECOVER).exitCode() != Manager.KILLED) {
                                return false;
                            }
                            story.deployment.manager.atEachStep((_, _) -> {});
                            int before = story.deployment.application.acknowledged().size();
                            reconnect.run();
                            NODES.forEach(owner(story)::forceStart);
                            story.deployment.pass(8);
                            owner(story).scale(false);
                            story.deployment.pass(40);
                            var acknowledged = story.deployment.application.acknowledged();
                            assertThat(acknowledged).hasSizeGreaterThan(before);

                            story.day.recover();

                            assertThat(story.keys()).containsAll(acknowledged.keySet());
                            return true;
                        });

        assertThat(killed).isGreaterThan(1);
    }

    /// The two members that still have their old data form a quorum.
    @ParameterizedTest
    @FieldSource("KINDS")
    void writesAreKeptIfTheOwnerStartsTheMembersAfterAPartialSwap(InstallationKind kind)
            throws IOException {
        Story.playAdopted(
                kind,
                story -> {
                    Runnable reconnect = separateMembers(story);
                    killAfterTheFirstSwap(story, RECOVER);
                    int before = story.deployment.application.acknowledged().size();
                    reconnect.run();
                    NODES.forEach(owner(story)::forceStart);
                    story.deployment.pass(8);
                    var acknowledged = story.deployment.application.acknowledged();
                    assertThat(acknowledged).hasSizeGreaterThan(before);

                    story.day.recover();

                    assertThat(story.keys()).containsAll(acknowledged.keySet());
                });
    }

    /// The pod that has run beside the old members must get its restored data again.
    @Test
    void restoreOfPodsResumesIfTheOwnerStartsThemAfterAPartialSwap() throws IOException {
        Story.playAdopted(
                InstallationKind.STATEFULSET,
                story -> {
                    String restore = story.backUp();
                    story.deployment.application.close();
                    killAfterTheFirstSwap(story, restore);
                    NODES.forEach(owner(story)::forceStart);
                    story.deployment.pass(8);

                    assertThat(story.run(restore).expect(0).err()).contains("every member matches");

                    assertThat(story.deployment.serving()).isEqualTo(NODES);
                    assertThat(owner(story).node(1).quarantines()).isEqualTo(2);
                });
    }

    private static void killAfterTheFirstSwap(Story story, String line)
            throws IOException, InterruptedException {
        story.deployment.manager.atEachStep((command, _) -> {
            if (owner(story).hasRestoredData(1)) {
                command.kill();
            }
        });
        story.run(line).expect(Manager.KILLED);
        story.deployment.manager.atEachStep((_, _) -> {});
    }

    /// One play of a sweep.
    private interface Trial {
        /// Returns false if the command has ended before this step.
        boolean reaches(Story story, int step) throws Exception;
    }

    /// Plays a trial for the steps of a command, and returns how many it has reached.
    private static int sweep(InstallationKind kind, Trial trial) throws IOException {
        var reached = new AtomicBoolean(true);
        int trials = 0;
        for (; reached.get(); trials++) {
            int step = 1 + trials * STRIDE;
            Story.playAdopted(kind, story -> reached.set(trial.reaches(story, step)));
        }
        return trials - 1;
    }

    /// Returns whether a replacement has stopped all old members, and none has lost its data yet.
    private static boolean awaitsSwap(Story story) throws IOException {
        Deployment deployment = story.deployment;
        return isRestoring(story)
                && NODES.stream()
                        .allMatch(node ->
                                deployment.hasData(node)
                                        && !owner(story).node(node).mayRun()
                                        && !owner(story).hasRestoredData(node));
    }

    private static boolean isRestoring(Story story) throws IOException {
        return Files.readString(story.deployment.home().resolve("clusters/prod/record.json"))
                .contains("RESTORING");
    }

    /// Ends the quorum without harming any data, and returns the repair.
    private static Runnable separateMembers(Story story) {
        List<Runnable> repairs = NODES.stream().map(story.deployment.site::cutFromPeers).toList();
        story.deployment.pass(5);
        return () -> repairs.forEach(Runnable::run);
    }

    /// Empties all volumes after a backup, and returns the keys in it. The pods cannot reach each
    /// other until they have restored data, so they form no empty cluster.
    private static Set<String> loseAllVolumes(Story story)
            throws IOException, InterruptedException {
        Set<String> backedUp = story.keys();
        story.backUp();
        Runnable reconnect = separateMembers(story);
        NODES.forEach(node -> story.deployment.wipe(node, true));
        story.deployment.pass(8);

        var once = new AtomicBoolean();
        story.deployment.site.every(
                Duration.ofSeconds(1),
                () -> {
                    if (NODES.stream().allMatch(owner(story)::hasRestoredData)
                            && !once.getAndSet(true)) {
                        reconnect.run();
                    }
                });
        return backedUp;
    }

    private static ModelOwner owner(Story story) {
        return story.deployment.owner.orElseThrow();
    }
}
