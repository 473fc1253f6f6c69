package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.tests.local.gameday.Site;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Tests what happens between the plan of a recovery and its point of no return.
@Tag("simulation")
class RecoverySourceScenariosTest {
    private static final String RECOVER = "dr recover-quorum";
    private static final String OVERRIDE = " --override silent-members --reason checked";
    private static final String NO_LOSS = "Data loss  none: the complete logs of a majority";
    private static final Duration ELECTION_AND_WRITES = Duration.ofSeconds(10);

    @Test
    void blockedClientPortIsNotTakenForLostQuorum() throws IOException {
        Story.play(story -> {
            story.deployment.serving().forEach(story.deployment.site::cutFromManager);

            CommandRun refused = story.run(RECOVER);

            assertThat(refused.exitCode()).isNotZero();
            assertThat(refused.err())
                    .containsIgnoringWhitespaces(
                            "etcd is running on h1, h2, h3, but does not respond",
                            "Nothing was changed",
                            "curl -ksS --max-time 5 https://127.0.0.1:2401/version",
                            "--override silent-members --reason REASON");
            assertThat(story.deployment.serving()).containsExactly(1, 2, 3);
        });
    }

    @Test
    void refusalQuotesTheSilentMemberAndKeepsTheGivenReason() throws IOException {
        Story.play(story -> {
            story.deployment.site.powerOff(1);
            List.of(2, 3).forEach(story.deployment.site::cutFromManager);

            assertThat(story.run(RECOVER + " --override unreachable-hosts --reason dead").err())
                    .contains(
                            "etcd is running on h2, h3",
                            "--reason dead",
                            "--override silent-members")
                    .doesNotContain("127.0.0.1:2401", "REASON");
        });
    }

    @Test
    void restoreAndUndoDoNotStopMembersBehindABlockedClientPort() throws IOException {
        Story.play(story -> {
            story.run(story.backUp()).expect(0);
            String restore = story.backUp();
            atPrompt(
                    story,
                    _ -> story.deployment.serving().forEach(story.deployment.site::cutFromManager));

            for (String command : List.of(restore, restore + " --dry-run", "restore undo")) {
                assertThat(story.run(command).expect(6).err())
                        .contains("--override silent-members");
            }

            assertThat(story.deployment.serving()).hasSize(3);
        });
    }

    @Test
    void overrideLosesNoWriteOfMembersThatWereServing() throws IOException {
        Story.play(story -> {
            ModelSite site = story.deployment.site;
            List<Runnable> repairs =
                    story.deployment.serving().stream().map(site::cutFromManager).toList();
            story.deployment.manager.atEachStep((command, prompt) -> {
                if (prompt) {
                    command.sleep(ELECTION_AND_WRITES);
                }
            });
            // Without the path, the restored members cannot be verified.
            assertThat(story.run(RECOVER + OVERRIDE).err())
                    .contains("new revisions since the plan");
            repairs.forEach(Runnable::run);
            story.day.recover();

            assertNothingLost(story);
        });
    }

    @Test
    void writesWhileThePromptWaitsAreRecovered() throws IOException {
        Story.play(story -> {
            ModelSite site = story.deployment.site;
            List<Runnable> thaws = List.of(site.freeze(1), site.freeze(2));
            story.deployment.pass(5);
            int before = story.deployment.application.acknowledged().size();
            atPrompt(
                    story,
                    command -> {
                        thaws.forEach(Runnable::run);
                        command.sleep(ELECTION_AND_WRITES);
                        site.kill(1);
                        site.kill(2);
                    });

            CommandRun recovery = story.run(RECOVER + OVERRIDE).expect(0);

            assertThat(story.deployment.application.acknowledged()).hasSizeGreaterThan(before + 5);
            assertNothingLost(story);
            assertThat(recovery.err())
                    .containsSubsequence("Data loss  none expected", "Stopped prod-3", NO_LOSS);
        });
    }

