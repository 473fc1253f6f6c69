package dev.quorate.restore.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.repository.FaultyObjectStore;
import dev.quorate.backup.repository.Stores;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.restore.plan.Resolution.Unreachable;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Tests resolving targets to revisions and restore chains.
class TargetResolutionTest {
    private static final LineageId OTHER = new LineageId("00000000000000c1-bb");

    @TempDir private Path root;
    private TestRepository shelf;

    @BeforeEach
    void open() throws Exception {
        shelf = new TestRepository(root);
    }

    @AfterEach
    void close() {
        shelf.close();
    }

    private RestorePoint chosen(RestoreTarget target) throws Exception {
        return shelf.resolver(Optional.empty()).resolve(target).orThrow();
    }

    private Unreachable unreachable(RestoreTarget target) throws Exception {
        return (Unreachable) shelf.resolver(Optional.empty()).resolve(target);
    }

    private static RestoreTarget.Time at(Instant time) {
        return new RestoreTarget.Time(time, time.toString());
    }

    @ParameterizedTest
    @CsvSource({
        "10, 10, 0",
        "11, 10, 1",
        "30, 10, 1",
        "31, 10, 2",
        "49, 10, 3",
        "50, 50, 0",
        "51, 50, 1",
        "60, 50, 1"
    })
    void startsFromNearestEarlierSnapshot(long revision, long base, int segments) throws Exception {
        shelf.archived();

        var route = chosen(new RestoreTarget.Revision(revision)).chain();

        assertThat(route.base().manifest().revision()).isEqualTo(base);
        assertThat(route.segments()).hasSize(segments);
        assertThat(route.truncates()).isFalse();
    }

    @Test
    void truncatesLaterSnapshotWhenNoEarlierOneReachesRevision() throws Exception {
        shelf.withAGap();

        var choice = chosen(new RestoreTarget.Revision(37));

        assertThat(choice.chain().base().manifest().revision()).isEqualTo(40);
        assertThat(choice.chain().truncates()).isTrue();
        assertThat(choice.warnings()).anySatisfy(text -> assertThat(text).contains("is truncated"));
    }

    /// This works without any local records.
    @Test
    void refusesLatestAndSuggestsRevisionBeforeMissingSegment() throws Exception {
        shelf.base(10);
        shelf.segment(11, 20);
        shelf.segment(31, 40);

        var refusal = unreachable(new RestoreTarget.Latest()).exception();

        assertThat(refusal.failure().exitCode()).isEqualTo(13);
        assertThat(refusal.problem())
                .contains("archived up to revision 40", "only up to revision 20");
        assertThat(refusal.remedy().text()).contains("--to-revision 20");
    }

    @Test
    void latestDoesNotSkipAnUnreadableSegment() throws Exception {
        shelf.archived();
        var newest = shelf.log().catalog().newest().orElseThrow().key();
        var shown =
                FaultyObjectStore.unreadable(
                        Stores.open(new StoreAddress.Directory(shelf.directory())),
                        newest.text(),
                        0);
        var log = ChangeLog.open(shown, "dev", shelf.key.verifyingKey()).catalog();
        var resolver =
                new RestorePointResolver(
                        shelf.restorableCatalog().withLog(log),
                        shelf.search(log),
                        (_, _) -> List.of(),
                        _ -> OptionalLong.empty(),
                        Optional.empty(),
                        InstantSource.system());

        var refusal = ((Unreachable) resolver.resolve(new RestoreTarget.Latest())).exception();

        assertThat(refusal.code()).isEqualTo(ErrorCode.OBJECT_UNREADABLE);
        assertThat(refusal.remedy().text()).contains("--to-revision 50");
    }

    /// The fetch may find another chain.
    @Test
    void corruptSegmentDoesNotPreventResolution() throws Exception {
        shelf.archived();
        shelf.corruptSegment(31);

        var choice = chosen(new RestoreTarget.Revision(35));

        assertThat(choice.lost().last()).isEqualTo(60);
        assertThat(choice.lost().events()).as("events cannot be counted").isEmpty();
    }

    @Test
    void countsRevisionsAfterAGapAsLost() throws Exception {
        shelf.base(10);
        shelf.segment(11, 20);
        shelf.base(30);
        shelf.segment(31, 40);

        assertThat(chosen(new RestoreTarget.Revision(15)).lost().last()).isEqualTo(40);
    }

