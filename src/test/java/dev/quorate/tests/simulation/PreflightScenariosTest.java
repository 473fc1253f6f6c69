package dev.quorate.tests.simulation;

import static dev.quorate.tests.simulation.OpenFault.EXPIRED_PEER_CERTIFICATES;
import static dev.quorate.tests.simulation.OpenFault.FULL_DATABASE;
import static dev.quorate.tests.simulation.OpenFault.FULL_DISK;
import static dev.quorate.tests.simulation.OpenFault.REJECTED_LOGIN;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests that a known fault refuses a stop or a defragmentation, and what it never refuses.
@Tag("simulation")
class PreflightScenariosTest {
    private static final String EXPIRED = "the peer certificate of prod-1 expired";
    private static final String OVERRIDE = " --override preflight --reason tested";

    private static void expectRefusal(CommandRun run, String... texts) {
        assertThat(run.exitCode()).as(run.toString()).isEqualTo(6);
        assertThat(run.err())
                .containsIgnoringWhitespaces(texts)
                .containsIgnoringWhitespaces("Nothing was changed", "--override preflight");
    }

    @Test
    void expiredPeerCertificatesRefuseEveryCommandThatStopsAMember() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Path flags = story.spec(spec -> spec.withFlags(Map.of("max-txn-ops", "256")));
            EXPIRED_PEER_CERTIFICATES.open(story.deployment);

            for (String command :
                    List.of(
                            restore,
                            "member stop prod-1",
                            "member restart",
                            "member replace prod-2",
                            "cluster upgrade 3.7.5",
                            "cluster apply -f " + flags,
                            "certs rotate-ca start")) {
                expectRefusal(story.run(command + " --dry-run"), EXPIRED, "certs renew");
                expectRefusal(story.run(command), EXPIRED, "certs renew");
            }
            assertThat(story.run("cluster loadtest --failover --dry-run").expect(6).err())
                    .containsIgnoringWhitespaces(EXPIRED);
            assertThat(story.deployment.serving()).hasSize(3);