    @Test
    void undoOfAnUnfinishedRestoreHasTheWritesFromItsPrompt() throws IOException {
        Story.play(story -> {
            story.killAtCommit(story.backUp());
            atPrompt(
                    story,
                    command -> {
                        command.sleep(ELECTION_AND_WRITES);
                        Site.HOSTS.forEach(story.deployment.site::kill);
                    });

            story.run("restore undo").expect(0);

            assertNothingLost(story);
        });
    }

    @Test
    void quorumThatReturnsWhileThePromptWaitsIsLeftAlone() throws IOException {
        Story.play(story -> {
            ModelSite site = story.deployment.site;
            List<Runnable> repairs = List.of(site.cutOutgoing(1), site.cutIncoming(2));
            story.deployment.pass(5);
            atPrompt(
                    story,
                    command -> {
                        repairs.forEach(Runnable::run);
                        command.sleep(ELECTION_AND_WRITES);
                    });

            assertThat(story.run(RECOVER).expect(6).err())
                    .containsSubsequence(
                            "Type the cluster name", "has quorum", "Nothing was changed");

            story.expect("healthy");
            assertThat(story.deployment.home().resolve("clusters/prod/scratch")).isEmptyDirectory();
        });
    }

    @Test
    void specThatChangesWhileThePromptWaitsIsNotOverwritten() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Set<String> before = story.keys();
            Path changed = story.spec(stored -> stored.withFlags(Map.of("max-txn-ops", "256")));
            Path stored = story.deployment.home().resolve("clusters/prod/cluster.yaml");
            atPrompt(story, _ -> Files.copy(changed, stored, StandardCopyOption.REPLACE_EXISTING));

            assertThat(story.run(restore).err()).contains("changed after this plan was made");