    @ParameterizedTest
    @CsvSource({"20, true", "21, false", "34, false", "35, true", "50, true", "51, false"})
    void resolvesExactlyTheRecoveryWindow(long revision, boolean reachable) throws Exception {
        shelf.withAGap();

        var outcome =
                shelf.resolver(Optional.empty()).resolve(new RestoreTarget.Revision(revision));

        assertThat(outcome instanceof Resolution.Chosen).isEqualTo(reachable);
    }

    @Test
    void suggestsNearestPointsAroundGap() throws Exception {
        shelf.withAGap();

        var refused = unreachable(new RestoreTarget.Revision(25));

        assertThat(refused.code()).isEqualTo(ErrorCode.TARGET_IN_GAP);
        assertThat(refused.before().orElseThrow().revision()).isEqualTo(20);
        assertThat(refused.after().orElseThrow().revision()).isEqualTo(35);
        assertThat(refused.exception().failure()).isEqualTo(Failure.TARGET_UNREACHABLE);
        assertThat(refused.exception().remedy().text())
                .contains(
                        "--to-revision 20 (2026-01-01T12:03:20Z)",
                        "--to-revision 35 (before 2026-01-01T12:06:40Z)");
    }

    @Test
    void timeInTheFutureGetsTheLastPoint() throws Exception {
        shelf.withAGap();
        Instant future = Instant.parse("2999-01-01T00:00:00Z");

        var refused = unreachable(new RestoreTarget.Time(future, future.toString()));

        assertThat(refused.problem()).contains("which is in the future");
        assertThat(refused.before().orElseThrow().revision())
                .isEqualTo(shelf.restorableCatalog().newestRange().orElseThrow().last());
        assertThat(refused.before().orElseThrow().at()).isPresent();
    }

    /// Retention removed the revisions before 29. The following ones were deleted outside Quorate.
    @Test
    void doesNotApplyGapReasonToAdjacentMissingRevisions() throws Exception {
        shelf.withAGap();
        shelf.log()
                .record(
                        Gap.ofRetention(TestRepository.LINEAGE, 28, TestRepository.NOON),
                        shelf.key);

        assertThat(shelf.restorableCatalog().window().missing())
                .containsExactly(
                        new MissingRange(
                                new RevisionRange(TestRepository.LINEAGE, 21, 28),
                                List.of("removed by the retention policy"),
                                true),
                        new MissingRange(TestRepository.LINEAGE, 29, 34, List.of()));
    }

    @Test
    void suggestsEndOfWindowForLaterRevision() throws Exception {
        shelf.archived();

        var refused = unreachable(new RestoreTarget.Revision(61));

        assertThat(refused.code()).isEqualTo(ErrorCode.TARGET_OUTSIDE_WINDOW);
        assertThat(refused.before().orElseThrow().revision()).isEqualTo(60);
        assertThat(refused.after()).isEmpty();
    }

    @Test
    void latestIsEndOfArchive() throws Exception {
        shelf.archived();

        var choice = chosen(new RestoreTarget.Latest());

        assertThat(choice.revision()).isEqualTo(60);
        assertThat(choice.time().orElseThrow().notAfter()).isEqualTo(TestRepository.received(60));
        assertThat(choice.lost().last()).isEqualTo(60);
    }

    @Test
    void latestIsNewestSnapshotWithoutArchive() throws Exception {
        shelf.base(10);
        shelf.base(50);

        var choice = chosen(new RestoreTarget.Latest());

        assertThat(choice.revision()).isEqualTo(50);
        assertThat(choice.chain().segments()).isEmpty();
    }

