package dev.quorate.restore.simulation.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.Branch;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.log.segment.ActiveSegment;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.restore.plan.RestoreTarget;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Tests single forks, mismatches and minorities, with encrypted backups and daemons without an
/// identity.
@Tag("simulation")
class HistoryScenariosTest {
    private static final Endpoint FIRST = ModelCluster.MEMBERS.get(0);
    private static final Endpoint SECOND = ModelCluster.MEMBERS.get(1);

    @TempDir private Path directory;
    private HistoryWorld world;
    private Node production;
    private LineageId original;

    @BeforeEach
    void adopt() throws Exception {
        world = new HistoryWorld(directory, 1, true, store -> store);
        production = world.addProduction();
        original = production.lineage().orElseThrow();
    }

    @AfterEach
    void close() throws IOException {
        world.close();
    }

    private Restores restores() throws Exception {
        return Restores.on(production, world.primary);
    }

    private static void writeAndArchive(Node node, int revisions) throws Exception {
        node.write(revisions);
        node.archive();
    }

    private static void assertLatestIsDataOf(Node node, Restores restores) throws Exception {
        var latest = restores.latest();
        assertThat(latest.revision()).isEqualTo(node.revision());
        assertThat(latest.equalsStateOf(node.etcd.serving())).isTrue();
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable action) {
        assertThatThrownBy(action)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.code()).isEqualTo(code));
    }

    /// Returns a clone that has archived more revisions than production to the same lineage.
    private Node divergedClone() throws Exception {
        writeAndArchive(production, 4);
        var clone = production.copy(0);
        clone.archive();
        writeAndArchive(production, 5);
        writeAndArchive(clone, 9);
        return clone;
    }

    @Test
    void confirmsChangesOnlyOnceASnapshotMatchesThem() throws Exception {
        writeAndArchive(production, 4);
        long revision = production.revision();
        assertThat(restores().latest().unconfirmed()).isTrue();

        production.write(1);
        production.backUp();
        production.write(1);
        production.audit();

        assertThat(restores().revision(revision).unconfirmed()).isFalse();
        assertThat(restores().latest().unconfirmed()).isTrue();
        assertThat(production.etcd.watched).contains(FIRST);
        assertThat(production.etcd.snapshotSources).endsWith(SECOND);
    }

    @Test
    void archivesWithoutDigestsIfTheDiskHasNoRoomForAComparison() throws Exception {
        production.etcd.failingSnapshots = 1;
        writeAndArchive(production, 4);
        long revision = production.revision();
        production.stopDaemon();
        writeAndArchive(production, 4);
        production.backUp();
        production.audit();

        var restored = restores().revision(revision);

        assertThat(restored.equalsStateOf(production.etcd.data)).isTrue();
        assertThat(restored.unconfirmed()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void refusesChangesThatASnapshotContradictsEvenAfterLaterMatches(boolean daemonRunning)
            throws Exception {
        writeAndArchive(production, 3);
        long matched = production.backUp().revision();
        var value = production.writeWithLie();
        long wrong = production.revision();
        writeAndArchive(production, 1);
        production.compact();
        if (!daemonRunning) {
            production.loseState();
        }

        assertThat(production.backUp().suspicions()).isEmpty();
        production.audit();
        writeAndArchive(production, 3);
        production.backUp();
        production.audit();

        assertThat(production.findings().mismatches())
                .singleElement()
                .returns(matched + 1, HistoryFindings.Mismatch::first);
        assertRefused(ErrorCode.ARCHIVE_MISMATCH, () -> restores().revision(wrong));
        assertThat(restores().allowingMismatch().revision(wrong).hasLieAbout(value)).isTrue();
        assertThat(restores().revision(matched - 1).unconfirmed()).isFalse();
        assertThat(
                        restores()
                                .revision(production.revision() - 1)
                                .equalsStateOf(production.etcd.data))
                .isTrue();
        assertThat(production.lineage()).contains(original);
    }

    @Test
    void takesContradictedRevisionsFromTheHistoryInTheSnapshot() throws Exception {
        production.writeWithLie();
        long wrong = production.revision();
        writeAndArchive(production, 1);
        production.backUp();
        production.audit();

        assertThat(restores().revision(wrong).equalsStateOf(production.etcd.data)).isTrue();
        assertThat(production.etcd.watched).contains(SECOND);
    }

    @Test
    void neverAppliesChangesToASnapshotWithOtherData() throws Exception {
        var value = production.writeWithLie();
        production.archive();
        production.backUp();
        writeAndArchive(production, 1);

        assertRefused(ErrorCode.ARCHIVE_MISMATCH, () -> restores().latest());
        assertThat(restores().allowingMismatch().latest().hasLieAbout(value)).isTrue();
    }

    @Test
    void refusesABuiltFileThatLacksTheRecordedDigest() throws Exception {
        var base = world.repository().catalog().backups().getFirst().manifest();
        long digest =
                world.repository()
                        .withIdentities(world.identities)
                        .reader()
                        .keyspaceDigest(base)
                        .orElseThrow();
        long next = base.revision() + 1;
        try (var segment =
                ActiveSegment.open(
                        directory.resolve("tail"), LogPosition.start(original, base.revision()))) {
            segment.startDigests(digest);
            segment.begin(next);
            segment.event(
                    false,
                    SnapshotBuilder.keyValue("not in the digest", next, next, 1, "value", 0));
            segment.end(world.instant(), world.instant(), digest);
            var footer =
                    new ActiveSegment.FooterData(
                            WatchClient.AuthState.UNKNOWN,
                            List.of(),
                            new WriterId("0a0b0c0d", "ops1"));
            world.repository()
                    .log(world.key.verifyingKey())
                    .publish(segment.finish(directory, footer, world.key));
        }

        assertRefused(ErrorCode.ARCHIVE_MISMATCH, () -> restores().allowingMismatch().latest());
    }

    @Test
    void condemnsNothingWithASnapshotThatAnotherMemberContradicts() throws Exception {
        writeAndArchive(production, 4);
        corrupt(SECOND);

        assertThat(production.backUp().suspect()).isTrue();
        production.audit();

        assertThat(production.findings().mismatches()).isEmpty();
        assertLatestIsDataOf(production, restores());
    }

    private void corrupt(Endpoint member) {
        var other = world.fork(production.etcd.data, 1);
        other.write(world.instant(), "corrupt");
        production.etcd.corrupt.put(member, other);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void skipsOneMemberThatDoesNotContinueTheBaseSnapshot(boolean behind) throws Exception {
        if (behind) {
            production.etcd.corrupt.put(FIRST, world.fork(production.etcd.data, 1));
        } else {
            corrupt(FIRST);
        }

        production.archive();

        assertThat(production.etcd.watched).contains(SECOND);
        assertThat(world.repository().catalog().backups()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5, 9})
    void startsALineageWithoutAForkAfterARollback(int laterWrites) throws Exception {
        writeAndArchive(production, 3);
        production.stopDaemon();
        production.rollBack(5);

        writeAndArchive(production, laterWrites);

        assertThat(production.lineage().orElseThrow()).isNotEqualTo(original);
        assertThat(world.branches().all()).isEmpty();
        assertLatestIsDataOf(production, restores());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void refusesExactlyTheRevisionsThatARollbackHasRewritten(boolean archived) throws Exception {
        writeAndArchive(production, 8);
        var before = production.etcd.data;
        long end = production.revision();
        production.stopDaemon();
        production.rollBack(5);
        long shared = production.revision();
        writeAndArchive(production, archived ? 0 : 7);
        writeAndArchive(production, archived ? 7 : 0);
        LineageId present = production.lineage().orElseThrow();

        assertThat(restores().revision(shared).equalsStateOf(before)).isTrue();
        assertThat(restores().revision(end + 1).equalsStateOf(production.etcd.data)).isTrue();
        for (long revision : List.of(shared + 1, end)) {
            assertThatThrownBy(() -> restores().revision(revision))
                    .hasMessageContainingAll(
                            "different data", original + "@" + revision, present + "@" + revision);
            var earlier = new RestoreTarget.Revision(revision, Optional.of(original));
            assertThat(restores().restore(earlier).equalsStateOf(before)).isTrue();
        }
    }

    @Test
    void restartOfTheDaemonLeavesTheQuietTimeBeforeItExact() throws Exception {
        writeAndArchive(production, 2);
        long quiet = production.revision();
        RestoreTarget whileQuiet = passAnHour();
        production.archive().pollRevision();
        production.stopDaemon();
        production.write(1);
        RestoreTarget whileDown = passAnHour();
        production.archive();

        assertThat(restores().restore(whileQuiet).revision()).isEqualTo(quiet);
        assertRefused(ErrorCode.TIME_AMBIGUOUS, () -> restores().restore(whileDown));
    }

    @Test
    void changeBeforeTheFirstPollOfAWatchHasAnExactTime() throws Exception {
        writeAndArchive(production, 2);
        long quiet = production.revision();
        production.stopDaemon();
        RestoreTarget whileDown = passAnHour();
        production.archive();

        writeAndArchive(production, 1);

        assertThat(restores().restore(whileDown).revision()).isEqualTo(quiet);
    }

    @Test
    void pollsGiveTheTimesOfChangesThatTheWatchDeliversLate() throws Exception {
        ModelDaemon daemon = production.archive();
        daemon.pollRevision();
        production.write(3);
        long written = production.revision();
        world.pass(Duration.ofSeconds(1));
        daemon.pollRevision();
        RestoreTarget whileLagging = passAnHour();
        daemon.pollRevision();

        writeAndArchive(production, 1);

        assertThat(restores().restore(whileLagging).revision()).isEqualTo(written);
    }

    /// Returns the middle of that hour.
    private RestoreTarget passAnHour() {
        world.pass(Duration.ofMinutes(30));
        var middle = new RestoreTarget.Time(world.instant(), "");
        world.pass(Duration.ofMinutes(30));
        return middle;
    }

    @Test
    void separatesAForkBeforeAnyDaemonHasNoticedIt() throws Exception {
        var clone = divergedClone();

        assertLatestIsDataOf(production, restores());
        assertLatestIsDataOf(clone, Restores.on(clone, world.primary));
        assertRefused(
                ErrorCode.HISTORY_FORKED,
                () -> Restores.elsewhere(world, world.primary, Optional.empty()));
    }

    @Test
    void keepsEveryRevisionOfBothSidesInBothStores() throws Exception {
        var clone = divergedClone();
        world.copyToSecondary();
        for (var node : List.of(production, clone, production, clone)) {
            node.compact();
            node.audit();
            writeAndArchive(node, 2);
        }
        world.copyToSecondary();

        for (var node : world.nodes) {
            assertThat(node.findings().branches())
                    .extracting(HistoryFindings.BranchSummary::own)
                    .containsExactlyInAnyOrder(true, false);
            assertRefused(ErrorCode.HISTORY_FORKED, () -> world.prune(node, world.primary));
            var restores =
                    Restores.elsewhere(world, world.secondary, node.lineage().map(LineageId::text));
            for (long revision = 12; revision <= node.revision(); revision++) {
                assertThat(restores.revision(revision).equalsStateOf(node.etcd.data))
                        .as("%s at %d", node.name, revision)
                        .isTrue();
            }
        }
    }

    @Test
    void followsTheOperatorsChoiceOnEveryMachine() throws Exception {
        var clone = divergedClone();
        production.audit();
        clone.audit();

        world.choose(production.lineage().orElseThrow());
        production.loseState();
        production.write(2);
        production.audit();
        clone.write(2);
        clone.audit();
        world.pass(Duration.ofDays(3));
        world.prune(production, world.primary);
        world.copyToSecondary();

        assertThat(production.findings().branches()).isEmpty();
        assertThat(clone.findings().branches())
                .anyMatch(branch -> branch.own() && branch.standing() == Branch.Standing.ABANDONED);
        assertRefused(ErrorCode.HISTORY_FORKED, () -> world.prune(clone, world.primary));
        assertLatestIsDataOf(
                production, Restores.elsewhere(world, world.secondary, Optional.empty()));
        assertLatestIsDataOf(
                clone,
                Restores.elsewhere(world, world.primary, clone.lineage().map(LineageId::text)));
    }

    /// Lets the daemon audit at its own intervals.
    private void runDaemon(Node node, Duration time) throws Exception {
        for (long second = 0; second < time.toSeconds(); second += 5) {
            world.pass(Duration.ofSeconds(5));
            node.daemon().orElseThrow().pollRevision();
        }
        node.archive();
    }

    private static void archiveOneByOne(Node node, int segments) throws Exception {
        for (int i = 0; i < segments; i++) {
            writeAndArchive(node, 1);
        }
    }

    /// The clone only uploads, and never audits.
    @Tag("slow")
    @ParameterizedTest
    @CsvSource({"100, PT5M", "420, PT65M"})
    void findsAWriterThatIsBehindInALongArchive(int revisionsBehind, Duration within)
            throws Exception {
        archiveOneByOne(production, 430 - revisionsBehind);
        var clone = production.copy(0);
        clone.archive();
        archiveOneByOne(production, revisionsBehind);
        runDaemon(production, Duration.ofMinutes(10));
        assertThat(production.lineage()).contains(original);

        writeAndArchive(clone, 1);
        runDaemon(production, within);

        assertThat(production.lineage().orElseThrow()).isNotEqualTo(original);
        assertThat(production.findings().branches()).hasSize(2);
    }

    @Tag("slow")
    @Test
    void findsADaemonThatIsFarBehindWithinFiveMinutes() throws Exception {
        archiveOneByOne(production, 10);
        var clone = production.copy(0);
        clone.archive();
        archiveOneByOne(production, 520);
        runDaemon(production, Duration.ofMinutes(10));

        writeAndArchive(clone, 1);
        runDaemon(clone, Duration.ofSeconds(5));
        runDaemon(production, Duration.ofSeconds(295));

        assertThat(production.findings().branches()).hasSize(2);
    }

    @Test
    void recognizesACloneThatTakesItselfForARollback() throws Exception {
        writeAndArchive(production, 6);
        var clone = production.copy(3);
        clone.archive();

        assertLatestIsDataOf(production, restores());
        production.audit();
        clone.audit();

        assertThat(production.findings().branches()).hasSize(2);
        assertThat(clone.findings().branches()).hasSize(2);
        assertLatestIsDataOf(production, restores());
        assertLatestIsDataOf(clone, Restores.on(clone, world.primary));
    }

    @Test
    void backsUpBeforeTheDaemonHasNoticedThatACloneClosedItsLineage() throws Exception {
        writeAndArchive(production, 6);
        production.copy(3).archive();

        production.backUp();

        assertThat(production.findings().branches()).hasSize(2);
        assertLatestIsDataOf(production, restores());
    }

    @Test
    void takesTwoManagersOfOneClusterForNoFork() throws Exception {
        production.archive();
        var second = production.secondManager();
        for (var node : List.of(second, production, second, production, second)) {
            node.write(2);
            node.backUp();
            node.audit();
        }

        assertThat(world.stored(world.primary).lineages().manifests()).hasSize(1);
        assertLatestIsDataOf(
                production, Restores.elsewhere(world, world.primary, Optional.empty()));
    }

    @Test
    void keepsAnEmptiedMemberOutOfTheLatestPointAndReturnsToTheChain() throws Exception {
        writeAndArchive(production, 4);
        production.etcd.alone = Optional.of(world.emptyHistory());
        production.write(2);
        production.audit();
        var minority = production.lineage().map(LineageId::text);

        assertThat(production.findings().branches())
                .anyMatch(branch -> branch.own() && branch.standing() == Branch.Standing.MINORITY);
        assertThat(restores().latest().equalsStateOf(production.etcd.data)).isTrue();
        assertLatestIsDataOf(production, Restores.elsewhere(world, world.primary, minority));

        production.etcd.alone = Optional.empty();
        production.write(3);
        production.audit();

        assertThat(production.lineage()).contains(original);
        assertThat(production.findings().branches()).isEmpty();
        assertThat(restores().history().log().runs()).hasSize(1);
        assertLatestIsDataOf(production, restores());
    }

    @Test
    void usesAMinorityOnceTheOperatorHasChosenIt() throws Exception {
        production.etcd.alone = Optional.of(world.fork(production.etcd.data, 3));
        production.archive();

        world.choose(production.lineage().orElseThrow());
        production.write(2);
        production.backUp();
        production.audit();

        assertThat(production.findings().branches()).isEmpty();
        assertLatestIsDataOf(production, restores());
    }

    @Test
    void continuesTheChainAfterForceNewCluster() throws Exception {
        writeAndArchive(production, 4);
        production.etcd.alone = Optional.of(world.fork(production.etcd.data, 0));

        writeAndArchive(production, 3);
        production.backUp();

        assertThat(production.lineage()).contains(original);
        assertThat(restores().history().log().runs()).hasSize(1);
        assertLatestIsDataOf(production, restores());
    }

    @Test
    void thinsEncryptedSnapshotsThatMatchedInBothStores() throws Exception {
        production.archive();
        for (int hour = 0; hour < 4; hour++) {
            world.pass(Duration.ofHours(1));
            production.write(1);
            production.backUp();
            production.write(1);
            production.audit();
        }
        world.copyToSecondary();

        assertThat(world.prune(production, world.primary).backups()).hasSize(3);
        assertThat(world.prune(production, world.secondary).backups()).hasSize(3);
    }

    /// Gives a node a new cluster ID, as a restore does. The model has no revision bump, so the
    /// operator accepts the new data instead.
    private void restoreInPlace(Node node) throws Exception {
        node.stopDaemon();
        world.pass(Duration.ofMinutes(1));
        node.etcd.clusterId++;
        node.rollBack(0);
        writeAndArchive(node, 3);
        writeAndArchive(node, 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restoresTheNewLineageAfterARestoreDuringAnUndecidedFork(boolean cloneContinues)
            throws Exception {
        var clone = divergedClone();
        production.audit();
        clone.audit();

        restoreInPlace(production);
        world.pass(Duration.ofHours(1));
        if (cloneContinues) {
            writeAndArchive(clone, 2);
        }

        assertLatestIsDataOf(production, restores());
    }

    @Test
    void noticesACloneWithAnotherClusterId() throws Exception {
        var clone = production.copy(0);
        restoreInPlace(clone);
        world.pass(Duration.ofMinutes(10));
        production.write(2);
        production.backUp();
        production.audit();
        writeAndArchive(clone, 2);

        assertThat(production.findings().branches()).hasSize(2);
        assertLatestIsDataOf(production, restores());
        world.choose(original);
        assertLatestIsDataOf(
                production, Restores.elsewhere(world, world.primary, Optional.empty()));
    }

    @Test
    void takesReplacedMembersForNoMinorityAlthoughTheLastBackupIsCompacted() throws Exception {
        production.etcd.generation++;
        production.write(300);
        production.compact();

        assertThat(production.backUp().lineage()).isEqualTo(original);
    }

    @Test
    void keepsAnEmptiedMemberApartAfterOthersHaveJoinedIt() throws Exception {
        production.etcd.alone = Optional.of(world.emptyHistory());
        production.write(2);
        var minority = production.backUp().lineage();
        production.write(300);
        production.compact();
        production.backUp();

        production.etcd.data = production.etcd.serving();
        production.etcd.alone = Optional.empty();

        assertThat(production.backUp().lineage()).isEqualTo(minority).isNotEqualTo(original);
    }

    @Test
    void keepsCompactedSnapshotsOfACloneOutOfTheOwnBranch() throws Exception {
        var clone = production.copy(0);
        clone.write(5);
        var foreign = clone.backUp();
        production.write(20);
        production.compact();
        var first = production.backUp();
        clone.write(60);
        clone.compact();
        clone.backUp();

        var second = production.backUp();

        assertThat(restores().history().backups().backups())
                .extracting(Backup::manifest)
                .hasSize(3)
                .endsWith(first, second)
                .doesNotContain(foreign);
        assertThat(first.lineage()).isNotEqualTo(foreign.lineage());
        assertRefused(
                ErrorCode.HISTORY_FORKED,
                () -> Restores.elsewhere(world, world.primary, Optional.empty()));
    }
}