            assertThat(story.run("certs renew").err()).doesNotContain("error: ");
            story.run("member restart prod-1").expect(0);
        });
    }

    @Test
    void expiredPeerCertificatesRefuseAQuorumRecovery() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(2, false);
            story.deployment.wipe(3, false);
            EXPIRED_PEER_CERTIFICATES.open(story.deployment);

            expectRefusal(story.run("dr recover-quorum"), EXPIRED);

            assertThat(story.deployment.site.runs(1)).isTrue();
        });
    }

    @Test
    void overrideTurnsTheFaultIntoAWarningAndIsRecorded() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            EXPIRED_PEER_CERTIFICATES.open(story.deployment);

            assertThat(story.run("member restart prod-1" + OVERRIDE).expect(0).err())
                    .containsIgnoringWhitespaces("warning: ", EXPIRED, "Started prod-1");
            assertThat(story.run("cluster history -o json").out()).contains(OVERRIDE);
            story.run(restore + OVERRIDE).expect(0);
        });
    }

    @Test
    void faultThatBeginsAfterThePlanRefusesTheStop() throws IOException {
        Story.play(story -> {
            story.deployment.manager.plan(1, _ -> EXPIRED_PEER_CERTIFICATES.open(story.deployment));

            CommandRun restart = story.run("member restart prod-1").expect(6);

            assertThat(restart.err())
                    .containsIgnoringWhitespaces("Plan: member restart", EXPIRED)
                    .doesNotContain("Stopped prod-1");
        });
    }

    @Test
    void faultThatBeginsAfterThePlanRefusesTheRestore() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.deployment.manager.plan(1, _ -> EXPIRED_PEER_CERTIFICATES.open(story.deployment));

            expectRefusal(story.run(restore), "Type the cluster name", EXPIRED);
        });
    }

    @Test
    void faultBlocksNeitherAResumeNorAnUndo() throws IOException {
        Story.play(story -> {
            story.run(story.backUp()).expect(0);
            for (int effect = 1; story.deployment.serving().size() == 3; effect++) {
                story.deployment.manager.plan(effect, ModelProgram::kill);
                assertThat(story.run("member restart").exitCode()).isNotZero();
            }
            EXPIRED_PEER_CERTIFICATES.open(story.deployment);

            assertThat(story.run("member restart").expect(0).err()).contains("Stopped prod-");
            assertThat(story.run("restore undo").expect(0).err())
                    .containsIgnoringWhitespaces("warning: a stopped member could not serve again");
        });
    }

    @Test
    void statusWithdrawsReadyWhileARestoreWouldBeRefused() throws IOException {
        Story.play(story -> {
            // The model cannot run the drill that stores this result.
            StoredClusterState state =
                    ManagerState.open(story.deployment.home())
                            .cluster(Deployment.CLUSTER)
                            .orElseThrow();
            new RestoreReadiness(
                            RestoreReadiness.FORMAT,
                            story.deployment.site.now(),
                            RestoreReadiness.subjectOf(state),
                            true,
                            List.of(),
                            List.of())
                    .write(state);
            assertThat(readiness(story)).isTrue();

            try (var _ = FULL_DISK.open(story.deployment)) {
                assertThat(readiness(story)).isFalse();
            }
            Runnable reconnect = story.deployment.site.cutManagement(2);
            assertThat(readiness(story)).isFalse();
            reconnect.run();
            assertThat(readiness(story)).isTrue();
            List<Runnable> thaws =
                    story.deployment.serving().stream().map(story.deployment.site::freeze).toList();
            assertThat(readiness(story)).isFalse();
            thaws.forEach(Runnable::run);

            EXPIRED_PEER_CERTIFICATES.open(story.deployment);
            assertThat(story.run("cluster status -o wide").out())
                    .contains("restore in place: not ready");
        });
    }

    private static boolean readiness(Story story) throws IOException, InterruptedException {
        return story.run("cluster status -o json")
                .json()
                .at("/protection/restoreInPlace/ready")
                .asBoolean();
    }

    @Test
    void knownFaultsOfAnAdoptedClusterRefuseBeforeAnyChange() throws IOException {
        AdoptedStory.play(
                InstallationKind.KUBEADM,
                story -> {
                    try (var _ = EXPIRED_PEER_CERTIFICATES.open(story.deployment)) {
                        for (String verb : List.of("stop", "restart", "replace")) {
                            story.expectRefusal(
                                    "member %s h1".formatted(verb),
                                    "the peer certificate of etcd1 expired",
                                    "kubeadm certs renew etcd-peer");
                        }
                    }
                    try (var _ = REJECTED_LOGIN.open(story.deployment)) {
                        expectRefusal(story.run("member replace h1 --dry-run"), "external.auth");
                        expectRefusal(story.run("cluster defrag --threshold 0"), "external.auth");
                    }

                    story.node(1).freeBytes = 1 << 20;
                    expectRefusal(story.run("member restart h1"), "host h1 has 1 MiB free");
                    expectRefusal(
                            story.run("cluster defrag --threshold 0"), "copy of its database");
                    assertThat(story.run("member restart h3").expect(0).err())
                            .containsPattern(
                                    "note:  the peer certificate of etcd1 was not checked");
                });
    }

    /// The daemon's scheduled defragmentation has only this check.
    @Test
    void faultThatBeginsAfterThePlanRefusesTheDefragmentation() throws IOException {
        Story.play(story -> {
            story.deployment.manager.plan(1, _ -> story.deployment.authEnabled = true);
            REJECTED_LOGIN.open(story.deployment).close();

            assertThat(story.run("cluster defrag --threshold 0").expect(6).err())
                    .containsIgnoringWhitespaces(
                            "Plan: cluster defrag", "the access that this change needs");
        });
    }

    @Test
    void fullDatabaseWaitsForAMemberThatHasNeverResponded() throws IOException {
        AdoptedStory.play(
                InstallationKind.SYSTEMD,
                story -> {
                    story.empty(3);
                    FULL_DATABASE.open(story.deployment);

                    assertThat(story.run("cluster status").err())
                            .contains("Then: start the members whose health is unknown");
                });
    }

    @Test
    void defragmentationWithoutAccessToTheHostsSaysWhatWasNotChecked() throws IOException {
        AdoptedStory.play(
                1,
                InstallationKind.SYSTEMD,
                0,
                story ->
                        assertThat(story.run("cluster defrag --threshold 0").expect(0).err())
                                .containsPattern("note:  the free disk space .* was not checked"));
    }

    @Test
    void upgradeNeedsRoomForASecondLogSegmentAndACopyOfTheDatabase() throws IOException {
        Story.play(story -> {
            story.deployment.site.reportFreeSpace(3, 128L << 20);

            expectRefusal(
                    story.run("cluster upgrade 3.7.5"), "prod-3 needs", "host h3 has 128 MiB free");
            story.run("member restart prod-3").expect(0);
        });
    }
}
