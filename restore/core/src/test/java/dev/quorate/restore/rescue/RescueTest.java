package dev.quorate.restore.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.snapshot.SnapshotBytes;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.rescue.RescueResult.Range;
import dev.quorate.restore.rescue.read.Damage;
import dev.quorate.restore.rescue.read.StoppedMember;
import dev.quorate.restore.rescue.read.TestMember;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/// Tests verdicts and the choice of a tree. Only etcd can replay requests, so a test either leaves
/// none to replay, or checks the database that etcd would start from.
class RescueTest {

    /// The offset of the number of elements in a page.
    private static final int COUNT = 10;

    @TempDir private Path directory;
    private TestMember member;
    private boolean includeDoubtful;

    /// Ends a rescue when it asks for etcd.
    private static final class ReplayNeeded extends IOException {
        private static final long serialVersionUID = 1;

        final long baseRevision;

        ReplayNeeded(long baseRevision) {
            super("etcd would replay the log on revision " + baseRevision);
            this.baseRevision = baseRevision;
        }
    }

    /// Fills three leaves with revisions 2 to 13.
    @BeforeEach
    void storeKeys() throws IOException {
        member = new TestMember(directory.resolve("data"));
        member.storeKeys(12);
    }

    @Test
    void callsIntactFilesExactAndStatesTheLimits() throws Exception {
        member.putKeys(2);
        member.write();

        var result = assertRescued(Verdict.EXACT, 14);
        assertThat(result.revision()).isEqualTo(15);
        assertThat(result.notes().toString()).contains("no checksum", "without a trace");
    }

    @Test
    void findsTheTreeWithoutMetaPages() throws Exception {
        member.putKeys(2);
        member.write(file -> Arrays.fill(file.array(), 0, 2 * 4096, (byte) 0));

        assertRescued(Verdict.EXACT, 14);
    }

    @Test
    void isExactOnlyToARevisionIfTheLogIsTornOrMissing() throws Exception {
        member.write();
        member.tearLog();
        assertRescued(Verdict.EXACT_TO_REVISION, 12);

        Files.delete(member.logFile());
        assertRescued(Verdict.EXACT_TO_REVISION, 12);
    }

    @Test
    void doesNotReplayRequestsAfterAGap() throws Exception {
        member.skipEntry();
        member.logPut("later");
        member.write();

        assertThat(assertRescued(Verdict.EXACT_TO_REVISION, 12).remarks())
                .containsExactly(
                        "1 readable request follows a gap in the log, and could not be replayed.");
    }

    @Test
    void callsAMemberWithACorruptAlarmUnproven() throws Exception {
        member.raiseCorruptAlarm(TestMember.ID);
        member.write();

        assertRescued(Verdict.UNPROVEN, 12);
    }

    @Test
    void dropsTheCorruptAlarmOfAnotherMember() throws Exception {
        member.raiseCorruptAlarm(7);
        member.write();

        assertRescued(Verdict.EXACT, 12);
        try (var rescued = SnapshotFile.open(rescuedFile())) {
            assertThat(rescued.state().alarms()).isEmpty();
        }
    }

    @Test
    void repairsAScheduledCompactionThatIsOlderThanTheFinishedOne() throws Exception {
        member.database().compacted(3, 9);
        member.write();

        assertRescued(Verdict.EXACT, 12);
    }

    @Test
    void callsALostLeafPartialIfItWasCompacted() throws Exception {
        member.database().compacted(12, 12);
        member.write(file -> destroyLeaf(file, 1));

        assertThat(assertRescued(Verdict.PARTIAL, 8).lost().revisions())
                .containsExactly(new Range(6, 9));
    }

    @Test
    void callsALostLeafUnprovenIfItMayHaveHeldDeletions() throws Exception {
        member.write(file -> destroyLeaf(file, 1));

        assertThat(assertRescued(Verdict.UNPROVEN, 8).remarks())
                .anyMatch(remark -> remark.startsWith("Neither the database nor the log"));
    }

    @Test
    void includesKeysOfUnreferencedPagesOnlyOnRequest() throws Exception {
        member.database().compacted(12, 12);
        member.write(file -> {
            int secondChild = file.treeOffset("key") + 16 + 16 + 8;
            file.setLong(secondChild, file.pages());
        });

        assertThat(assertRescued(Verdict.DOUBTFUL, 8).doubtful().names().keys())
                .extracting(RescueResult.Name::key)
                .containsExactly("old/5", "old/6", "old/7", "old/8");
        includeDoubtful = true;
        assertRescued(Verdict.DOUBTFUL, 12);
    }

