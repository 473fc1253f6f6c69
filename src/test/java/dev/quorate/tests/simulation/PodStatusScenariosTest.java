package dev.quorate.tests.simulation;

import static dev.quorate.tests.simulation.PodStory.follow;
import static dev.quorate.tests.simulation.PodStory.play;
import static dev.quorate.tests.simulation.PodStory.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.simulation.ModelStatefulSet.Access;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.simulation.PodStory.Fault;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tests what `cluster status` says about the pods of a StatefulSet, and that its commands work.
@Tag("simulation")
class PodStatusScenariosTest {
    private static final String NEXT_REPLACE = "Next: quorate member replace etcd-1 -c prod";
    private static final String NEXT_RECOVER = "Next: quorate dr recover-quorum -c prod";
    private static final String BLOCKED =
            "blocked by Quorate, which prevents drains and the deletion of its namespace";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    EMPTIED_VOLUME          | 3 | has lost its data: its volume was emptied | has already been bootstrapped
                    BOOTSTRAPPED_AGAIN      | 3 | has lost its data: it has bootstrapped again | is out of range
                    CORRUPT_DATA            | 3 | has corrupt data | member/snap/db has damaged pages
                    REMOVED_MEMBER          | 3 | was removed from the cluster, and cannot rejoin with its data | permanently removed
                    OWN_CLUSTER             | 4 | serves a separate cluster | writes to it are not in this cluster
                    NEW_CLAIM_AFTER_REMOVAL | 3 | was removed from the cluster | 2 voters
                    """)
    void namesTheCauseAndTheCommandThatRepairsIt(
            Fault fault, int exitCode, String cause, String evidence) throws IOException {
        play(story -> {
            PodStory.strike(story, fault);
            story.replaceManagerPod();

            String status = status(story, exitCode);

            assertThat(status).contains(": etcd-1 " + cause, evidence, NEXT_REPLACE);
            assertThat(story.owner.changes()).isEmpty();
            follow(story, status).expect(0);
            assertThat(story.isWhole()).isTrue();
            story.run("backup now").expect(0);
            assertThat(status(story, 0)).doesNotContain("blocked");
        });
    }

    @Test
    void reportsTheCauseInJsonAndInTheMemberList() throws IOException {
        play(story -> {
            story.empty(1);

            assertThat(story.run("cluster status -o json").expect(3).out())
                    .containsIgnoringWhitespaces(
                            "\"subject\": \"etcd-1\"",
                            "its volume was emptied",
                            "quorate member replace etcd-1 -c prod");
            assertThat(story.run("member list").expect(3).out()).containsPattern("etcd-1 .* lost");
        });
    }

    @Test
    void doesNotCallIntactDataCorrupt() throws IOException {
        play(story -> {
            story.site.crashLoop(1);
            story.deployment.pass(6);

            assertThat(status(story, 3))
                    .contains(
                            "etcd-1 is down (CrashLoopBackOff), and the cause is unknown",
                            "out of memory",
                            "Next: quorate member logs etcd-1")
                    .doesNotContain("corrupt");
        });
    }

    @Test
    void advisesNoReplacementOnAFullVolume() throws IOException {
        play(story -> {
            var _ = story.site.fillDisk(1);
            story.deployment.pass(6);

            assertThat(status(story, 3))
                    .contains("its volume is full")
                    .doesNotContain("member replace");
        });
    }

    @Test
    void saysWhyAVolumeWasNotRead() throws IOException {
        play(story -> {
            story.node(1).pod().volumeProblem =
                    Optional.of(
                            new NodeView.NodeProblem(
                                    ErrorCode.HOST_UNREACHABLE, "ErrImagePull", Remedy.RETRY));
            PodStory.strike(story, Fault.CORRUPT_DATA);

            assertThat(status(story, 3))
                    .contains("the cause is unknown", "was not read: ErrImagePull")
                    .doesNotContain("corrupt");
        });
    }

    @Test
    void staysQuietWithoutApiAccessUntilAMemberFails() throws IOException {
        play(story -> {
            story.run("backup now").expect(0);
            story.owner.statefulSet.access = Access.NO_TOKEN;
            assertThat(status(story, 0)).doesNotContain("pods");

            story.empty(1);

            assertThat(status(story, 3))
                    .contains(
                            "the pods were not inspected, so causes and blocks are unknown",
                            "no service account token",
                            "Next: upgrade the Helm release")
                    .doesNotContain("member replace");
        });
    }

    @Test
    void notesAnOutageOfTheApi() throws IOException {
        play(story -> {
            story.run("backup now").expect(0);
            story.owner.statefulSet.access = Access.API_DOWN;

            assertThat(status(story, 0)).contains("Note the pods were not inspected", "timed out");
        });
    }

    @Test
    void namesARolloutAndAMissingRightBeforeTheRepair() throws IOException {
        play(story -> {
            story.empty(1);
            story.owner.statefulSet.rollsOut = true;
            assertThat(status(story, 3))
                    .containsSubsequence(
                            "etcd-1 cannot be repaired yet",
                            "a rollout is in progress",
                            "Next: kubectl -n db patch statefulset",
                            "Then: quorate member replace etcd-1");

            story.owner.statefulSet.access = Access.NO_PATCH;
            assertThat(status(story, 3))
                    .containsSubsequence(
                            "its volume was emptied", "may not patch pods", "Next: grant");
        });
    }

    @Test
    void namesAPendingPodAndASilentNode() throws IOException {
        play(story -> {
            story.node(1).pod().becomeUnschedulable();
            assertThat(status(story, 3))
                    .contains(
                            "etcd-1 has not started (Pending: pod has unbound",
                            "Next: kubectl -n db describe pod etcd-1");

            var _ = story.site.powerOff(1);
            assertThat(status(story, 3))
                    .contains(
                            "which does not report, so etcd may still run there",
                            "Or: quorate member replace etcd-1 -c prod --override"
                                    + " unreachable-hosts");
        });
    }

    @Test
    void showsABlockedPodWithoutAJournal() throws IOException {
        play(story -> {
            story.run("member stop etcd-1 --yes").expect(0);
            story.replaceManagerPod();

            String status = status(story, 3);

            assertThat(status)
                    .contains("etcd-1 is " + BLOCKED, "Next: quorate member start etcd-1");
            follow(story, status).expect(0);
            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void showsAPartlyBlockedPodAmongHealthyMembers() throws IOException {
        play(story -> {
            story.run("backup now").expect(0);
            story.node(1).pod().addFinalizer();

            String status = status(story, 3);

            assertThat(status).contains("etcd-1 is partly " + BLOCKED, "3/3 healthy");
            follow(story, status).expect(0);
            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void showsABlockedPodBeyondTheReplicas() throws IOException {
        play(story -> {
            story.node(4).pod().block();

            assertThat(status(story, 3))
                    .contains("etcd-4 is " + BLOCKED, "kubectl -n db patch pod etcd-4 -p")
                    .doesNotContain("member replace");
        });
    }

    @Test
    void startsABlockedPodFirstOnceTheQuorumIsLost() throws IOException {
        play(story -> {
            story.node(1).pod().block();
            story.site.corrupt(3);
            story.deployment.pass(7);

            String status = status(story, 4);

            assertThat(status)
                    .containsSubsequence(
                            "quorum is lost",
                            "Next: quorate member start etcd-1",
                            "Then: quorate dr recover-quorum");
            follow(story, status).expect(0);
            assertThat(story.owner.serving()).containsExactly(1, 2);
        });
    }

    @Test
    void leadsToARecoveryIfTheRespondingPodsLackASurvivorsWrites() throws IOException {
        play(story -> {
            story.site.crashLoop(1);
            PodStory.emptyTheOthers(story);
            // The new cluster has passed the survivor's index by then.
            story.deployment.pass(60);
            story.replaceManagerPod();

            assertThat(status(story, 4))
                    .contains(
                            "CRITICAL: etcd-1 may have the only copy of acknowledged writes",
                            NEXT_RECOVER)
                    .doesNotContain("member replace");
        });
    }

    @Test
    void doesNotAdviseToStartTheNodeOfAPossibleSurvivor() throws IOException {
        play(story -> {
            var _ = story.site.powerOff(1);
            PodStory.emptyTheOthers(story);
            story.replaceManagerPod();

            assertThat(status(story, 3))
                    .contains("the other pods may have started empty", NEXT_RECOVER)
                    .doesNotContain("get nodes", "member replace");
        });
    }

    @Test
    void trustsKubernetesAboutASilentPodOnABusyMachine() throws IOException {
        play(story -> {
            story.empty(1);
            var _ = story.site.cutFromManager(1);
            story.deployment.starved = true;

            assertThat(status(story, 3))
                    .contains("DEGRADED: etcd-1 has lost its data", NEXT_REPLACE);
        });
    }

    @Test
    void doesNotTakeAPodThatStillReplicatesForASurvivor() throws IOException {
        play(story -> {
            story.site.crashLoop(1);
            story.deployment.pass(6);
            // etcd starts and catches up between the probes and the reading of its volume.
            story.node(1).onInspection =
                    () -> {
                        story.site.endCrashLoop(1);
                        story.node(1).start();
                    };

            assertThat(story.run("cluster status").out()).doesNotContain("only copy");
            assertThat(story.owner.statefulSet.volumeReads).isOne();
        });
    }

    @Test
    void warnsThatReleasingTheSurvivorsOfARecoveryCanDestroyTheirData() throws IOException {
        play(story -> {
            for (int pod : List.of(1, 2, 3)) {
                story.node(pod).pod().block();
                story.node(pod).pod().survivor = true;
            }

            assertThat(status(story, 10))
                    .contains(
                            BLOCKED + "; releasing it can destroy its data",
                            "(likewise etcd-2 and etcd-3)",
                            NEXT_RECOVER)
                    .doesNotContain("member start", "member replace");
            assertThat(story.run("cluster status -o wide").toString())
                    .containsIgnoringWhitespaces(
                            "patch pod etcd-3", "only if no pod has lost its volume");
        });
    }

    @Test
    void readsNoVolumeWhileAnOperationRuns() throws IOException {
        play(story -> {
            story.node(1).pod().block();
            ModelPorts other = new ModelPorts(story.deployment, "other");
            other.program.start(() -> {
                StoredClusterState state =
                        other.ports()
                                .state()
                                .open(story.deployment.home())
                                .cluster("prod")
                                .orElseThrow();
                try (var _ =
                        state.locks()
                                .acquire(Role.OPERATION, "member replace", "ops", Duration.ZERO)) {
                    other.program.sleep(Duration.ofMinutes(1));
                }
            });
            story.deployment.pass(1);

            assertThat(status(story, 3)).contains("etcd-1 is " + BLOCKED, "Next: quorate ops list");
            assertThat(story.owner.statefulSet.volumeReads).isZero();
        });
    }

    @Test
    void onlyTheStatusOfOneClusterReadsAVolume() throws IOException {
        play(story -> {
            story.empty(1);

            story.manager.run(List.of("cluster", "list"));
            assertThat(story.run("member logs etcd-1").expect(0).out()).contains("bootstrapped");
            assertThat(story.owner.statefulSet.volumeReads).isZero();
            status(story, 3);
            assertThat(story.owner.statefulSet.volumeReads).isOne();
        });
    }
}
