package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.app.activity.ActivitySeries.Bucket;
import dev.quorate.app.activity.ActivitySeries.Writes;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.etcd.WatchStream.Change;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.manager.state.directory.StoredClusterState;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Tests the counting of changes, and the series that are read from the counts.
class ActivityRecorderTest {
    /// The longest valid lineage ID.
    private static final LineageId LINEAGE = new LineageId("00000000000000c1-" + "a".repeat(32));

    private static final Instant START = Instant.parse("2026-03-01T00:00:00Z");

    @TempDir private Path root;
    private StoredClusterState state;
    private ActivityRecorder recorder;
    private Instant now = START;
    private long revision = 1;

    @BeforeEach
    void start() throws IOException {
        state = ManagerState.open(root).clusterDirectory("dev");
        Files.createDirectories(state.directory());
        restart();
    }

    private void restart() {
        recorder = new ActivityRecorder(state, () -> now);
    }

    private static Change change(boolean deletion, long revision, String key) {
        var bytes = key.getBytes(UTF_8);
        var encoded =
                ByteBuffer.allocate(bytes.length + 2)
                        .put((byte) 0x0a)
                        .put((byte) bytes.length)
                        .put(bytes);
        return new Change(deletion, revision, 0, encoded.array());
    }

    private void write(int puts, int deletes) {
        for (int i = 0; i < puts + deletes; i++) {
            recorder.received(LINEAGE, change(i >= puts, ++revision, "/app/" + i), 0, now);
        }
    }

    private void endMinute() {
        recorder.record(Optional.empty(), true);
        now = now.plusSeconds(60);
    }

    private List<Optional<Writes>> writes(Instant from, int buckets) throws IOException {
        return ActivitySeries.read(MinuteFile.of(state), from, now, buckets).buckets().stream()
                .map(Bucket::writes)
                .toList();
    }

    private static Optional<Writes> minute(Instant start, long puts, long deletes) {
        return Optional.of(new Writes(1, puts, deletes, puts, start, deletes, start, 0));
    }

    @Test
    void distinguishesIdleMinutesFromUnobservedOnes() throws IOException {
        write(3, 1);
        endMinute();
        endMinute();
        recorder.record(Optional.empty(), false);
        now = now.plusSeconds(60);

        assertThat(writes(START, 10))
                .containsExactly(
                        minute(START, 3, 1), minute(START.plusSeconds(60), 0, 0), Optional.empty());
    }

    @Test
    void countsEachChangeOnceAfterReconnectionAndRestart() throws IOException {
        recorder.received(LINEAGE, change(true, 2, "a"), 0, now);
        for (int index = 0; index < 3; index++) {
            recorder.received(LINEAGE, change(true, 2, "a"), index, now);
        }
        recorder.record(Optional.empty(), true);
        restart();
        recorder.received(LINEAGE, change(true, 2, "a"), 0, now);
        recorder.received(LINEAGE, change(false, 3, "a"), 0, now);
        endMinute();

        assertThat(writes(START, 10)).containsExactly(minute(START, 1, 3));
    }

    @Test
    void countsLowerRevisionsOfNewLineage() throws IOException {
        write(5, 0);
        recorder.received(new LineageId("00000000000000c1-bb"), change(true, 2, "a"), 0, now);
        endMinute();

        assertThat(writes(START, 10)).containsExactly(minute(START, 5, 1));
    }

    @Test
    void marksChangesThatWereCaughtUpOnAndKeepsThemOutOfRates() throws IOException {
        recorder.received(LINEAGE, change(true, ++revision, "/old/a"), 0, now.minusSeconds(600));
        write(1, 0);
        endMinute();

        assertThat(writes(START, 10))
                .containsExactly(Optional.of(new Writes(1, 1, 1, 1, START, 1, START, 1)));
        assertThat(PrefixWrites.file(state).read().orElseThrow().prefixes())
                .containsOnlyKeys("/app/");
    }