    @Test
    void latestIgnoresTimestampFromClockThatRanAhead() throws Exception {
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 10, -1, TestRepository.received(9999)));
        shelf.base(TestRepository.LINEAGE, 40, 35);

        assertThat(chosen(new RestoreTarget.Latest()).revision()).isEqualTo(40);
    }

    @Test
    void timeResolvesToLastRevisionReceivedByThen() throws Exception {
        shelf.archived();

        var choice = chosen(at(TestRepository.received(33).plusSeconds(5)));

        assertThat(choice.revision()).isEqualTo(33);
        assertThat(choice.explanation().getFirst())
                .contains("revision 33", "between 2026-01-01T12:05:29Z and 2026-01-01T12:05:30Z");
        assertThat(choice.explanation().get(1)).contains("revision 34");
    }

    @ParameterizedTest
    @CsvSource({"30, 30", "45, 45", "46, 46", "60, 60"})
    void timeIsInclusiveAtSegmentBoundaries(long received, long revision) throws Exception {
        shelf.archived();
        var later =
                shelf.resolver(
                        Optional.of(new LiveRevision(60, true, TestRepository.received(1000))));

        var choice = later.resolve(at(TestRepository.received(received))).orThrow();

        assertThat(choice.revision()).isEqualTo(revision);
    }

    @ParameterizedTest
    @CsvSource({"1000, true", "3000, true", "3001, false", "5000, false"})
    void placesAChangeWhoseBoundsAreWithinThreeSeconds(long millis, boolean placed)
            throws Exception {
        Instant stop = TestRepository.received(11);
        shelf.base(10);
        shelf.recorded(11, 11, stop, stop.plusMillis(millis));
        shelf.segment(11, 15);

        var outcome = shelf.resolver(Optional.empty()).resolve(at(stop.plusMillis(500)));

        assertThat(outcome instanceof Resolution.Chosen).isEqualTo(placed);
        assertThat(chosen(at(stop)).revision()).isEqualTo(10);
        assertThat(chosen(at(stop.plusMillis(millis))).revision()).isEqualTo(11);
    }

    /// The archiver stopped after it had received revision 12, and before its next poll.
    @Test
    void refusesATimeIfAChangeAfterTheNextIsInDoubt() throws Exception {
        Instant polled = TestRepository.received(12);
        shelf.base(10);
        shelf.recorded(12, 12, polled, polled.plusMillis(900));
        shelf.recorded(13, 14, polled, polled.plusSeconds(6));
        shelf.segment(11, 20);

        var refused = unreachable(at(polled.plusMillis(500)));

        assertThat(refused.code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
        assertThat(refused.exception().remedy().text())
                .contains("--revisions 12-14", "--to-revision 11  #", "--to-revision 14  #");
    }

    @Test
    void closeSnapshotsPlaceChangesThatWereArchivedLate() throws Exception {
        Instant time = TestRepository.received(20);
        shelf.base(10);
        shelf.recorded(11, 15, TestRepository.received(10), TestRepository.received(30));
        shelf.segment(11, 15);
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 12, -1, time.minusSeconds(1)));
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 13, -1, time.plusSeconds(1)));

        assertThat(chosen(at(time)).revision()).isEqualTo(12);
        assertThat(unreachable(at(time.plusSeconds(2))).code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
    }

    @Test
    void timeBetweenSnapshotsHasTheSameLimit() throws Exception {
        Instant first = TestRepository.received(10);
        shelf.base(10);
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 12, -1, first.plusSeconds(3)));
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 14, -1, first.plusSeconds(7)));

        var refused = unreachable(at(first.plusSeconds(4)));

        assertThat(refused.code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
        assertThat(refused.exception().remedy().text())
                .contains("--to-revision 12  #", "--to-revision 14  #");
        assertThat(chosen(at(first.plusSeconds(1))).revision()).isEqualTo(10);
        assertThat(chosen(at(first.plusSeconds(3))).revision()).isEqualTo(12);
    }

    @ParameterizedTest
    @CsvSource({"EARLIEST, 10", "LATEST, 15"})
    void endOfAListingIncludesTheChangesInDoubt(RestoreTarget.Reading reading, long revision)
            throws Exception {
        shelf.base(10);
        shelf.recorded(11, 15, TestRepository.received(10), TestRepository.received(30));
        shelf.segment(11, 15);

        var choice = chosen(new RestoreTarget.Time(TestRepository.received(20), "", reading));

        assertThat(choice.revision()).isEqualTo(revision);
        assertThat(choice.explanation()).singleElement().asString().contains("revisions 11 to 15");
    }

    /// The cluster took another write while the command waited for the archive.
    @Test
    void revisionAtTheStartOfTheCommandConfirmsARecentTime() throws Exception {
        shelf.archived();
        Instant time = TestRepository.received(60).plusSeconds(2);
        var live = new LiveRevision(61, true, time.plusSeconds(4)).startingAt(60);

        assertThat(shelf.resolver(Optional.of(live)).resolve(at(time)).orThrow().revision())
                .isEqualTo(60);
    }

    /// After an outage, the archiver received changes that the snapshot already contained.
    @Test
    void usesSnapshotToDateChangesThatWereArchivedLate() throws Exception {
        shelf.archiverDownSince(TestRepository.received(10));
        shelf.archived();
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 40, -1, TestRepository.received(33)));

        var choice = chosen(at(TestRepository.received(33)));
        var later = unreachable(at(TestRepository.received(34)));

        assertThat(choice.revision()).isEqualTo(40);
        assertThat(choice.explanation().get(1)).contains("revision 41");
        assertThat(later.before().orElseThrow().revision()).isEqualTo(40);
    }

    @Test
    void refusesATimeAtWhichTheArchiverWasDown() throws Exception {
        shelf.base(10);
        shelf.recorded(11, 15, TestRepository.received(10), TestRepository.received(30));
        shelf.segment(11, 15);

        var refusal = unreachable(at(TestRepository.received(20))).exception();

        assertThat(refusal.code()).isEqualTo(ErrorCode.TIME_AMBIGUOUS);
        assertThat(refusal.remedy().text())
                .contains("with --to-revision 10  #", "with --to-revision 15  #");
    }

    @Test
    void laterSnapshotShowsThatTheClusterWasQuietWhileTheArchiverWasDown() throws Exception {
        shelf.base(10);
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 10, -1, TestRepository.received(25)));
        shelf.recorded(11, 15, TestRepository.received(10), TestRepository.received(30));
        shelf.segment(11, 15);

        assertThat(chosen(at(TestRepository.received(20))).revision()).isEqualTo(10);
    }

    /// A later change may be the one that the user wants to undo.
    @ParameterizedTest
    @ValueSource(longs = {40, 45, 55})
    void snapshotFromSlowClockDoesNotIncludeLaterChanges(long revision) throws Exception {
        shelf.archived();
        shelf.base(
                shelf.manifest(TestRepository.LINEAGE, revision, -1, TestRepository.received(33)));

        assertThat(chosen(at(TestRepository.received(34))).revision()).isEqualTo(34);
    }

    @Test
    void refusesTimeInGapAndSuggestsBothNeighbors() throws Exception {
        shelf.withAGap();

        var refused = unreachable(at(TestRepository.received(30)));

        assertThat(refused.code()).isEqualTo(ErrorCode.TARGET_IN_GAP);
        assertThat(refused.before().orElseThrow().revision()).isEqualTo(20);
        assertThat(refused.after().orElseThrow().revision()).isEqualTo(40);
    }

    @Test
    void resolvesQuietTimeBeforeGapThatASnapshotConfirms() throws Exception {
        shelf.withAGap();
        Instant snapshot = TestRepository.received(20).plusSeconds(60);
        shelf.base(shelf.manifest(TestRepository.LINEAGE, 20, -1, snapshot));

        assertThat(chosen(at(snapshot.minusSeconds(30))).revision()).isEqualTo(20);
        assertThat(unreachable(at(snapshot.plusSeconds(1))).code())
                .isEqualTo(ErrorCode.TARGET_IN_GAP);
    }

    @Test
    void timeAfterLastChangeRequiresConfirmationFromCluster() throws Exception {
        shelf.archived();
        var time = TestRepository.received(60).plusSeconds(100);
        var asked = time.plusSeconds(10);

        assertThat(unreachable(at(time)).before().orElseThrow().revision()).isEqualTo(60);
        var idle = shelf.resolver(Optional.of(new LiveRevision(60, true, asked)));
        assertThat(idle.resolve(at(time)).orThrow().revision()).isEqualTo(60);
        for (var other :
                new LiveRevision[] {
                    new LiveRevision(61, true, asked),
                    new LiveRevision(60, false, asked),
                    new LiveRevision(60, true, time.minusSeconds(1))
                }) {
            assertThat(shelf.resolver(Optional.of(other)).resolve(at(time)))
                    .isInstanceOf(Unreachable.class);
        }
    }

    @Test
    void timeBetweenSnapshotsOfSameRevisionResolvesToThatRevision() throws Exception {
        shelf.base(10);
        var later =
                shelf.manifest(
                        TestRepository.LINEAGE,
                        10,
                        -1,
                        TestRepository.received(10).plusSeconds(3600));
        var first = shelf.restorableCatalog().usable().getFirst();
        shelf.add(new Backup(later, first.signatureStatus(), true, List.of(), false, true, false));

        assertThat(chosen(at(TestRepository.received(10).plusSeconds(60))).revision())
                .isEqualTo(10);
    }

    @Test
    void timeBeforeFirstSnapshotIsOutsideWindow() throws Exception {
        shelf.archived();

        var refused = unreachable(at(TestRepository.received(9)));

        assertThat(refused.code()).isEqualTo(ErrorCode.TARGET_OUTSIDE_WINDOW);
        assertThat(refused.after().orElseThrow().revision()).isEqualTo(10);
    }

    @Test
    void refusesARevisionOfTwoLineagesThatCannotBeCompared() throws Exception {
        shelf.archived();
        shelf.base(OTHER, 55, 50);
        shelf.segment(OTHER, 56, 80);

        var both = unreachable(new RestoreTarget.Revision(58)).exception();
        assertThat(both.code()).isEqualTo(ErrorCode.REVISION_AMBIGUOUS);
        assertThat(both.remedy().text())
                .contains(
                        "--to-revision " + OTHER + "@58",
                        "--to-revision " + TestRepository.LINEAGE + "@58");
        var older = chosen(new RestoreTarget.Revision(45));
        assertThat(older.lineage()).isEqualTo(TestRepository.LINEAGE);
        assertThat(older.explanation().getFirst()).contains("not the most recent");
    }

    @Test
    void refusesARevisionThatTheClusterHasPassedAgainSinceItsLastBackup() throws Exception {
        shelf.archived();
        shelf.base(shelf.manifest(OTHER, 20, -1, TestRepository.received(70)));
        var target = new RestoreTarget.Revision(45);
        Instant now = TestRepository.received(80);

        var passed = shelf.resolver(Optional.of(new LiveRevision(45, true, now))).resolve(target);
        var behind = shelf.resolver(Optional.of(new LiveRevision(44, true, now))).resolve(target);

        var refusal = ((Resolution.Unreachable) passed).exception();
        assertThat(refusal.code()).isEqualTo(ErrorCode.REVISION_AMBIGUOUS);
        assertThat(refusal.remedy().text())
                .contains("--to-revision " + TestRepository.LINEAGE + "@45", "backup now");
        assertThat(behind).isInstanceOf(Resolution.Chosen.class);
    }

    @Test
    void acceptsARevisionThatARestoredLineageHasInherited() throws Exception {
        shelf.archived();
        var origin = new LineageOrigin("dev", TestRepository.LINEAGE, 55);
        var incarnation = new Incarnation("restored");
        var restored = LineageId.of(0xc2, incarnation);
        shelf.base(restored, 80, 40);
        shelf.lineages.add(
                new LineageManifest(
                        restored,
                        incarnation,
                        restored.clusterId(),
                        Optional.of(origin),
                        TestRepository.received(61)));

        assertThat(chosen(new RestoreTarget.Revision(55)).lineage()).isEqualTo(restored);
        assertThat(unreachable(new RestoreTarget.Revision(56)).code())
                .isEqualTo(ErrorCode.REVISION_AMBIGUOUS);
    }

    @Test
    void anotherLineageDoesNotStandInForARevisionInAGap() throws Exception {
        shelf.withAGap();
        shelf.base(OTHER, 60, 22);

        assertThat(unreachable(new RestoreTarget.Revision(25)).code())
                .isEqualTo(ErrorCode.REVISION_AMBIGUOUS);
    }

    @Test
    void usesSpecifiedLineage() throws Exception {
        shelf.archived();
        shelf.base(OTHER, 55, 50);
        shelf.segment(OTHER, 56, 80);

        var earlier = chosen(new RestoreTarget.Revision(58, Optional.of(TestRepository.LINEAGE)));
        assertThat(earlier.lineage()).isEqualTo(TestRepository.LINEAGE);
        assertThat(earlier.revision()).isEqualTo(58);
        assertThat(earlier.target().requested()).isEqualTo(TestRepository.LINEAGE + "@58");
        var refused = unreachable(new RestoreTarget.Revision(45, Optional.of(OTHER)));
        assertThat(refused.problem()).contains("of lineage " + OTHER);
    }

    /// The later lineage may eventually reach the same revision number.
    @Test
    void qualifiesNearestPointsWhenThereAreSeveralLineages() throws Exception {
        shelf.archived();
        shelf.base(OTHER, 65, 62);
        shelf.segment(OTHER, 66, 80);

        var between = unreachable(at(TestRepository.received(62)));

        assertThat(between.exception().remedy().text())
                .contains(
                        "--to-revision " + TestRepository.LINEAGE + "@60 (",
                        "--to-revision " + OTHER + "@65 (");
    }

    @Test
    void suggestsNearestLaterPointOfAnOlderLineage() throws Exception {
        shelf.base(TestRepository.LINEAGE, 10, 1);
        shelf.base(TestRepository.LINEAGE, 20, 1);
        shelf.base(OTHER, 65, 62);

        var between = unreachable(at(TestRepository.received(15)));

        assertThat(between.after().orElseThrow().revision()).isEqualTo(20);
    }

    @Test
    void suggestsOnlyPointsOfSpecifiedLineage() throws Exception {
        shelf.archived();
        shelf.base(OTHER, 65, 62);
        shelf.segment(OTHER, 66, 80);

        var behind =
                unreachable(new RestoreTarget.Revision(61, Optional.of(TestRepository.LINEAGE)));

        assertThat(behind.code()).isEqualTo(ErrorCode.TARGET_OUTSIDE_WINDOW);
        assertThat(behind.before().orElseThrow().lineage()).isEqualTo(TestRepository.LINEAGE);
        assertThat(behind.after()).isEmpty();
    }

    @Test
    void reportsLaterLineagesAsLost() throws Exception {
        shelf.archived();
        shelf.base(OTHER, 65, 62);
        shelf.segment(OTHER, 66, 80);

        var earlier =
                chosen(new RestoreTarget.Revision(60, Optional.of(TestRepository.LINEAGE))).lost();
        assertThat(earlier.last()).isEqualTo(60);
        assertThat(earlier.later()).containsExactly(OTHER);
        assertThat(chosen(new RestoreTarget.Latest()).lost().later()).isEmpty();
    }

    @Test
    void measuresLossAgainstRunningCluster() throws Exception {
        shelf.archived();
        var target = new RestoreTarget.Revision(40);

        var kept = chosen(target).lost();
        assertThat(kept)
                .isEqualTo(new RestorePoint.DataLoss(60, Optional.of(20L), false, List.of()));
        var live =
                shelf.resolver(Optional.of(new LiveRevision(75, true, TestRepository.received(80))))
                        .resolve(target)
                        .orThrow()
                        .lost();
        assertThat(live)
                .isEqualTo(new RestorePoint.DataLoss(75, Optional.empty(), true, List.of()));
        var withoutQuorum =
                shelf.resolver(
                                Optional.of(
                                        new LiveRevision(60, false, TestRepository.received(80))))
                        .resolve(new RestoreTarget.Revision(60))
                        .orThrow()
                        .lost();
        assertThat(withoutQuorum.live())
                .as("unreachable members may have higher revisions")
                .isFalse();
    }

    @Test
    void reportsUnreadableSegment() throws Exception {
        shelf.archived();
        try (var files = Files.walk(shelf.directory())) {
            var segment =
                    files.filter(file -> file.toString().contains("00000000000000000031-"))
                            .findFirst()
                            .orElseThrow();
            var bytes = Files.readAllBytes(segment);
            bytes[bytes.length / 3] ^= 1;
            Files.delete(segment);
            Files.write(segment, bytes);
        }

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> chosen(at(TestRepository.received(33))))
                .satisfies(damaged -> assertThat(damaged.failure()).isEqualTo(Failure.MISMATCH))
                .satisfies(damaged ->
                        assertThat(damaged.remedy().text())
                                .contains("--to-revision " + TestRepository.LINEAGE + "@30"))
                .withMessageContaining("revision 31");
    }

    @Test
    void resolvesTimesCloseToRevisionBoundaries() throws Exception {
        shelf.archived();
        for (long revision = 11; revision < 60; revision++) {
            for (var offset : new Duration[] {Duration.ZERO, Duration.ofSeconds(9)}) {
                var choice = chosen(at(TestRepository.received(revision).plus(offset)));
                assertThat(choice.revision()).as(revision + " " + offset).isEqualTo(revision);
            }
        }
    }
}
