package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.manager.simulation.ModelProgram;
import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Directories;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests what happens when members that a recovery could not stop return. In the model, a
/// quarantine directory is named by its index.
@Tag("simulation")
class SplitBrainScenariosTest {
    private static final String OVERRIDE = " --override unreachable-hosts --reason checked";

    /// Recovers on h3 while h1 and h2 serve clients.
    private static PartitionDay split(Story story) throws Exception {
        var day = new PartitionDay(story.deployment, story.day);
        day.cutOff(List.of(1, 2));
        story.run("dr recover-quorum" + OVERRIDE).expect(0);
        story.deployment.pass(5);
        return day;
    }

    @Test
    void savesTheWritesAndStaysCriticalUntilTheOperatorDecides() throws IOException {
        Story.play(story -> {
            PartitionDay day = split(story);
            day.heal();
            story.expect("degraded", "LifecycleIncomplete");

            String backup =
                    story.run("cluster apply")
                            .expect(3)
                            .err()
                            .replaceAll("(?s).*saved\\s+in\\s+backup\\s+(\\S+).*", "$1");

            story.expect("critical", "SplitBrain");
            assertThat(day.verify()).isNotEmpty().doesNotContainAnyElementsOf(story.keys());
            story.run("member quarantine purge h1 0").expectRefusal(6, "split brain");
            story.run("backup hold %s --reason audit".formatted(backup)).expect(0);
            story.run("backup release " + backup).expectRefusal(6, "split brain");
            story.run("backup accept-loss --dry-run").expect(0);
            story.expect("critical", "SplitBrain");
            // An interrupted key restore names its point like this.
            JsonNode saved = story.run("backup show %s -o json".formatted(backup)).json();
            story.run(
                            "restore keys --prefix key/ --to-revision %s@%s"
                                    .formatted(
                                            saved.path("lineage").asString(),
                                            saved.path("revision").asLong()))
                    .expect(0);

            story.run("backup accept-loss").expect(0);
            story.expect("healthy");
            story.run("member quarantine purge h1 0 --dry-run").expect(0);
            story.run("backup release " + backup).expect(0);
        });
    }

    @Test
    void storeAloneTellsARecoveredManagerOfTheSplitBrainAndTheDecision() throws IOException {
        Story.play(story -> {
            PartitionDay day = split(story);
            day.heal();
            story.run("cluster apply").expect(3);
            story.deployment.wipe(1, true);
            story.deployment.wipe(2, true);

            day.loseManager();
            assertThat(day.verify()).isNotEmpty();
            story.run("backup accept-loss").expect(0);
            day.loseManager();
            story.expect("healthy");
        });
    }

    @Test
    void unreachableStoreDelaysOnlyTheSavingAndHostsTellARecoveredManager() throws IOException {
        Story.play(story -> {
            PartitionDay day = split(story);
            day.heal();
            try (var _ = story.deployment.unmountStore()) {
                assertThat(story.run("cluster apply").expect(3).err())
                        .containsIgnoringWhitespaces("not saved yet");
                assertThat(story.deployment.serving()).containsExactly(3, 4, 5);
                story.expect("critical", "SplitBrain");
                story.run("member quarantine purge h1 0").expectRefusal(6, "split brain");
            }

            day.loseManager();
            story.expect("degraded", "OldDataUnexamined");
            story.deployment.manager.startDaemon();
            day.followAdvice();
            assertThat(day.verify()).isNotEmpty();
        });
    }

    @Test
    void savesTheWritesAgainIfARotationExcludesTheirBackup() throws IOException {
        Story.play(story -> {
            PartitionDay day = split(story);
            day.heal();
            story.run("cluster apply").expect(3);

            story.run("certs rotate-signing-key --leaked-since 2020-01-01T00:00:00Z");

            assertThat(story.run("cluster status").out())
                    .containsIgnoringWhitespaces("not saved yet");
            story.run("cluster apply").expect(3);
            assertThat(day.verify()).isNotEmpty();
        });
    }

