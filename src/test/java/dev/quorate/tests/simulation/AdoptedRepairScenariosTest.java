package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.claim.model.FencingToken;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.value.EtcdVersion;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.List;

/// Tests what the daemon repairs on an adopted cluster, and what it leaves to the owner.
@Tag("simulation")
class AdoptedRepairScenariosTest {
    @Test
    void repairsNothingWithoutTheOptIn() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.run("cluster adopt --repair --dry-run").expect(0);
                    assertThat(story.site.token(1)).isEmpty();
                    story.manager.startDaemon();
                    story.empty(1);
                    story.expectNoRepair("");

                    story.run("cluster adopt --repair --yes").expect(0);
                    story.awaitWhole();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void repairsAfterTheGracePeriodUpToTheDailyLimit(InstallationKind installation)
            throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.automate();
                    for (int repair = 0; repair < 2; repair++) {
                        List<String> before = story.owner.changes();
                        story.site.wipe(1, false);
                        story.deployment.pass(9);
                        assertThat(story.owner.changes()).isEqualTo(before);
                        story.deployment.pass(25);
                        assertThat(story.isWhole()).isTrue();
                    }

                    story.empty(3);
                    story.expectNoRepair("REPLACEMENT_LIMIT");

                    story.run("member replace etcd3 --yes").expect(0);
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void repairsACorruptLeader(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.automate();
                    story.site.corrupt(2);

                    story.awaitWhole();

                    assertThat(story.node(2).quarantines()).isOne();
                    assertThat(story.events())
                            .as("an election is no reason for an alert")
                            .doesNotContain("QUORUM_UNCONFIRMED");
                });
    }

    @Test
    void finishesAReplacementThatHasTimedOut() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.run("cluster adopt --repair --yes").expect(0);
                    story.empty(1);
                    story.run("member replace etcd1 --yes --timeout 1s");
                    assertThat(story.owner.changes())
                            .contains("stop h1")
                            .doesNotContain("header h1");

                    story.manager.startDaemon();

                    story.awaitWhole();
                });
    }

    @Test
    void repairsALeaderThatServesFromDeletedFiles() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.node(2).unlinkData();

                    story.awaitWhole();

                    assertThat(story.owner.changes())
                            .startsWith("move leader", "stop h2", "remove h2");
                });
    }

    @Test
    void leavesACrashLoopOnIntactData() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.automate();
                    story.site.crashLoop(1);

                    story.expectNoRepair("not known to be lost or corrupt");
                });
    }

    @Test
    void leavesAMemberThatItHasNeverSeenServe() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.empty(1);
                    story.automate();

                    story.expectNoRepair("has never seen it serve");
                });
    }

    @Test
    void leavesALostQuorum() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.automate();
                    story.site.corrupt(1);
                    story.site.corrupt(3);

                    story.expectNoRepair("QUORUM");
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void missingMountIsNotLostData(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.automate();
                    Runnable mount = story.node(1).unmount();
                    story.expectNoRepair("VOLUME_MISSING");

                    mount.run();

                    story.awaitWhole();
                    assertThat(story.owner.changes()).isEmpty();
                });
    }

    @Test
    void commandReplacesAMemberWhoseVolumeIsLost() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.node(1).unmount();
                    story.deployment.pass(6);

                    assertThat(story.run("member replace etcd1 --yes").expect(0).toString())
                            .containsIgnoringWhitespaces("a volume may not be mounted");
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @Test
    void waitsDuringAPause() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.run("cluster pause --reason maintenance").expect(0);
                    story.empty(1);
                    story.expectNoRepair("paused");

                    story.run("cluster resume").expect(0);
                    story.awaitWhole();
                });
    }

    @Test
    void waitsWhileKubeadmRuns() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.node(3).runsKubeadm = true;
                    story.empty(1);
                    story.expectNoRepair("kubeadm is running on node h3");

                    story.node(3).runsKubeadm = false;
                    story.awaitWhole();
                });
    }

    @Test
    void waitsWhileVersionsDiffer() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.automate();
                    story.node(3).version = EtcdVersion.reported("3.6.1").orElseThrow();
                    story.empty(1);
                    story.expectNoRepair("different etcd versions");

                    story.node(3).version = story.node(1).version;
                    story.awaitWhole();
                });
    }

    @Test
    void waitsWhileAForeignLearnerExists() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.owner.addLearner(4);
                    story.empty(1);
                    story.expectNoRepair("STRAY_LEARNER");

                    story.owner.remove(4);
                    story.awaitWhole();
                });
    }

    @Test
    void waitsWhileAnyNodeIsUnreachable() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    Runnable reconnect = story.site.cutManagement(3);
                    story.empty(1);
                    story.expectNoRepair("cannot connect to node h3");

                    reconnect.run();
                    story.awaitWhole();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void neverStartsWhatTheOwnerHasStopped(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.automate();
                    story.node(1).stop();
                    story.empty(1);
                    story.expectNoRepair("node h1");

                    story.node(1).start();
                    story.awaitWhole();
                });
    }

    @Test
    void neverStartsWhatAnOperatorHasStopped() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.run("member stop etcd1 --yes").expect(0);
                    story.empty(1);

                    story.expectNoRepair("stopped");
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void neverAddsWhatTheOwnerHasRemoved(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.automate();
                    story.empty(1);
                    story.owner.remove(1);

                    story.expectNoRepair("");
                });
    }

    @Test
    void neverAddsWhatAnOperatorHasRemoved() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.automate();
                    story.run("member remove etcd1 --yes").expect(3);

                    story.expectNoRepair("");
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop h1", "header h1"})
    void endsItsRepairWhenTheOwnerRemovesTheMember(String change) throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.automate();
                    story.empty(1);

                    story.afterDaemonChange(change, () -> story.owner.remove(1));

                    story.expectNoRepair("");
                    assertThat(story.owner.memberCount()).isEqualTo(2);
                });
    }

    @Test
    void reportsADifferentHashAndReplacesNothingElse() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.automate();
                    story.deployment.wrongHashOn = 3;
                    // The comparison of the leader is over by then.
                    story.deployment.hashIsWrong = () -> !story.owner.changes().isEmpty();
                    story.empty(1);
                    story.awaitWhole();

                    story.expectNoRepair("VERIFICATION_FAILED");
                });
    }

    @Test
    void replacesNothingWhileTheOtherVotersDisagree() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.automate();
                    story.deployment.wrongHashOn = 3;
                    story.empty(1);

                    story.expectNoRepair("LEADER_IN_DOUBT");
                });
    }

    @Test
    void refusesASecondManager() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.run("cluster adopt --repair --yes").expect(0);
                    FencingToken claim = story.site.token(1).orElseThrow();
                    ModelManager second = story.deployment.deposed;
                    story.adopt(second, InstallationKind.KUBEADM, 3);
                    story.empty(1);

                    for (String command :
                            List.of(
                                    "cluster adopt --repair",
                                    "member replace etcd1",
                                    "member remove etcd1",
                                    "member stop etcd1")) {
                        second.run(AdoptedStory.words(command + " --yes"))
                                .expectRefusal(6, "manager");
                    }

                    assertThat(story.owner.changes()).isEmpty();
                    assertThat(story.site.token(1)).contains(claim);
                    story.manager.startDaemon();
                    story.awaitWhole();
                });
    }
}