    @Test
    void fillsAHoleFromAnotherMember() throws Exception {
        var other = new TestMember(directory.resolve("other"));
        other.storeKeys(12);
        other.write(file -> destroyLeaf(file, 0));
        member.write(file -> destroyLeaf(file, 1));

        try (var first = member.open();
                var second = other.open()) {
            var result = rescue(List.of(first, second));

            assertThat(result.keys()).isEqualTo(12);
            assertThat(result.lost().revisions()).isEmpty();
        }
    }

    @Test
    void saysThatUsersAreLostWithTheirBucket() throws Exception {
        member.database().without("authUsers");
        member.write();

        assertThat(assertRescued(Verdict.DOUBTFUL, 12).remarks())
                .anyMatch(remark -> remark.startsWith("The users and roles are lost"));
    }

    @Test
    void findsNothingWithoutADatabaseAndRequests() throws Exception {
        member.write(file -> file.resize(0));

        assertThat(rescue().empty()).isTrue();
    }

    @Test
    void usesThePreviousTreeIfABucketWasRenamed() throws Exception {
        member.database().commit();
        member.putKeys(1);
        member.write(file -> file.setByte(file.bucketOffset("lease") - 1, 'f'));

        assertReplaysOnRevision(13);
    }

    @Test
    void usesAnUnreferencedTreeIfBothOthersLackAPut() throws Exception {
        member.putKeys(1);
        member.database().commit();
        member.logPut("lost");
        member.markApplied();
        member.database().commit();
        member.write();

        assertReplaysOnRevision(14);
    }

    @Test
    void prefersPreviousTreeIfTheLastOneMayHaveAStaleLeaf() throws Exception {
        member.putKeys(1);
        member.database().commit();
        member.logCreate("new");
        member.store("new");
        member.write(file -> file.setShort(file.leafOffsets("key").getLast() + COUNT, 1));

        assertReplaysOnRevision(14);
    }

    @Test
    void prefersLastTreeIfItHasNewerRecords() throws Exception {
        member.putKeys(1);
        member.database().commit();
        member.putKeys(1);
        member.logCreate("old/1");
        member.markApplied();
        member.write();

        assertRescued(Verdict.EXACT, 14);
    }

    @Test
    void doesNotBuildOnATreeThatReusesRevisions() throws Exception {
        member.putKeys(8);
        member.database().commit();
        member.loseKeys();
        member.putKeys(1);
        member.write();

        assertReplaysOnRevision(21);
        try (var data = member.open()) {
            assertThat(Rescue.diagnose(data))
                    .extracting(Damage::description)
                    .containsExactly(
                            "The database has lost keys, and etcd has since reused their"
                                    + " revisions.");
        }
    }

    private static void destroyLeaf(SnapshotBytes file, int number) {
        int leaf = file.leafOffsets("key").get(number);
        Arrays.fill(file.array(), leaf, leaf + 4096, (byte) 0);
    }

    private RescueResult assertRescued(Verdict verdict, long keys) throws Exception {
        var result = rescue();
        assertThat(result)
                .as("%s", result)
                .returns(verdict, RescueResult::verdict)
                .returns(keys, RescueResult::keys);
        return result;
    }

    private void assertReplaysOnRevision(long revision) {
        assertThatExceptionOfType(ReplayNeeded.class)
                .isThrownBy(this::rescue)
                .satisfies(replay -> assertThat(replay.baseRevision).isEqualTo(revision));
    }

    private RescueResult rescue() throws Exception {
        try (var data = member.open()) {
            return rescue(List.of(data));
        }
    }

    private RescueResult rescue(List<StoppedMember> members) throws Exception {
        try (var work = new TemporaryDirectory(new ScratchDirectory(directory))) {
            Rescue.Binaries etcd =
                    () -> {
                        try (var base = SnapshotFile.open(work.resolve("replay/base.db", 0))) {
                            throw new ReplayNeeded(base.revision());
                        }
                    };
            var options = new Rescue.Options("3.6", etcd, includeDoubtful, Long.MAX_VALUE, work);
            return Rescue.run(members, options, rescuedFile());
        }
    }

    private Path rescuedFile() {
        return directory.resolve("rescued.db");
    }
}