    @Test
    void isNeverHealthyWhereverTheSavingIsKilled() throws IOException {
        var finished = new AtomicBoolean();
        int stride = TestTier.current().isThorough() ? 1 : 9;
        for (int effect = 1; !finished.get(); effect += stride) {
            int killedAt = effect;
            Story.play(story -> {
                PartitionDay day = split(story);
                day.heal();
                story.deployment.manager.plan(killedAt, ModelProgram::kill);
                story.run("cluster apply");
                finished.set(story.deployment.manager.effects() < killedAt);

                day.followAdvice();
                assertThat(day.verify()).isNotEmpty();
            });
        }
    }

    @Test
    void findsWritesWhoseRevisionsTheSourceUsedForOtherRequests() throws IOException {
        Story.play(story -> {
            MemberImage image = story.deployment.site.applied(3).orElseThrow();
            story.deployment.copiedData =
                    (host, member) -> {
                        if (host.equals("h3")) {
                            addUncommittedWrites(image, member);
                        }
                    };
            PartitionDay day = split(story);
            day.heal();

            story.run("cluster apply").expect(3);

            assertThat(day.verify()).isNotEmpty().doesNotContainAnyElementsOf(story.keys());
        });
    }

    /// Makes a copy look like that of an isolated leader, which is at a higher revision than the
    /// majority.
    private static void addUncommittedWrites(MemberImage image, Path member) throws IOException {
        Keyspace keys = MemberFiles.read(member.resolve("snap/db"));
        int added = 500;
        for (int i = 1; i <= added; i++) {
            keys.writes().put(keys.revision() + i, 1_000_000 + i);
        }
        Directories.delete(member);
        MemberFiles.write(
                new MemberImage(
                        image.clusterId(),
                        image.memberId(),
                        image.term(),
                        image.index(),
                        image.members(),
                        image.minorVersion(),
                        new Keyspace(
                                keys.writes(), keys.revision() + added, keys.compactRevision(), 0)),
                member);
    }

    @Test
    void writesThatARestoreDiscardedOnPurposeAreNoSplitBrain() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            Runnable boot = story.deployment.site.powerOff(1);
            story.deployment.pass(5);
            story.run(restore + OVERRIDE).expect(0);
            boot.run();

            assertThat(story.run("cluster apply").expect(0).err()).contains("no further writes");
            story.expect("healthy");
        });
    }

    @Test
    void unreadableCopyHidesNoOtherAndCanBeGivenUp() throws IOException {
        Story.play(story -> {
            PartitionDay day = split(story);
            day.heal();
            story.deployment.copiedData =
                    (host, _) -> {
                        if (host.equals("h1")) {
                            throw new IOException("Input/output error");
                        }
                    };

            story.run("cluster apply").expect(3);

            assertThat(story.expect("critical", "SplitBrain", "OldDataUnexamined").toString())
                    .contains("Input/output error");
            assertThat(day.verify()).isNotEmpty();
            story.run("backup accept-loss").expect(0);
            story.expect("healthy");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void managerWithoutAJournalReusesNoNameOfAnUnreachableMember(boolean survivorWiped)
            throws IOException {
        Story.play(story -> {
            var day = new PartitionDay(story.deployment, story.day);
            day.loseManager();
            day.cutOff(List.of(2, 3));
            if (survivorWiped) {
                story.deployment.wipe(1, true);
            }
            assertThat(day.status().out())
                    .containsIgnoringWhitespaces("quorum cannot be confirmed");
            story.run("dr recover-quorum").expectRefusal(6, "split brain");

            story.run("dr recover-quorum" + OVERRIDE).expect(0);

            day.heal();
            assertThat(CreatedCluster.each(story.run("cluster status -o json").json(), "name"))
                    .hasSize(3)
                    .doesNotContain("prod-2", "prod-3");
        });
    }
}