            assertThat(stored).content().contains("max-txn-ops");
            assertThat(story.keys()).containsAll(before);
        });
    }

    @Test
    void memberWhoseHashDiffersIsUsedOnlyOnRequest() throws IOException {
        Story.play(story -> {
            story.deployment.wrongHashOn = 3;
            story.deployment.manager.startDaemon();
            story.deployment.manager.daemon().orElseThrow().compareData();
            story.deployment.pass(10);
            story.deployment.manager.killDaemon();
            story.deployment.wrongHashOn = 0;
            story.deployment.pass(5);
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            assertThat(story.run(RECOVER + " --from prod-3 --dry-run").expect(0).err())
                    .contains("from prod-3");

            CommandRun recovery = story.run(RECOVER + " -o json").expect(0);

            assertThat(recovery.err()).containsPattern("prod-3 .* differs from other members");
            assertThat(recovery.json().at("/recovered/source").asString()).isEqualTo("backup");
            assertThat(recovery.err())
                    .contains(
                            "served as revision "
                                    + recovery.json().path("servedRevision").asLong());
        });
    }

    @Test
    void failureAfterTheStopIsContinuedFromStatusOnTheSameHosts() throws IOException {
        Story.play(story -> {
            // The first hosts of the spec become spares.
            story.run("member replace prod-1 --with h5").expect(0);
            story.deployment.pass(6);
            story.deployment.wipe(2, false);
            story.deployment.wipe(3, false);
            atPrompt(
                    story,
                    _ ->
                            story.deployment.copiedData =
                                    (_, _) -> {
                                        throw new IOException("Connection reset");
                                    });

            assertThat(story.run(RECOVER).err())
                    .containsIgnoringWhitespaces(
                            "cannot read prod-4 (Connection reset)", "has not finished");

            story.deployment.copiedData = (_, _) -> {};
            assertThat(Site.HOSTS).noneMatch(story.deployment.site::runs);
            assertThat(RemedyJson.text(story.run("cluster status -o json").json().path("next")))
                    .startsWith("quorate dr recover-quorum -c prod")
                    .contains("compares the sources again");
            story.day.recover();
            assertThat(story.deployment.serving()).containsExactly(2, 3, 5);
            assertNothingLost(story);
        });
    }

    @Test
    void copyOfASurvivorThatFailsWhileThePromptWaitsIsKept() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            atPrompt(story, _ -> story.deployment.wipe(3, false));

            CommandRun failed = story.run(RECOVER);

            assertThat(failed.err())
                    .containsIgnoringWhitespaces(
                            "the sources have changed since the plan: cannot read prod-3");
            Matcher restore =
                    Pattern.compile("quorate (restore run .*--from-file .*?)  #")
                            .matcher(failed.err());
            assertThat(restore.find()).isTrue();
            story.day.run(List.of(restore.group(1).split(" "))).expect(0);
            assertNothingLost(story);
        });
    }

    @Test
    void oldMemberThatRunsAfterTheComparisonCausesAnotherOne() throws IOException {
        Story.play(story -> {
            ModelSite site = story.deployment.site;
            List.of(1, 2).forEach(site::cutFromPeers);
            story.deployment.pass(5);
            Path record = story.deployment.home().resolve("clusters/prod/record.json");
            var reconnect = new AtomicReference<Runnable>();
            // The stop misses h3, and the other two are a majority.
            story.deployment.manager.atEachStep((_, _) -> {
                if (reconnect.get() == null && Files.readString(record).contains("RESTORING")) {
                    reconnect.set(site.cutManagement(3));
                    story.deployment.copiedData =
                            (_, _) -> {
                                story.deployment.copiedData = (_, _) -> {};
                                reconnect.get().run();
                            };
                }
            });

            assertThat(story.run(RECOVER).err())
                    .contains("an old member is running again")
                    .doesNotContain("Installed");

            assertThat(story.run(RECOVER + " --dry-run").expect(0).err())
                    .containsPattern("prod-3 +h3 +\\d+ +exact");
        });
    }

    @Test
    void undoSavesLaterWritesOfOldMembersThatHaveReturned() throws Exception {
        Story.play(story -> {
            var day = new PartitionDay(story.deployment, story.day);
            day.cutOff(List.of(1, 2));
            story.run("dr recover-quorum --override unreachable-hosts --reason off").expect(0);
            day.heal();
            atPrompt(story, command -> command.sleep(ELECTION_AND_WRITES));

            story.run("restore undo").expect(0);

            day.followAdvice();
            assertThat(day.status().out()).containsIgnoringCase("split brain");
        });
    }

    @Test
    void logOfAnotherMemberDoesNotCompleteAMajority() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(1, false);
            story.deployment.site.cutFromPeers(2);
            story.deployment.pass(5);
            assertThat(story.run(RECOVER + " --dry-run").expect(0).err()).contains("none expected");
            MemberImage own = story.deployment.site.logged(2, Optional.empty()).orElseThrow();
            var removed =
                    new MemberImage(
                            own.clusterId(),
                            0x1234,
                            own.term(),
                            own.index(),
                            own.members(),
                            own.minorVersion(),
                            own.keys());
            story.deployment.copiedData =
                    (host, member) -> {
                        if (host.equals("h2")) {
                            Directories.delete(member);
                            MemberFiles.write(removed, member);
                        }
                    };

            assertThat(story.run(RECOVER + " --dry-run").expect(0).err())
                    .contains("Writes that never reached");
        });
    }

    @Test
    void latestLogThatCannotBeAppliedIsReportedAsLoss() throws IOException {
        Story.play(story -> {
            story.deployment.site.cutFromPeers(2);
            story.deployment.pass(10);
            story.deployment.wipe(1, false);
            story.deployment.copiedData =
                    (host, member) -> {
                        if (host.equals("h3")) {
                            MemberFiles.overwritePages(member);
                        }
                    };

            assertThat(story.run(RECOVER + " --dry-run").expect(0).err())
                    .contains("Writes that never reached");
        });
    }

    @Test
    void sourceWithALowerRevisionThanThePlanIsRefused() throws IOException {
        Story.play(story -> {
            MemberImage earlier = story.deployment.site.applied(3).orElseThrow();
            story.deployment.pass(5);
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            changeCopiesAtPrompt(story, (_, member) -> replace(member, earlier));

            expectChangedSources(
                    story,
                    "the best source has revision %d, and the plan had"
                            .formatted(earlier.keys().revision()));
            recoverFromIntactCopies(story);
        });
    }

    @Test
    void lossThatThePlanHadRuledOutIsRefused() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(1, false);
            Runnable reconnect = story.deployment.site.cutFromPeers(2);
            story.deployment.pass(5);
            changeCopiesAtPrompt(
                    story,
                    (host, member) -> {
                        if (host.equals("h2")) {
                            Directories.delete(member.resolve("wal"));
                        }
                    });

            expectChangedSources(story, "writes may be lost, which the plan had ruled out");
            reconnect.run();
            recoverFromIntactCopies(story);
        });
    }

    @Test
    void sourceThatNeedsAnotherEtcdThanThePlanIsRefused() throws IOException {
        Story.play(story -> {
            story.deployment.wipe(1, false);
            story.deployment.wipe(2, false);
            story.deployment.pass(5);
            MemberImage own = story.deployment.site.logged(3, Optional.empty()).orElseThrow();
            var upgraded =
                    new MemberImage(
                            own.clusterId(),
                            own.memberId(),
                            own.term(),
                            own.index(),
                            own.members(),
                            own.minorVersion() + 1,
                            own.keys());
            changeCopiesAtPrompt(story, (_, member) -> replace(member, upgraded));

            expectChangedSources(story, "the best source needs etcd 3.7");
        });
    }

    @Test
    void memberThatTheStopHasMissedIsNotRead() throws IOException {
        Story.play(story -> {
            ModelSite site = story.deployment.site;
            story.deployment.wipe(1, true);
            story.deployment.wipe(2, true);
            StoredClusterState state =
                    ManagerState.open(story.deployment.home()).clusterDirectory(Deployment.CLUSTER);
            var copied = new ArrayList<String>();
            // With h3 unreachable, the stop has no step. Its next side effect ends its journal.
            story.deployment.manager.atEachStep((_, _) -> {
                if (state.record().state() == ClusterRecord.State.RESTORING) {
                    Runnable reconnect = site.cutManagement(3);
                    story.deployment.copiedData = (host, _) -> copied.add(host);
                    story.deployment.manager.atEachStep((_, _) -> {
                        if (!state.journal().operations().getLast().closed()) {
                            story.deployment.manager.atEachStep((_, _) -> {});
                            reconnect.run();
                        }
                    });
                }
            });

            assertThat(story.run(RECOVER).err())
                    .containsIgnoringWhitespaces("an old member is running again");
            assertThat(site.runs(3)).isTrue();
            assertThat(copied).isEmpty();

            story.day.recover();
            assertNothingLost(story);
        });
    }

    private static void changeCopiesAtPrompt(Story story, Deployment.Damage change) {
        atPrompt(story, _ -> story.deployment.copiedData = change);
    }

    private static void replace(Path member, MemberImage data) throws IOException {
        Directories.delete(member);
        MemberFiles.write(data, member);
    }

    private static void expectChangedSources(Story story, String problem) throws Exception {
        assertThat(story.run(RECOVER).err())
                .containsIgnoringWhitespaces("the sources have changed since the plan: " + problem);
        assertThat(Site.HOSTS).noneMatch(story.deployment.site::runs);
    }

    private static void recoverFromIntactCopies(Story story) throws Exception {
        story.deployment.copiedData = (_, _) -> {};
        story.run(RECOVER).expect(0);
        assertNothingLost(story);
    }

    private static void atPrompt(Story story, ModelManager.Mishap event) {
        story.deployment.manager.atEachStep((command, prompt) -> {
            if (prompt) {
                story.deployment.manager.atEachStep((_, _) -> {});
                event.strike(command);
            }
        });
    }

    private static void assertNothingLost(Story story) {
        story.deployment.pass(1);
        assertThat(story.keys()).containsAll(story.deployment.application.acknowledged().keySet());
    }
}
