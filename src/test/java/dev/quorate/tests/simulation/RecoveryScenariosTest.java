package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.spec.value.MemberId;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/// Tests the decisions of an in-place restore, an undo and a quorum recovery.
@Tag("simulation")
class RecoveryScenariosTest {
    @Test
    void restoreSavesTheOldStateAndBacksUpTheNewOne() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Set<String> before = story.keys();

            JsonNode result = story.run(restore + " -o json").expect(0).json();

            assertThat(story.keys().containsAll(before)).isFalse();
            assertThat(result.path("verifiedMembers").asInt()).isEqualTo(3);
            assertThat(
                            story.run(
                                            "backup show -o json "
                                                    + result.path("savedBackup").asString())
                                    .json()
                                    .path("held")
                                    .asBoolean())
                    .isTrue();
            story.expect("healthy");
            Site.HOSTS.forEach(host -> story.deployment.wipe(host, true));
            story.run("restore undo").expect(0);
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void archivedStateNeedsNoSnapshot() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            String restore = story.backUp();
            story.deployment.application.close();

            assertThat(story.run(restore).expect(0).err())
                    .contains("can be restored from backup")
                    .doesNotContain("Saved the current state");
        });
    }

    @Test
    void wrongDataIsReportedAndUndone() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Set<String> before = story.keys();
            story.deployment.restoreToolLosesKey = true;

            assertThat(story.run(restore).expect(13).err()).contains("Do not let clients use");

            story.deployment.restoreToolLosesKey = false;
            assertThat(
                            RemedyJson.text(
                                    story.expect("degraded", "LifecycleIncomplete").path("next")))
                    .startsWith("quorate restore undo");
            story.run(restore).expect(13);
            story.run("restore undo").expect(0);
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void healthyClusterIsNeitherRecoveredNorUndone() throws IOException {
        Story.play(story -> {
            assertThat(story.run("dr recover-quorum").expect(6).err()).contains("has quorum");
            assertThat(story.run("restore undo").expect(6).err()).contains("never been restored");
        });
    }

    @Test
    void intactMembersAreStartedInsteadOfReplaced() throws IOException {
        Story.play(story -> {
            story.deployment.serving().forEach(story.deployment.site::kill);

            assertThat(story.run("dr recover-quorum --dry-run").expect(0).err())
                    .contains("Would first start");
            assertThat(story.run("dr recover-quorum").expect(0).out()).contains("no data was lost");
            story.deployment.application.verify();
        });
    }

    @Test
    void survivorThatIsAheadOfTheBackupsIsChosen() throws IOException {
        Story.play(story -> {
            Set<String> before = story.keys();
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, true);

            assertThat(story.run("dr recover-quorum --from backup --dry-run").expect(0).err())
                    .contains("Another source has", "were not backed up and are lost");
            assertThat(story.run("dr recover-quorum --from prod-1").expect(2).err())
                    .contains("the data is missing");
            assertThat(story.run("dr recover-quorum").expect(0).err())
                    .containsSubsequence("Data loss  Writes", "SOURCE", "Target")
                    .contains("from prod-3", "Writes that never reached prod-3 are lost");
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void archiveThatIsAheadOfTheSurvivorIsChosen() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            story.run("member stop prod-3").expect(0);
            story.deployment.pass(10);
            Set<String> before = story.keys();
            story.deployment.pass(15);
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);

            assertThat(story.run("dr recover-quorum").expect(0).err()).contains("from backup");
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void unreadableSurvivorDoesNotHideTheBackups() throws IOException {
        Story.play(story -> {
            Set<String> before = story.keys();
            story.backUp();
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            story.deployment.copiedData =
                    (_, _) -> {
                        throw new IOException("Input/output error");
                    };

            assertThat(story.run("dr recover-quorum").expect(0).err())
                    .contains("Input/output error", "from backup");
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void fullScratchDiskDoesNotSelectAnOlderSource() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            story.deployment.copiedData =
                    (_, _) -> {
                        throw new IOException("No space left on device");
                    };

            assertThat(story.run("dr recover-quorum").err())
                    .contains("error: ", "No space left")
                    .doesNotContain("Target");
        });
    }

    @Test
    void totalLossWithoutAStoreNamesEverySource() throws IOException {
        Story.play(story -> {
            Site.HOSTS.forEach(host -> story.deployment.wipe(host, false));

            try (var _ = story.deployment.unmountStore()) {
                assertThat(story.run("dr recover-quorum").err())
                        .contains(
                                "no member's data and no backup",
                                "prod-1: the data is missing",
                                "not mounted");
            }
            story.day.recover();
        });
    }

    @Test
    void hostThatCouldNotBeStoppedIsFencedWhenItReturns() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Runnable boot = story.deployment.site.powerOff(3);

            assertThat(story.run(restore).expect(6).err()).contains("cannot stop the members");
            story.run(restore + " --override unreachable-hosts --reason off").expect(0);
            boot.run();

            story.expect("degraded", "LifecycleIncomplete");
            story.day.recover();
            assertThat(story.deployment.hasData(3)).isFalse();
        });
    }

    @Test
    void overrideIsInTheJournalButNotInTheCommandThatResumes() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();

            story.run(restore + " --override unreachable-hosts --reason=rack-2").expect(0);

            StoredClusterState state =
                    ManagerState.open(story.deployment.home()).clusterDirectory(Deployment.CLUSTER);
            assertThat(state.record().inPlace().orElseThrow().command())
                    .startsWith(restore + " -c prod");
            assertThat(state.journal().operations().toString())
                    .contains("--override unreachable-hosts --reason=rack-2");
        });
    }

    @Test
    void restoreMovesToOtherHostsAndUndoReadsTheOldOnes() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Set<String> before = story.keys();

            story.run(
                            restore
                                    + " -f "
                                    + story.spec(stored ->
                                            stored.withHosts(stored.hosts().subList(2, 5))))
                    .expect(0);

            assertThat(story.deployment.serving()).containsExactly(3, 4, 5);
            assertThat(story.run("restore undo").expect(0).err()).containsPattern("prod-1 +h1");
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void outdatedStateUndoesTheLatestOfTwoRestores() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run(story.backUp()).expect(0);
            String second = story.backUp();
            Set<String> between = story.keys();
            story.run(second).expect(0);

            story.deployment.manager.rollBackState(copy);
            story.run("restore undo").expect(0);

            assertThat(story.keys()).containsAll(between);
        });
    }

    @Test
    void outdatedSpecNeitherRemovesMembersNorDowngrades() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run("cluster scale 5").expect(0);
            story.run("cluster upgrade 3.7.5").expect(0);
            story.deployment.manager.rollBackState(copy);

            assertThat(story.run("cluster apply").expect(6).err()).contains("cluster take-over");
            // Without a newer spec in the store, the operator can only go back.
            Files.delete(story.deployment.store().resolve("prod/claim.json"));
            Files.delete(story.deployment.store().resolve("prod/cluster.json"));
            story.run("cluster take-over" + ManagerDay.GO_BACK).expect(0);

            assertThat(story.run("cluster apply").expect(6).err()).contains("cluster scale 5");
            story.run(story.backUp()).expect(0);

            assertThat(story.expect("healthy").path("members").findValuesAsString("version"))
                    .hasSize(5)
                    .containsOnly("3.7.5");
        });
    }

    @Test
    void outdatedSpecRemovesNoMemberAfterAPowerCut() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run("cluster scale 5").expect(0);
            story.deployment.manager.rollBackState(copy);
            story.deployment.serving().forEach(story.deployment.site::kill);

            story.day.recover();

            assertThat(story.deployment.serving()).hasSize(5);
        });
    }

    @Test
    void outdatedStateLearnsTheVersionOfTheRunningMembers() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run("cluster upgrade 3.7.5").expect(0);
            story.deployment.manager.rollBackState(copy);
            story.day.recover();
            story.deployment.serving().forEach(story.deployment.site::kill);

            story.day.recover();

            assertThat(story.expect("healthy").path("members").findValuesAsString("version"))
                    .containsOnly("3.7.5");
        });
    }

    @Test
    void managerRecoveryRefusesAnExistingStateAndAMissingEscrow() throws IOException {
        Story.play(story -> {
            String recover = story.day.recoverManager();
            assertThat(story.run(recover).expect(6).err()).contains("already has state");
            story.deployment.manager.loseState();
            Path folder = story.deployment.store().resolve("prod");

            Files.writeString(folder.resolve("escrow.age"), "damaged");
            assertThat(story.run(recover).expect(13).err()).contains("cannot use prod/escrow.age");
            Files.delete(folder.resolve("escrow.age"));
            assertThat(story.run(recover).expect(5).err()).contains("there is no escrow");
            Directories.delete(folder);
            assertThat(story.run(recover).expect(5).err()).contains("no cluster prod");
        });
    }

    @Test
    void replayedEscrowIsReportedAndRemovesNoMember() throws IOException {
        Story.play(story -> {
            Path escrow = story.deployment.store().resolve("prod/escrow.age");
            byte[] old = Files.readAllBytes(escrow);
            story.run("cluster scale 5").expect(0);
            story.run("cluster upgrade 3.7.5").expect(0);
            story.deployment.manager.loseState();
            Files.write(escrow, old);

            assertThat(story.run(story.day.recoverManager()).toString())
                    .contains("replaced with an older copy");

            story.run("cluster apply").expect(0);
            assertThat(story.deployment.serving()).hasSize(5);
        });
    }

    @Test
    void namedSourceMustBeUsableAndIsUsed() throws IOException {
        Story.play(story -> {
            story.backUp();
            Set<String> latest = story.keys();
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);

            assertThat(story.run("dr recover-quorum --from prod-1").err())
                    .contains("error: ", "the data is missing");
            assertThat(story.run("dr recover-quorum --from prod-3 --dry-run").expect(0).err())
                    .contains("from prod-3");
            story.run("dr recover-quorum --from backup").expect(0);

            assertThat(story.keys().containsAll(latest)).isFalse();
            story.run("restore undo").expect(0);
            assertThat(story.keys()).containsAll(latest);
        });
    }

    @Test
    void repeatedRestoreSaysThatItHasAlreadyRun() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.run(restore).expect(0);

            assertThat(story.run(restore + " --dry-run").expect(0).err())
                    .contains("The same restore began");
        });
    }

    @Test
    void restoreFromAnOutdatedStateWarnsBeforeItsPrompt() throws IOException {
        Story.play(story -> {
            Path copy = story.deployment.root.resolve("copy");
            story.deployment.manager.copyState(copy);
            story.run("cluster scale 5").expect(0);
            story.deployment.manager.rollBackState(copy);
            story.deployment.serving().forEach(host -> story.deployment.wipe(host, true));

            assertThat(story.run("dr recover-quorum --dry-run").expect(6).err())
                    .contains("is outdated: the backup store has settings version");
        });
    }

    @Test
    void inPlacePlanChangesNothingAndSuggestsTheRestore() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Set<String> before = Set.copyOf(story.keys());

            var plan = story.run(restore.replace("restore run", "restore plan")).expect(0);

            assertThat(plan.out())
                    .containsSubsequence(
                            "Data loss  every write after", "stop prod-", "Nothing was changed");
            assertThat(story.keys()).containsAll(before);

            String next = plan.err().replaceFirst("(?s).*next: +quorate ", "").strip();
            story.day.run(List.of(next.split(" "))).expect(0);
            assertThat(story.keys().containsAll(before)).isFalse();
        });
    }

    @Test
    void recoveryWaitsForTheSurvivorOnlyToPlanAndBeforeItCommits() throws IOException {
        Story.play(story -> {
            story.backUp();
            Site.HOSTS.stream().skip(1).forEach(host -> story.deployment.wipe(host, true));
            List<MemberId> waits = story.deployment.probesWithoutQuorum;
            waits.clear();

            story.run("dr recover-quorum").expect(0);

            // An observation repeats a failed probe once.
            assertThat(waits).filteredOn(waits.getFirst()::equals).hasSize(4);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"dr recover-quorum", "restore run --latest --in-place"})
    void phasesAddUpToTheWholeCommand(String command) throws IOException {
        Story.play(story -> {
            story.backUp();
            if (command.startsWith("dr")) {
                Site.HOSTS.stream().skip(1).forEach(host -> story.deployment.wipe(host, true));
            }
            Instant began = story.deployment.site.now();

            JsonNode seconds =
                    story.run(command + " -o json").expect(0).json().path("phaseSeconds");

            double whole = Duration.between(began, story.deployment.site.now()).toMillis() / 1000.0;
            double sum =
                    Stream.of("plan", "fetch", "rebuild", "install", "start", "verify", "backup")
                            .mapToDouble(phase -> seconds.get(phase).asDouble())
                            .sum();
            assertThat(sum).isCloseTo(seconds.path("total").asDouble(), within(0.001));
            // The model notices the end of a command at the next full second.
            assertThat(sum).isBetween(whole - 1.01, whole);
            assertThat(seconds.path("plan").asDouble()).isPositive();
            assertThat(seconds.path("backup").asDouble()).isPositive();
        });
    }

    @Test
    void estimatesABackupOfTheOldStateOnlyWithQuorum() throws IOException {
        Story.play(story -> {
            JsonNode restore = estimate(story, "restore run --latest --in-place");
            Site.HOSTS.stream().skip(1).forEach(host -> story.deployment.wipe(host, true));
            JsonNode recovery = estimate(story, "dr recover-quorum");

            assertThat(recovery.path("backup").asDouble())
                    .isStrictlyBetween(0.0, restore.path("backup").asDouble() / 2);
            assertThat(recovery.path("install").asDouble())
                    .as("with the check of the survivor")
                    .isGreaterThan(7);
        });
    }

    @Test
    void recoveryPlansFromTheObservationThatEndsTheWaitForAnElection() throws IOException {
        Story.play(story -> {
            story.deployment.serving().forEach(story.deployment.site::cutFromPeers);
            story.deployment.pass(5);
            List<MemberId> waits = story.deployment.probesWithoutQuorum;
            waits.clear();

            story.run("dr recover-quorum --from no-such-member").expect(2);

            // The first observation and two within the ten seconds of an election each probe twice.
            assertThat(waits).filteredOn(waits.getFirst()::equals).hasSize(6);
        });
    }

    private static JsonNode estimate(Story story, String command)
            throws IOException, InterruptedException {
        return story.run(command + " --dry-run -o json").expect(0).json().path("estimate");
    }
}
