package dev.quorate.backup.retention;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.catalog.UnreadObjects;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;
import dev.quorate.backup.log.segment.ChainHash;
import dev.quorate.backup.log.segment.Segment;
import dev.quorate.backup.log.segment.SegmentName;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.store.ObjectKey;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Uses one snapshot and one segment per day, with a two-week window.
class SegmentRetentionPlanTest {
    private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-aa");
    private static final SigningKey KEY = SigningKey.create();
    private static final RetentionPolicy POLICY = new RetentionPolicy(1, Duration.ofDays(14));
    private static final int DAYS = 30;

    private final List<RetentionCandidate> backups = new ArrayList<>();
    private final List<Entry> segments = new ArrayList<>();

    /// @param age the age in days according to that day's clock
    private void day(int number, int age) {
        var at = NOW.minus(Duration.ofDays(age));
        backups.add(
                new RetentionCandidate(
                        new BackupId(at, 10L * number),
                        LINEAGE,
                        VerificationState.VERIFIED,
                        false));
        var hash = new ChainHash("0".repeat(64));
        var segment =
                new Segment(
                        LINEAGE,
                        10L * number - 9,
                        10L * number,
                        hash,
                        hash,
                        10,
                        0,
                        at,
                        at,
                        at,
                        AuthState.UNKNOWN,
                        List.of(),
                        100,
                        100,
                        hash,
                        Optional.empty(),
                        KEY.verifyingKey(),
                        new Segment.Keyspace(
                                PublishedDigest.NONE,
                                PublishedDigest.NONE,
                                new WriterId("0a0b0c0d", "ops1")));
        var name = new SegmentName(segment.first(), segment.last(), "00000000", false);
        segments.add(new Entry(new ObjectKey("dev/log/" + number), name, segment));
    }

    /// @param wrong the day on which the clock was off
    private List<Long> removed(int wrong, int off) {
        for (int number = 1; number <= DAYS; number++) {
            day(number, DAYS - number - (number == wrong ? off : 0));
        }
        var log =
                new LogCatalog(
                        "dev",
                        segments,
                        List.of(),
                        List.of(),
                        List.of(),
                        false,
                        UnreadObjects.NONE);
        var start = POLICY.windowStart(backups, NOW);
        return SegmentRetentionPlan.of(POLICY, backups, log, start, NOW).removed().stream()
                .map(entry -> entry.last() / 10)
                .toList();
    }

    @Test
    void removesSegmentsOlderThanWindow() {
        assertThat(removed(0, 0)).hasSize(15).startsWith(1L, 2L).endsWith(15L);
    }

    @Test
    void keepsBackdatedSegmentAsLongAsItsNeighbors() {
        assertThat(removed(25, -12)).contains(14L).doesNotContain(25L);
    }

    @Test
    void futureTimestampDoesNotRetainOtherSegments() {
        assertThat(removed(5, 900)).doesNotContain(5L).endsWith(15L);
    }
}
