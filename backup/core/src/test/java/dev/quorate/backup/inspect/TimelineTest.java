package dev.quorate.backup.inspect;

import static dev.quorate.backup.inspect.TestArchive.LINEAGE;
import static dev.quorate.backup.inspect.TestArchive.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.inspect.TestArchive.Op;
import dev.quorate.backup.log.segment.LogPosition;
import dev.quorate.manager.spec.value.Incarnation;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

class TimelineTest {
    @TempDir private Path root;
    private TestArchive archive;

    @BeforeEach
    void open() throws Exception {
        archive = new TestArchive(root);
    }

    private void log(LineageId lineage, long first, long last) throws Exception {
        archive.segment(
                LogPosition.start(lineage, first - 1),
                Collections.nCopies((int) (last - first + 1), List.of(Op.put("k", "v"))));
    }

    private static List<String> lines(Timeline timeline) {
        return timeline.lineageHistories().stream()
                .flatMap(chapter -> chapter.ranges().stream())
                .map(stretch ->
                        "%s %d..%d"
                                .formatted(
                                        stretch.getClass().getSimpleName(),
                                        stretch.first(),
                                        stretch.last()))
                .toList();
    }

    @Test
    void snapshotsFillArchiveGapsWithUncompactedHistory() throws Exception {
        log(LINEAGE, 31, 40);
        log(LINEAGE, 61, 70);

        assertThat(
                        lines(
                                archive.timeline(
                                        List.of(),
                                        snapshot(LINEAGE, 30, 10),
                                        snapshot(LINEAGE, 55, 50),
                                        snapshot(LINEAGE, 80, 60))))
                .containsExactly(
                        "Missing 2..10",
                        "Stored 11..30",
                        "Logged 31..40",
                        "Missing 41..50",
                        "Stored 51..55",
                        "Missing 56..60",
                        "Logged 61..70",
                        "Stored 71..80");
    }

    @Test
    void changesAfterGapInheritItsLowerTimeBound() throws Exception {
        var ranges =
                archive.timeline(List.of(), snapshot(LINEAGE, 30, 10))
                        .lineageHistories()
                        .getFirst()
                        .ranges();

        assertThat(ranges).extracting(TimelinePart::first).containsExactly(2L, 11L);
        assertThat(ranges).extracting(TimelinePart::notBefore).containsOnly(Instant.EPOCH);
    }

    @Test
    void uncompactedSnapshotCoversAllRevisions() throws Exception {
        assertThat(lines(archive.timeline(List.of(), snapshot(LINEAGE, 30, -1))))
                .containsExactly("Stored 2..30");
    }

    /// Otherwise a search for today would find deletions from a year ago.
    @Test
    void otherSnapshotsNarrowTimeBounds() throws Exception {
        var chapter =
                archive.timeline(List.of(), snapshot(LINEAGE, 30, -1), snapshot(LINEAGE, 80, -1))
                        .lineageHistories()
                        .getFirst();
        var all = chapter.ranges().getFirst();

        assertThat(chapter.timeBounds(20, all))
                .isEqualTo(new TimeBounds(Instant.EPOCH, TestArchive.at(30)));
        assertThat(chapter.timeBounds(31, all))
                .isEqualTo(new TimeBounds(TestArchive.at(30), TestArchive.at(80)));
    }

    /// Otherwise a search would miss matching changes.
    @Test
    void snapshotWithWrongTimestampHidesNoChanges() throws Exception {
        var chapter =
                archive.timeline(
                                List.of(),
                                snapshot(LINEAGE, 30, -1),
                                snapshot(LINEAGE, 50, -1, TestArchive.at(9)),
                                snapshot(LINEAGE, 80, -1))
                        .lineageHistories()
                        .getFirst();

        assertThat(chapter.timeBounds(40, chapter.ranges().getFirst()))
                .isEqualTo(new TimeBounds(Instant.EPOCH, TestArchive.at(80)));
    }

    @Test
    void changesOnlyInSnapshotWithWrongTimestampAreBoundedByNow() throws Exception {
        var ranges =
                archive.timeline(
                                List.of(),
                                snapshot(LINEAGE, 30, -1),
                                snapshot(LINEAGE, 80, 30, TestArchive.at(9)))
                        .lineageHistories()
                        .getFirst()
                        .ranges();

        assertThat(ranges.getLast().notBefore()).isEqualTo(Instant.EPOCH);
        assertThat(ranges.getLast().notAfter()).isEqualTo(TestArchive.NOW);
    }

    @Test
    void futureSnapshotDoesNotInvalidateOtherTimestamps() throws Exception {
        var chapter =
                archive.timeline(
                                List.of(),
                                snapshot(LINEAGE, 10, -1, TestArchive.NOW.plusSeconds(9)),
                                snapshot(LINEAGE, 30, -1),
                                snapshot(LINEAGE, 80, -1))
                        .lineageHistories()
                        .getFirst();

        assertThat(chapter.timeBounds(31, chapter.ranges().getFirst()))
                .isEqualTo(new TimeBounds(TestArchive.at(30), TestArchive.at(80)));
    }

    @Test
    void reportsCorruptNewestSegmentAsMissing() throws Exception {
        log(LINEAGE, 2, 20);
        log(LINEAGE, 21, 40);
        archive.damageNewest();

        assertThat(lines(archive.timeline(List.of())))
                .containsExactly("Logged 2..20", "Missing 21..40");
    }

    @Test
    void readsOverlappingSegmentsOnce() throws Exception {
        log(LINEAGE, 2, 20);
        log(LINEAGE, 10, 40);

        assertThat(lines(archive.timeline(List.of())))
                .containsExactly("Logged 2..20", "Logged 21..40");
    }

    @Test
    void restoredLineageStartsAtFirstKnownRevision() throws Exception {
        var restored = new LineageId("00000000000000bb-test2");
        log(restored, 1_000_000_021, 1_000_000_030);
        log(LINEAGE, 2, 20);
        var manifest =
                new LineageManifest(
                        restored,
                        new Incarnation("token"),
                        restored.clusterId(),
                        Optional.of(new LineageOrigin("dev", LINEAGE, 15)),
                        TestArchive.NOON);

        var timeline =
                archive.timeline(
                        List.of(manifest), snapshot(restored, 1_000_000_020, 1_000_000_019));

        assertThat(lines(timeline))
                .containsExactly(
                        "Logged 2..20",
                        "Stored 1000000020..1000000020",
                        "Logged 1000000021..1000000030");
        assertThat(timeline.lineageHistories().getLast().origin().orElseThrow().revision())
                .isEqualTo(15);

        archive.log.record(
                Gap.ofLoss(
                        restored, 1_000_000_005, 1_000_000_019, "not archived", TestArchive.NOON),
                TestArchive.KEY);
        assertThat(lines(archive.timeline(List.of(manifest))))
                .containsExactly(
                        "Logged 2..20",
                        "Missing 1000000005..1000000020",
                        "Logged 1000000021..1000000030");
    }
}
