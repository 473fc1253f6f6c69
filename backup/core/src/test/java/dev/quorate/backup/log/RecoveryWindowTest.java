package dev.quorate.backup.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.RecoveryWindow.Interruption;
import dev.quorate.certs.SigningKey;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests how far the window reaches back through earlier lineages.
class RecoveryWindowTest {

    private static final LineageId FIRST = new LineageId("00000000000000c1-aa");
    private static final LineageId SECOND = new LineageId("00000000000000c2-bb");
    private static final LineageId THIRD = new LineageId("00000000000000c3-cc");
    private static final VerifyingKey OURS = SigningKey.create().verifyingKey();

    private final List<Backup> backups = new ArrayList<>();
    private final List<LineageManifest> records = new ArrayList<>();
    private final List<Gap> gaps = new ArrayList<>();

    @Test
    void reachesBackThroughEveryRestore() {
        begin(FIRST, 0);
        snapshot(FIRST, 1, -1, 20);
        begin(SECOND, 2);
        snapshot(SECOND, 3, -1, 10);
        begin(THIRD, 4);

        assertThat(window().start()).contains(day(0));
        assertThat(window().latest().orElseThrow().lineage()).isEqualTo(THIRD);
        assertThat(window().interruptions())
                .containsExactly(
                        new Interruption(day(1), day(2)), new Interruption(day(3), day(4)));
        assertThat(window().endOfEarlierLineages()).isEmpty();
    }

    @Test
    void countsEachSnapshotOfAnUnchangedClusterAndEndsWithTheLast() {
        snapshot(FIRST, 1, -1, 20);
        snapshot(FIRST, 2, -1, 20);

        RecoveryWindow.Range range = window().latest().orElseThrow();

        assertThat(range.bases()).containsExactly(20L, 20L);
        assertThat(range.end()).isEqualTo(day(2));
    }

    @Test
    void stopsAtAGapInTheEarlierLineage() {
        begin(FIRST, 0);
        begin(SECOND, 1);
        gaps.add(Gap.ofLoss(SECOND, 11, 49, "compacted", day(2)));
        snapshot(SECOND, 2, 50, 60);
        begin(THIRD, 3);

        assertThat(window().start()).contains(day(2));
        assertThat(window().gaps())
                .extracting(gap -> gap.revisions())
                .containsExactly(new RevisionRange(SECOND, 11, 49));
        assertThat(window().endOfEarlierLineages()).contains(day(0));
    }

    @Test
    void stopsWhereTheEndOfTheEarlierLineageIsMissing() {
        begin(FIRST, 0);
        gaps.add(Gap.ofLoss(FIRST, 11, 30, "compacted", day(1)));
        begin(SECOND, 2);

        assertThat(window().start()).contains(day(2));
        assertThat(window().endOfEarlierLineages()).contains(day(0));
    }

    @Test
    void stopsWhereRetentionHasRemovedTheStartOfTheLineage() {
        begin(FIRST, 0);
        begin(SECOND, 1);
        backups.removeLast();
        snapshot(SECOND, 30, 50, 60);

        assertThat(window().start()).contains(day(30));
        assertThat(window().interruptions()).isEmpty();
    }

    @Test
    void staysInALineageWhoseBeginningIsUnknown() {
        begin(FIRST, 0);
        snapshot(SECOND, 1, -1, 10);

        assertThat(window().start()).contains(day(1));
    }

    private static Instant day(int day) {
        return Instant.parse("2026-03-01T12:00:00Z").plus(Duration.ofDays(day));
    }

    /// Records a lineage, and its first snapshot at revision 10.
    private void begin(LineageId lineage, int day) {
        records.add(
                new LineageManifest(
                        lineage,
                        new Incarnation("token"),
                        lineage.clusterId(),
                        Optional.empty(),
                        day(day)));
        snapshot(lineage, day, -1, 10);
    }

    private void snapshot(LineageId lineage, int day, long compacted, long revision) {
        var digest = new ContentDigest("0".repeat(64), 100);
        var manifest =
                new Manifest(
                        "dev",
                        "uid",
                        lineage,
                        lineage.clusterId(),
                        "3.6.16",
                        "3.6.0",
                        new Manifest.Source("dev-1", new MemberId(1), revision),
                        revision,
                        compacted,
                        1,
                        42,
                        digest,
                        digest,
                        Optional.empty(),
                        new Manifest.Auth(false, 1),
                        "test",
                        day(day),
                        day(day),
                        List.of(),
                        new Manifest.Keyspace(
                                PublishedDigest.NONE, false, new WriterId("0a0b0c0d", "ops1")),
                        Optional.empty());
        backups.add(new Backup(manifest, OURS, Optional.empty(), false));
    }

    private RecoveryWindow window() {
        return RecoveryWindow.of(
                new Catalog(
                                "dev",
                                Optional.empty(),
                                backups,
                                List.of(),
                                List.of(),
                                UnreadObjects.NONE,
                                List.of())
                        .markedFor(OURS),
                new LogCatalog(
                        "dev", List.of(), gaps, List.of(), List.of(), false, UnreadObjects.NONE),
                records);
    }
}
