package dev.quorate.tests.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.simulation.Keyspace;
import dev.quorate.manager.simulation.MemberImage;
import dev.quorate.tests.support.CommandRun;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests when a restore downloads a snapshot of the running cluster, and what follows from it.
@Tag("simulation")
class LiveComparisonScenariosTest {
    private static final String RESTORE = "restore run --latest --in-place --confirm prod";

    private static final String CONTRADICTION = "has different data than its backups at revision";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "restore plan --latest",
                "restore plan --latest --in-place",
                "restore run --latest --in-place --dry-run"
            })
    void planDownloadsNoSnapshotAndClaimsNothing(String plan) throws IOException {
        Story.play(story -> {
            backUpIdleCluster(story);
            List<Integer> senders = countSnapshots(story);

            CommandRun run = story.run(plan).expect(0);

            assertThat(senders).isEmpty();
            assertThat((run.out() + run.err()).replaceAll("\\s+", " "))
                    .contains(
                            "has no later revision; only revision numbers were compared, not keys"
                                    + " or values")
                    .doesNotContain("none:");
        });
    }

    @Test
    void oneDownloadConfirmsThePlanAndTheArchivedState() throws IOException {
        Story.play(story -> {
            backUpIdleCluster(story);
            List<Integer> senders = countSnapshots(story);

            assertThat(story.run(RESTORE).expect(0).err())
                    .contains("can be restored from backup")
                    .doesNotContain("warning");
            assertThat(senders).hasSize(1);
        });
    }

    @Test
    void busyClusterNeedsOneDownloadToo() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            String restore = story.backUp();
            List<Integer> senders = countSnapshots(story);
            story.deployment.manager.atEachStep((program, _) -> {
                if (!senders.isEmpty()) {
                    story.deployment.application.close();
                }
            });

            assertThat(story.run(restore).expect(0).err()).contains("can be restored from backup");
            assertThat(senders).hasSize(1);
        });
    }

    @Test
    void stateThatNeedsABackupIsNotAlsoDownloadedForAComparison() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            List<Integer> senders = countSnapshots(story);

            assertThat(story.run(restore).expect(0).err()).contains("Saved the current state");
            assertThat(senders).hasSize(1);
        });
    }

    @Test
    void differentDataEndsAConfirmedRestoreBeforeAnyChange() throws IOException {
        Story.play(story -> {
            backUpIdleCluster(story);
            Path record = story.deployment.home().resolve("clusters/prod/record.json");
            String before = Files.readString(record);
            String backups = story.run("backup list -o json").out();
            story.deployment.snapshots = (_, member) -> withOtherLastWrite(member);

            story.run(RESTORE)
                    .expectRefusal(
                            6,
                            CONTRADICTION,
                            "Nothing was changed",
                            "backup now",
                            "--override different-data");

            assertThat(Files.readString(record)).isEqualTo(before);
            assertThat(story.run("backup list -o json").out()).isEqualTo(backups);
            story.expect("healthy");

            String overridden =
                    story.run(RESTORE + " --override different-data --reason known")
                            .expect(0)
                            .err();
            assertThat(overridden)
                    .contains(CONTRADICTION, "Saved the current state")
                    .doesNotContain("can be restored from backup");
        });
    }

    @Test
    void differentDataAlsoContradictsTheCountOfLostRevisions() throws IOException {
        Story.play(story -> {
            story.deployment.manager.startDaemon();
            String restore = story.backUp();
            story.deployment.application.close();
            story.deployment.pass(20);
            story.deployment.snapshots = (_, member) -> withOtherLastWrite(member);

            story.run(restore).expectRefusal(6, CONTRADICTION);
        });
    }

    @Test
    void failedDownloadIsRepeated() throws IOException {
        Story.play(story -> {
            backUpIdleCluster(story);
            story.deployment.snapshots =
                    (_, _) -> {
                        story.deployment.snapshots = (_, member) -> withOtherLastWrite(member);
                        throw new EtcdException(EtcdException.Kind.UNREACHABLE, "connection reset");
                    };

            story.run(RESTORE).expectRefusal(6, CONTRADICTION);
        });
    }

    @Test
    void missingComparisonIsReportedAndNeverTakenForAMatch() throws IOException {
        Story.play(story -> {
            backUpIdleCluster(story);
            story.deployment.snapshots =
                    (_, _) -> {
                        throw new EtcdException(EtcdException.Kind.UNREACHABLE, "connection reset");
                    };

            assertThat(story.run(RESTORE).expect(0).err())
                    .contains("cannot compare the data", "cannot save the current state")
                    .doesNotContain("can be restored from backup");
        });
    }

    @Test
    void endOfTheOutageIsAnnouncedBeforeTheVerificationAndTheBackup() throws IOException {
        Story.play(story -> {
            String restore = story.backUp();
            story.deployment.restoreToolLosesKey = true;
            assertThat(story.run(restore).expect(13).err())
                    .containsSubsequence("is healthy", "serves clients again", "error: ");

            story.deployment.restoreToolLosesKey = false;
            assertThat(story.run("restore undo").expect(0).err())
                    .containsOnlyOnce("serves clients again");
        });
    }

    private static void backUpIdleCluster(Story story) throws IOException, InterruptedException {
        story.deployment.application.close();
        story.deployment.pass(3);
        story.backUp();
    }

    /// Returns the list of the hosts that send a snapshot from now on.
    private static List<Integer> countSnapshots(Story story) {
        var senders = new CopyOnWriteArrayList<Integer>();
        story.deployment.snapshots =
                (host, member) -> {
                    senders.add(host);
                    return member;
                };
        return senders;
    }

    /// Returns the data of a member that was rolled back, and has reached the same revision again.
    private static MemberImage withOtherLastWrite(MemberImage member) {
        Keyspace keys = member.keys();
        var writes = new TreeMap<>(keys.writes());
        writes.put(writes.lastKey(), Integer.MAX_VALUE);
        return new MemberImage(
                member.clusterId(),
                member.memberId(),
                member.term(),
                member.index(),
                member.members(),
                member.minorVersion(),
                new Keyspace(writes, keys.revision(), keys.compactRevision(), keys.bumpRevision()));
    }
}
