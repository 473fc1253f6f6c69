package dev.quorate.tests.simulation;

import static dev.quorate.tests.simulation.PodStory.REPLACE;
import static dev.quorate.tests.simulation.PodStory.follow;
import static dev.quorate.tests.simulation.PodStory.play;
import static dev.quorate.tests.simulation.PodStory.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.observe.NodeView;
import dev.quorate.manager.observe.NodeView.Activity;
import dev.quorate.manager.simulation.ModelStatefulSet.Access;
import dev.quorate.tests.simulation.PodStory.Fault;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// Tests the member commands on a StatefulSet, and that each refusal changes nothing.
@Tag("simulation")
class PodRepairScenariosTest {
    private static final String DEAD_NODE = " --override unreachable-hosts --reason off --yes";
    private static final String OTHER_DATA = " --override different-data --reason checked --yes";
    private static final String ONLY_COPY = "may have the only copy of acknowledged writes";

    @Test
    void blocksThePodBeforeItsStartScriptCanAnswerTheRemoval() throws IOException {
        play(story -> {
            story.node(1).pod().rejoinsByScript = true;
            PodStory.strike(story, Fault.CORRUPT_DATA);

            story.run(REPLACE + " --yes").expect(0);

            assertThat(story.owner.changes())
                    .containsExactly(
                            "stop h1",
                            "remove h1",
                            "quarantine h1",
                            "add h1",
                            "header h1",
                            "start h1",
                            "promote h1");
            assertThat(story.site.quarantinedLogs(1)).hasSize(1);
            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void startScriptDeletesTheDataAfterARemovalOutsideQuorate() throws IOException {
        play(story -> {
            story.node(1).pod().rejoinsByScript = true;

            story.owner.remove(1);

            story.awaitWhole();
            assertThat(story.owner.changes()).isEmpty();
            assertThat(story.node(1).quarantines()).isZero();
        });
    }

    @Test
    void toleratesAStopHookThatRemovesTheMember() throws IOException {
        play(story -> {
            story.node(1).pod().stopHook = true;

            assertThat(story.run(REPLACE + " --yes").expect(0).err())
                    .containsIgnoringWhitespaces("its stop hook runs");

            assertThat(story.owner.changes()).doesNotContain("remove h1");
            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void refusesToStopOrRestartAPodWithAStopHook() throws IOException {
        play(story -> {
            story.node(1).pod().stopHook = true;

            story.expectRefusal("member stop etcd-1", "it has a stop hook");
            story.expectRefusal("member restart etcd-1", "it has a stop hook");
            story.expectRefusal("member restart", "it has a stop hook");
        });
    }

    @Test
    void planSaysWhetherASeparateClusterHasAcceptedWrites() throws IOException {
        play(story -> {
            PodStory.strike(story, Fault.OWN_CLUSTER);
            assertThat(story.run(REPLACE + " --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces("has accepted no write so far");

            story.site.write(1, 10_000);

            assertThat(story.run(REPLACE + " --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces(
                            "whose writes will be only in the quarantine",
                            "has accepted writes up to revision 2");
            assertThat(story.owner.changes()).isEmpty();
        });
    }

    @Test
    void discardsASeparateClusterThatIsAheadOnlyWithAnOverride() throws IOException {
        play(story -> {
            PodStory.strike(story, Fault.OWN_CLUSTER);
            IntStream.range(10_000, 10_500).forEach(id -> story.site.write(1, id));

            story.expectRefusal(REPLACE, "may have the writes to keep", "different-data");
            assertThat(status(story, 4)).contains("Next: compare the data of both clusters");
            story.run(REPLACE + OTHER_DATA).expect(0);

            assertThat(story.isWhole()).isTrue();
            assertThat(story.site.quarantinedLogs(1)).hasSize(1);
        });
    }

    @Test
    void refusesDuringARolloutAndWithoutARight() throws IOException {
        play(story -> {
            story.empty(1);

            story.owner.statefulSet.rollsOut = true;
            story.expectRefusal(REPLACE, "a rollout is in progress");

            story.owner.statefulSet.rollsOut = false;
            story.owner.statefulSet.access = Access.NO_PATCH;
            story.expectRefusal(REPLACE, "may not patch pods");

            story.owner.statefulSet.access = Access.NO_TOKEN;
            story.expectRefusal(REPLACE, "no service account token");
        });
    }

    private static Optional<NodeView.NodeProblem> problem(String text) {
        return Optional.of(
                new NodeView.NodeProblem(ErrorCode.HOST_UNREACHABLE, text, Remedy.RETRY));
    }

    @Test
    void checksTheVolumeOfAServingPodBeforeItStopsIt() throws IOException {
        play(story -> {
            story.node(1).freeBytes = 1 << 20;
            story.expectRefusal(REPLACE, "free space", "edit pvc");

            story.node(1).pod().volumeProblem = problem("ErrImagePull");
            for (String command : List.of(REPLACE, "member stop etcd-1", "member restart etcd-1")) {
                story.expectRefusal(command, "ErrImagePull");
            }
        });
    }

    @Test
    void doesNotSayThatACrashLoopingPodRuns() throws IOException {
        play(story -> {
            story.site.crashLoop(1);
            story.deployment.pass(6);

            story.expectRefusal("member start etcd-1", "is not blocked, but etcd does not serve");
        });
    }

    @Test
    void doesNotCallTheLearnerOfAnInterruptedRepairAVoter() throws IOException {
        play(story -> {
            story.empty(1);
            PodStory.afterChange(story, "add h1", () -> story.site.crashLoop(3));
            assertThat(story.run(REPLACE + " --yes").exitCode()).isNotZero();

            assertThat(story.run("member start etcd-1 --dry-run").err())
                    .doesNotContain("is a voter", "member remove");
        });
    }

    @Test
    void releasesNoLearnerIntoARollout() throws IOException {
        play(story -> {
            story.empty(1);
            PodStory.afterChange(story, "add h1", () -> story.owner.statefulSet.rollsOut = true);

            assertThat(story.run(REPLACE + " --yes").err()).contains("a rollout is in progress");
            assertThat(story.node(1).activity()).isEqualTo(NodeView.Activity.BLOCKED);

            story.owner.statefulSet.rollsOut = false;
            story.run(REPLACE + " --yes").expect(0);
            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void refusesWithoutQuorumAmongTheOthers() throws IOException {
        play(story -> {
            story.empty(1);
            story.expectRefusal("member replace etcd-3", "etcd-1");

            story.site.crashLoop(3);
            story.deployment.pass(6);
            story.expectRefusal(REPLACE, "without quorum");
        });
    }

    @Test
    void namesThePodsInsteadOfSshIfAMemberHasNone() throws IOException {
        play(story -> {
            story.expectRefusal("member add", "StatefulSet db/etcd has no pod for a new member");
            story.expectRefusal("member add etcd-1", "pod etcd-1 already has a member");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void keepsASurvivorAmongEmptiedPods(boolean blocked) throws IOException {
        play(story -> {
            // The survivor then has an ID that the new cluster does not list.
            story.run(REPLACE + " --yes").expect(0);
            story.awaitWhole();
            if (blocked) {
                story.node(1).pod().block();
            } else {
                story.site.crashLoop(1);
            }
            PodStory.emptyTheOthers(story);
            story.deployment.pass(90);
            story.replaceManagerPod();

            for (String command : List.of("replace", "remove", "start", "restart")) {
                story.expectRefusal(
                        "member %s etcd-1".formatted(command), ONLY_COPY, "dr recover-quorum");
            }
            story.expectRefusal("member add etcd-1", "already has a member");

            story.site.endCrashLoop(1);
            story.run(REPLACE + OTHER_DATA).expect(0);
            assertThat(story.site.quarantinedLogs(1)).hasSize(2);
        });
    }

    @Test
    void keepsASurvivorThatTheEmptiedPodsHaveRemoved() throws IOException {
        play(story -> {
            IntStream.range(10_000, 10_500).forEach(id -> story.site.write(1, id));
            story.site.crashLoop(1);
            PodStory.emptyTheOthers(story);
            story.deployment.pass(6);
            story.owner.remove(1);

            story.expectRefusal("member add etcd-1", ONLY_COPY, "dr recover-quorum");
            story.expectRefusal(REPLACE, ONLY_COPY, "dr recover-quorum");
        });
    }

    @Test
    void podOnADeadNodeCountsAsStoppedOnlyWithAnOverride() throws IOException {
        play(story -> {
            var _ = story.site.powerOff(1);
            story.deployment.pass(6);

            CommandRun refused = story.run(REPLACE + " --yes");

            assertThat(refused.exitCode()).isNotZero();
            assertThat(refused.err()).contains("--override unreachable-hosts");
            assertThat(story.owner.changes()).containsOnly("stop h1");
            assertThat(status(story, 3)).contains("partly blocked", "--override unreachable-hosts");
            story.run(REPLACE + DEAD_NODE).expect(0);
            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void removesTheMemberOfADeadNodeWithAnOverride() throws IOException {
        play(story -> {
            var _ = story.site.powerOff(1);
            story.deployment.pass(6);

            story.node(1).pod().volumeProblem = problem("the pod of the Job does not start");

            story.run("member remove etcd-1" + DEAD_NODE).expect(3);

            assertThat(story.owner.memberCount()).isEqualTo(2);
            assertThat(status(story, 3)).contains("etcd-1 is blocked by Quorate");
        });
    }

    @Test
    void warnsIfAProbeMayKillTheLearnerDuringTheTransfer() throws IOException {
        play(story -> {
            story.node(1).pod().startMax = Optional.of(Duration.ofSeconds(210));
            assertThat(story.run(REPLACE + " --dry-run").expect(0).err()).doesNotContain("probe");

            story.deployment.probes = (_, probe) -> withDatabaseOf(2L << 30, probe);

            assertThat(story.run(REPLACE + " --dry-run").expect(0).err())
                    .containsIgnoringWhitespaces("that etcd has to start before a probe kills it");
        });
    }

    private static EndpointProbe withDatabaseOf(long bytes, EndpointProbe probe) {
        EndpointProbe.Status real = probe.status().orElseThrow();
        var large =
                new EndpointProbe.Status(
                        real.clusterId(),
                        real.member(),
                        real.leader(),
                        real.learner(),
                        real.raftTerm(),
                        real.raftIndex(),
                        real.appliedIndex(),
                        real.revision(),
                        real.version(),
                        real.storageVersion(),
                        bytes,
                        bytes,
                        real.errors());
        return new EndpointProbe(
                Optional.of(large),
                probe.linearizable(),
                probe.serializable(),
                probe.alarms(),
                probe.problem(),
                probe.kind());
    }

    @Test
    void automaticRepairStaysOff() throws IOException {
        play(story -> {
            story.expectRefusal("cluster adopt --repair", "has no automatic repair");
            story.manager.startDaemon();

            story.empty(1);
            story.deployment.pass(AdoptedStory.QUIET_SECONDS);

            assertThat(story.owner.changes()).isEmpty();
            assertThat(story.owner.statefulSet.volumeReads).isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"stop h1", "remove h1", "add h1", "start h1"})
    void finishesAfterAnotherPodHasFailedDuringTheRepair(String change) throws IOException {
        play(story -> {
            story.empty(1);
            PodStory.afterChange(story, change, () -> story.site.crashLoop(3));

            assertThat(story.run(REPLACE + " --yes").exitCode()).isNotZero();

            assertThat(status(story, 4))
                    .contains("etcd-3 is down")
                    .doesNotContain("member replace");
            story.site.endCrashLoop(3);
            story.deployment.pass(12);
            follow(story, status(story, 3)).expect(0);
            assertThat(story.isWhole()).isTrue();
            assertThat(story.owner.changes()).allMatch(each -> each.endsWith(" h1"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"header h1", "start h1"})
    void finishesAfterTheVolumeIsEmptiedAgainDuringTheRepair(String change) throws IOException {
        play(story -> {
            story.empty(1);
            PodStory.afterChange(story, change, () -> story.site.wipe(1, false));

            if (story.run(REPLACE + " --yes").exitCode() != 0) {
                follow(story, status(story, 3)).expect(0);
            }

            assertThat(story.isWhole()).isTrue();
        });
    }

    @Test
    void keepsThePodBlockedIfTheApiFailsDuringTheRepair() throws IOException {
        play(story -> {
            story.empty(1);
            PodStory.afterChange(
                    story, "remove h1", () -> story.owner.statefulSet.access = Access.API_DOWN);

            assertThat(story.run(REPLACE + " --yes").exitCode()).isNotZero();

            assertThat(story.node(1).activity()).isEqualTo(Activity.BLOCKED);
            assertThat(status(story, 3)).contains("causes and blocks are unknown");
            story.owner.statefulSet.access = Access.FULL;
            String status = status(story, 3);
            assertThat(status).contains("etcd-1 is not in the member list (blocked)");
            follow(story, status).expect(0);
            assertThat(story.isWhole()).isTrue();
        });
    }
}
