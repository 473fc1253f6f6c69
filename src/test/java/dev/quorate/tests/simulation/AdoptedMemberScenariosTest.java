package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the member commands on adopted clusters.
@Tag("simulation")
class AdoptedMemberScenariosTest {
    private static final String REPLACE = "member replace etcd1";
    private static final String UNSTOPPED = " --override unreachable-hosts --reason stopped --yes";

    @Test
    void replacesTheEmptiedFirstKubeadmNode() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    MemberId old = story.owner.id(1);
                    story.empty(1);
                    assertThat(story.run("member logs etcd1").expect(0).out()).contains("tocommit");

                    CommandRun run = story.run(REPLACE + " --yes").expect(0);

                    assertThat(story.owner.changes())
                            .containsExactly(
                                    "stop h1",
                                    "remove h1",
                                    "quarantine h1",
                                    "add h1",
                                    "header h1",
                                    "start h1",
                                    "promote h1");
                    assertThat(run.toString()).contains("Compared the HashKV of etcd1");
                    assertThat(story.isWhole()).isTrue();
                    assertThat(story.owner.id(1)).isNotEqualTo(old);
                    assertThat(story.node(1).apiRestarts()).isOne();
                    assertThat(story.site.token(1)).as("the claim").isEmpty();
                });
    }

    @Test
    void dryRunShowsEveryStepAndChangesNothing() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.empty(1);

                    String plan =
                            story.run(REPLACE + " --dry-run")
                                    .expect(0)
                                    .err()
                                    .replaceAll("\\s+", " ")
                                    .toLowerCase(Locale.ROOT);

                    assertThat(plan)
                            .containsSubsequence(
                                    "stop etcd1",
                                    "restarts the kubelet",
                                    "remove etcd1",
                                    "quarantine the data",
                                    "as a learner",
                                    "api server",
                                    "start etcd1",
                                    "promote etcd1",
                                    "compare the data");
                    assertThat(story.owner.changes()).isEmpty();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void replacesAHealthyLeaderAndThenItsCorruptSuccessor(InstallationKind installation)
            throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.run("member replace h2 --yes").expect(0);
                    assertThat(story.owner.changes())
                            .startsWith("move leader", "stop h2", "remove h2");
                    story.awaitWhole();

                    story.site.corrupt(2);
                    story.deployment.pass(6);
                    story.run("member replace h2 --yes").expect(0);

                    assertThat(story.isWhole()).isTrue();
                    assertThat(story.node(2).quarantines()).isEqualTo(2);
                });
    }

    @Test
    void replacesANodeThatServesAnEmptyClusterAfterItsRemoval() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    long clusterId = story.site.applied(1).orElseThrow().clusterId();
                    splitFirstNode(story);
                    assertThat(story.site.applied(1).orElseThrow().clusterId())
                            .isEqualTo(clusterId);

                    assertThat(story.run(REPLACE + " --yes").expect(0).toString())
                            .containsIgnoringWhitespaces("writes will be only in the quarantine");
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @Test
    void refusesASeparateClusterThatIsAheadUntilItIsStopped() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    splitFirstNode(story);
                    IntStream.range(10_000, 10_500).forEach(id -> story.site.write(1, id));

                    story.expectRefusal(REPLACE, "may have the writes to keep", "member stop h1");

                    story.run("member stop h1 --yes").expect(0);
                    story.run("member replace h1 --yes").expect(0);
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @Test
    void reportsNoLossWhileOnlyTheEmptiedNodeResponds() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.deployment.pass(30);
                    story.run("backup now").expect(0);
                    splitFirstNode(story);
                    story.node(2).stop();
                    story.node(3).stop();

                    String before = story.run("cluster status -o json").expect(4).out();
                    story.run("backup now");
                    String after = story.run("cluster status -o json").expect(4).out();

                    assertThat(before)
                            .containsOnlyOnce("MinorityServing")
                            .doesNotContain("HistoryLost");
                    assertThat(after)
                            .containsOnlyOnce("MinorityServing")
                            .doesNotContain("HistoryLost");
                });
    }

    @Test
    void doesNotJoinTheRealMembersToAnEmptyCluster() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    splitFirstNode(story);
                    story.site.crashLoop(2);
                    story.site.crashLoop(3);

                    story.expectRefusal("member replace h2", "cluster status");
                    story.expectRefusal("member add h3", "cluster status");
                });
    }

    private static void splitFirstNode(AdoptedStory story) {
        story.empty(1);
        story.owner.remove(1);
        assertThat(story.passUntil(() -> story.site.serves(1))).as("node 1 serves alone").isTrue();
    }

    @Test
    void refusesToDiscardDataThatIsAheadOfTheCluster() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.node(1).stop();
                    Runnable rollBackOthers = story.site.takeDiskImages();
                    story.node(1).start();
                    story.deployment.pass(60);
                    story.run("member stop etcd1 --yes").expect(0);
                    rollBackOthers.run();
                    story.deployment.pass(6);
                    story.forgetWrites();

                    story.expectRefusal(REPLACE, "may have the only copy of acknowledged writes");
                    story.expectRefusal(
                            "member remove etcd1", "may have the only copy of acknowledged writes");
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD"})
    void replacesNothingWhileTheOtherVotersDisagree(InstallationKind installation)
            throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.stopWriting();
                    story.run("backup now").expect(0);
                    story.empty(1);
                    story.deployment.wrongHashOn = 3;

                    story.expectRefusal(REPLACE, "no majority agrees", "--latest --in-place");

                    assertThat(story.run("cluster status").out()).contains("no majority agrees");

                    story.deployment.wrongHashOn = 0;
                    story.run("restore run --latest --in-place --confirm prod").expect(0);
                    assertThat(story.run("cluster status").out()).doesNotContain("differs");
                });
    }

    @Test
    void reportsADifferentHashAndItsRemedyWorks() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.empty(1);
                    story.deployment.wrongHashOn = 3;
                    // The comparison of the leader is over by then.
                    story.deployment.hashIsWrong = () -> !story.owner.changes().isEmpty();

                    CommandRun run = story.run(REPLACE + " --yes");

                    assertThat(run.exitCode()).isNotZero();
                    assertThat(run.err())
                            .containsIgnoringWhitespaces(
                                    "the HashKV of etcd1 differs from that of etcd3",
                                    "member replace etcd3");
                    story.deployment.wrongHashOn = 0;
                    story.run("member replace etcd3 --yes").expect(0);
                    assertThat(story.node(3).quarantines()).isOne();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void stopOutlastsARebootUntilTheStart(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.run("member stop etcd2 --yes").expect(0);
                    story.node(2).reboot(Duration.ofSeconds(5));
                    story.deployment.pass(20);
                    assertThat(story.owner.serving()).containsExactly(1, 3);

                    story.run("member start etcd2 --yes").expect(0);

                    assertThat(story.isWhole()).isTrue();
                    assertThat(story.owner.changes())
                            .containsExactly("move leader", "stop h2", "start h2");
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void restartsOneMemberAtATime(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.run("member restart etcd1 etcd2 etcd3 --yes").expect(0);

                    assertThat(story.owner.changes())
                            .containsExactly(
                                    "stop h1",
                                    "start h1",
                                    "stop h3",
                                    "start h3",
                                    "move leader",
                                    "stop h2",
                                    "start h2");
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @Test
    void stopThatLosesQuorumNeedsTheOverride() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.run("member stop etcd1 --yes").expect(0);
                    story.expectRefusal(
                            "member stop etcd3", "would lose quorum", "--override quorum-margin");
                    story.expectRefusal("member restart etcd3", "etcd1");

                    story.owner.acceptOutage();
                    story.run("member stop etcd3 --override quorum-margin --reason test --yes")
                            .expect(0);
                    assertThat(story.owner.serving()).isEmpty();

                    story.run("member start etcd1 etcd3 --yes").expect(0);
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void doesNotStartAMemberThatHasLostItsData(InstallationKind installation) throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.run("member restart etcd1 --yes").expect(0);
                    story.empty(1);
                    story.expectRefusal("member restart etcd1", "member replace");
                    story.expectRefusal("member start etcd1", "member replace");
                    story.run("member stop etcd1 --yes").expect(0);

                    story.expectRefusal("member start etcd1", "member replace");
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"KUBEADM", "SYSTEMD", "DEBIAN"})
    void removalBlocksACrashLoopAndTheNodeCanBeAddedAgain(InstallationKind installation)
            throws IOException {
        AdoptedStory.play(
                installation,
                story -> {
                    story.empty(1);

                    story.run("member remove etcd1 --yes").expect(3);
                    assertThat(story.owner.changes()).containsExactly("stop h1", "remove h1");
                    assertThat(story.node(1).mayRun()).isFalse();
                    story.expectRefusal("member start h1", "h1");

                    story.run("member add --yes").expect(0);
                    assertThat(story.isWhole()).isTrue();
                });
    }

    @Test
    void addsANodeThatHasTheUnit() throws IOException {
        AdoptedStory.play(
                1,
                InstallationKind.SYSTEMD,
                4,
                story -> {
                    story.expectRefusal("member add h1", "already has a member");
                    story.expectRefusal("member add h5", "no host for h5");

                    story.run("member add h4 --yes").expect(3);

                    assertThat(story.owner.serving()).containsExactly(1, 2, 3, 4);
                });
    }

    @Test
    void removalFromAnUnreachableNodeNeedsTheOverride() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    story.empty(1);
                    story.site.cutManagement(1);
                    story.expectRefusal(REPLACE, "cannot connect to node h1");
                    story.expectRefusal(
                            "member remove etcd1",
                            "mv etcd.yaml .quorate-stopped/",
                            "--override unreachable-hosts");

                    story.node(1).stop();
                    story.run("member remove etcd1" + UNSTOPPED).expect(3);

                    assertThat(story.owner.changes()).containsExactly("remove h1");
                });
    }

    @Test
    void removalWithoutHostsNeedsTheOverrideAndAQuorum() throws IOException {
        AdoptedStory.play(
                1,
                InstallationKind.SYSTEMD,
                0,
                story -> {
                    story.node(1).stop();
                    story.deployment.pass(6);
                    story.expectRefusal(REPLACE, "no kubeadm or systemd hosts");
                    story.expectRefusal("cluster adopt --repair", "no kubeadm or systemd hosts");
                    story.expectRefusal(
                            "member remove etcd1", "systemctl disable --now etcd.service");
                    story.expectRefusal(
                            "member remove etcd3 --override unreachable-hosts --reason test",
                            "would lose quorum");

                    story.run("member remove etcd1" + UNSTOPPED).expect(3);

                    assertThat(story.owner.changes()).containsExactly("remove h1");
                });
    }

    @Test
    void learnersAndTheLeaderNeedNoHosts() throws IOException {
        AdoptedStory.play(
                1,
                InstallationKind.KUBEADM,
                0,
                story -> {
                    story.run("cluster leader move etcd3").expect(0);
                    assertThat(story.owner.leader()).isEqualTo(3);

                    story.owner.addLearner(4);
                    story.expectRefusal("member promote " + story.owner.id(4), "does not respond");
                    story.run("member remove --yes " + story.owner.id(4)).expect(0);
                    assertThat(story.isWhole()).isTrue();

                    story.owner.addLearner(4);
                    story.node(4).start();
                    story.deployment.pass(10);
                    story.run("member promote etcd4 --yes");
                    assertThat(story.owner.serving()).containsExactly(1, 2, 3, 4);
                });
    }

    @Test
    void refusesOwnersThatManageTheMembers() throws IOException {
        AdoptedStory.play(
                1,
                InstallationKind.K3S,
                0,
                story -> {
                    for (String command :
                            List.of(
                                    REPLACE,
                                    "member remove etcd1",
                                    "member promote etcd1",
                                    "member stop etcd1",
                                    "cluster adopt --repair")) {
                        story.expectRefusal(command, "only its owner (k3s) can do this");
                    }
                });
    }

    @Test
    void refusesAMemberWithoutAHost() throws IOException {
        AdoptedStory.play(
                1,
                InstallationKind.SYSTEMD,
                2,
                story -> {
                    story.expectRefusal("member replace etcd3", "no host for etcd3");
                    story.expectRefusal("cluster adopt --repair", "no host for etcd3");
                    story.expectRefusal(REPLACE + " --with h2", "replaced in place");
                });
    }

    private static Arguments obstacle(String refusal, AdoptedStory.Script cause) {
        return Arguments.of(refusal, cause);
    }

    static Stream<Arguments> obstacles() {
        return Stream.of(
                obstacle(
                        "other voters are not known to be healthy",
                        story -> story.site.crashLoop(3)),
                obstacle("without quorum", story -> List.of(1, 3).forEach(story.site::crashLoop)),
                obstacle("a cluster with 2 voters", story -> story.owner.remove(3)),
                obstacle(
                        "was not added by this Quorate instance",
                        story -> story.owner.addLearner(4)),
                obstacle(
                        "kubeadm is running on node h3", story -> story.node(3).runsKubeadm = true),
                obstacle(
                        "an earlier change is still running",
                        story -> story.node(3).runsScript = true),
                obstacle(
                        "Cluster API manages the members",
                        story -> story.node(2).membershipOwner = Optional.of("Cluster API")),
                obstacle(
                        "kubeadm certs renew etcd-peer",
                        story -> story.node(1).certificateExpiry = Optional.of(story.site.now())),
                obstacle(
                        "is missing or unreadable",
                        story -> story.node(1).certificateExpiry = Optional.empty()),
                obstacle("of free space", story -> story.node(1).freeBytes = 100_000_000),
                obstacle("cannot read or write", story -> story.node(1).writable = false),
                obstacle(
                        "is tested only with",
                        story ->
                                story.node(1).version =
                                        EtcdVersion.reported("3.8.0").orElseThrow()),
                obstacle(
                        "install the same etcd version",
                        story ->
                                story.node(1).version =
                                        EtcdVersion.reported("3.4.23").orElseThrow()),
                obstacle(
                        "but member etcd1 has",
                        story -> story.node(1).configuredPeerUrl = "https://192.0.2.9:2380"),
                obstacle(
                        "the kubelet does not start",
                        story -> story.node(1).kubeletRestarts = false));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("obstacles")
    void refusesAReplacementBeforeAnyChange(String refusal, AdoptedStory.Script cause)
            throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    cause.play(story);
                    story.deployment.pass(6);

                    story.expectRefusal(REPLACE, refusal);
                });
    }
}
