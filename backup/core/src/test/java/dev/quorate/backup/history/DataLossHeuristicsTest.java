package dev.quorate.backup.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.Suspicion;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.history.DataLossHeuristics.SnapshotStats;
import dev.quorate.certs.SigningKey;
import dev.quorate.io.ContentDigest;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

public class DataLossHeuristicsTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final SigningKey KEY = SigningKey.create();

    /// The snapshots of one cluster. Each is compared with the earlier ones.
    private final List<Backup> taken = new ArrayList<>();

    private Backup take(Duration at, long revision, long keys) {
        return take(at, revision, keys, 0);
    }

    private Backup take(Duration at, long revision, long keys, long archived) {
        var figures = new SnapshotStats(START.plus(at), revision, keys);

        var suspicions = DataLossHeuristics.of(figures, taken, archived);
        var backup =
                new Backup(
                        manifest(figures, suspicions), KEY.verifyingKey(), Optional.empty(), false);
        taken.add(backup);
        return backup;
    }

    public static Manifest manifest(SnapshotStats figures, List<Suspicion> suspicions) {
        return manifest(new LineageId("00000000000000c1-aa"), figures, suspicions);
    }

    static Manifest manifest(LineageId lineage, SnapshotStats figures, List<Suspicion> suspicions) {
        return manifest(lineage, figures, suspicions, -1, Optional.empty());
    }

    static Manifest manifest(
            SnapshotStats figures, long compactRevision, Optional<List<Manifest.Sample>> samples) {
        return manifest(
                new LineageId("00000000000000c1-aa"), figures, List.of(), compactRevision, samples);
    }

    private static Manifest manifest(
            LineageId lineage,
            SnapshotStats figures,
            List<Suspicion> suspicions,
            long compactRevision,
            Optional<List<Manifest.Sample>> samples) {
        var digest = new ContentDigest("0".repeat(64), 100);
        return new Manifest(
                "dev",
                "uid",
                lineage,
                lineage.clusterId(),
                "3.6.16",
                "3.6.0",
                new Manifest.Source("dev-1", new MemberId(1), figures.revision()),
                figures.revision(),
                compactRevision,
                figures.keys().orElse(1000L),
                42,
                digest,
                digest,
                Optional.empty(),
                new Manifest.Auth(false, 1),
                "test",
                figures.takenAt(),
                figures.takenAt(),
                suspicions,
                new Manifest.Keyspace(
                        PublishedDigest.NONE,
                        false,
                        new WriterId("0a0b0c0d", "ops1"),
                        samples,
                        figures.keys()),
                Optional.empty());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 24, 7 * 24})
    void acceptsLowerKeyCountAfterOneWeek(int hours) {
        var every = Duration.ofHours(hours);
        take(Duration.ZERO, 1_000, 100);

        var at = every;
        for (; at.compareTo(every.plusDays(7)) < 0; at = at.plus(every)) {
            assertThat(take(at, 1_000 + at.toHours(), 20).manifest().suspicions())
                    .singleElement()
                    .asString()
                    .startsWith("the key count dropped by more than half: 20 now, 100 in backup ");
        }

        assertThat(take(at, 1_000 + at.toHours(), 20).manifest().suspect()).isFalse();
        assertThat(take(at.plus(every), 1_001 + at.toHours(), 21).manifest().suspect()).isFalse();
    }

    /// Most of its 1,000 keys may have been events.
    @Test
    void backupWithoutTheCountIsNotCompared() {
        Manifest old = manifest(new SnapshotStats(START, 1_000, Optional.empty()), List.of());
        taken.add(new Backup(old, KEY.verifyingKey(), Optional.empty(), false));

        assertThat(take(Duration.ofHours(1), 1_100, 100).suspect()).isFalse();
        assertThat(take(Duration.ofHours(2), 1_200, 20).suspect()).isTrue();
    }

    @Test
    void droppedRevisionStaysSuspect() {
        take(Duration.ZERO, 1_000, 100);
        take(Duration.ofDays(1), 900, 100);

        assertThat(take(Duration.ofDays(30), 950, 100).manifest().suspicions())
                .singleElement()
                .asString()
                .startsWith("the revision dropped from 1000 ");
    }

    /// The previous snapshot may be much older than the archive.
    @Test
    void revisionBelowArchiveIsSuspect() {
        take(Duration.ZERO, 400, 100, 400);

        assertThat(take(Duration.ofHours(1), 600, 100, 1_000).manifest().suspicions())
                .map(Suspicion::message)
                .containsExactly("the revision dropped from 1000 (archived) to 600");
        assertThat(take(Duration.ofHours(2), 1_000, 100, 1_000).manifest().suspect()).isFalse();
    }
}