    @Test
    void downsamplingKeepsEachPeakAndItsMinute() throws IOException {
        for (int i = 0; i < 120; i++) {
            write(i == 83 ? 300 : 2, i == 77 ? 500 : 1);
            endMinute();
        }

        var buckets = writes(START, 7).stream().flatMap(Optional::stream).toList();

        assertThat(buckets)
                .hasSizeBetween(6, 7)
                .filteredOn(each -> each.peakDeletes() == 500)
                .extracting(Writes::peakDeletesAt)
                .containsExactly(START.plusSeconds(77 * 60));
        assertThat(buckets)
                .filteredOn(each -> each.peakPuts() == 300)
                .extracting(Writes::peakPutsAt)
                .containsExactly(START.plusSeconds(83 * 60));
        assertThat(buckets.stream().mapToLong(Writes::deletes).sum()).isEqualTo(619);
    }

    @Test
    void reusesSlotsAfter31DaysAndReadsAcrossEndOfFile() throws IOException {
        long slots = MinuteRing.RETENTION.toMinutes();
        var first = MinuteFile.startOf((MinuteFile.number(START) / slots + 1) * slots - 1);
        now = first;
        for (int puts = 1; puts <= 3; puts++) {
            write(puts, 0);
            endMinute();
        }
        assertThat(writes(first, 10))
                .containsExactly(
                        minute(first, 1, 0),
                        minute(first.plusSeconds(60), 2, 0),
                        minute(first.plusSeconds(120), 3, 0));

        var later = first.plus(MinuteRing.RETENTION);
        now = later;
        write(7, 0);
        endMinute();
        now = now.plusSeconds(60);

        assertThat(writes(later, 10)).containsExactly(minute(later, 7, 0), Optional.empty());
        assertThat(Files.size(MinuteFile.of(state).path())).isLessThan(6 << 20);
    }

    @Test
    void corruptionLosesOnlyTheAffectedMinute() throws IOException {
        write(1, 0);
        endMinute();
        write(2, 0);
        endMinute();
        var path = MinuteFile.of(state).path();
        var bytes = Files.readAllBytes(path);
        bytes[bytes.length - 60] ^= 1;
        Files.write(path, bytes);
        Files.writeString(PrefixWrites.file(state).path(), "{");
        restart();
        write(3, 0);
        endMinute();

        assertThat(writes(START, 10))
                .containsExactly(
                        minute(START, 1, 0),
                        Optional.empty(),
                        minute(START.plusSeconds(120), 3, 0));
        assertThat(PrefixWrites.file(state).read().orElseThrow().prefixes())
                .hasEntrySatisfying("/app/", count -> assertThat(count.puts()).isEqualTo(3));
    }

    @Test
    void continuesAfterFilesWereUnwritable() throws IOException {
        Files.createFile(MinuteFile.directory(state));
        restart();
        write(1, 0);
        endMinute();
        Files.delete(MinuteFile.directory(state));
        write(2, 0);
        endMinute();

        assertThat(writes(START, 10))
                .containsExactly(Optional.empty(), minute(START.plusSeconds(60), 2, 0));
    }

    @Test
    void limitsPrefixesWithoutLosingCounts() throws IOException {
        write(50, 0);
        for (int i = 0; i < 5000; i++) {
            recorder.received(
                    LINEAGE, change(false, ++revision, "/tenant-%d/key".formatted(i)), 0, now);
        }
        endMinute();

        var file = PrefixWrites.file(state);
        var prefixes = file.read().orElseThrow().prefixes();
        assertThat(prefixes).hasSizeLessThanOrEqualTo(201).containsKeys("/app/", "");
        assertThat(prefixes.values().stream().mapToDouble(PrefixWrites.Count::puts).sum())
                .isEqualTo(5050);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file.path())))
                .isEqualTo("rw-------");
    }

    @Test
    void ratesCoverOnlyObservedTime() throws IOException {
        for (int i = 0; i < 20; i++) {
            if (i == 10) {
                now = now.plus(Duration.ofMinutes(30));
                restart();
            }
            now = now.plusSeconds(30);
            write(20, 5);
            recorder.record(Optional.empty(), true);
        }

        var rate =
                KeyUsage.join(Optional.empty(), PrefixWrites.file(state).read())
                        .getFirst()
                        .perMinute()
                        .orElseThrow();

        assertThat(rate.puts()).isCloseTo(40, within(0.01));
        assertThat(rate.deletes()).isCloseTo(10, within(0.01));
    }
}
