package dev.quorate.backup.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.KeyText;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;

class MassDeletionDetectorTest {
    private MassDeletionDetector bursts =
            new MassDeletionDetector(Duration.ofSeconds(10), 1, 3, List.of());

    private void delete(long revision, double second, String key) {
        bursts.change(change(revision, second, key, true));
    }

    private static KeyEvent change(long revision, double second, String key, boolean timed) {
        var at = TestArchive.NOON.plusMillis((long) (second * 1000));
        return new KeyEvent(
                TestArchive.LINEAGE,
                revision,
                0,
                KeyEvent.Kind.DELETED,
                key.getBytes(StandardCharsets.UTF_8),
                new byte[0],
                0,
                0,
                0,
                0,
                timed ? at.minusMillis(1) : Instant.EPOCH,
                at,
                timed);
    }

    private static String text(MassDeletion burst) {
        return "%d %s %d..%d %d ms"
                .formatted(
                        burst.deletions(),
                        KeyText.of(burst.prefix()),
                        burst.firstRevision(),
                        burst.lastRevision(),
                        Duration.between(burst.from(), burst.until()).toMillis());
    }

    @Test
    void groupsDeletionsInQuickSuccessionByPrefix() {
        for (int i = 0; i < 1204; i++) {
            delete(5121 + i, i * 0.0017, "/registry/pods/shop/web-" + i);
            if (i % 100 == 0) {
                delete(9000 + i, i * 0.0017, "/registry/leases/node-" + i);
            }
        }
        delete(20_000, 60, "/registry/pods/shop/late");

        assertThat(bursts.found())
                .extracting(MassDeletionDetectorTest::text)
                .containsExactly(
                        "13 /registry/leases/ 9000..10200 2040 ms",
                        "1204 /registry/pods/shop/ 5121..6324 2045 ms",
                        "1 /registry/pods/shop/late 20000..20000 0 ms");
        assertThat(bursts.found().get(1).revisionBefore()).isEqualTo(5120);
    }

    @Test
    void keepsLargestBurstsAndCountsTheRest() {
        for (int i = 0; i < 5; i++) {
            delete(i * 10L, i * 100.0, "/registry/pods/a/" + i);
        }
        delete(500, 1000, "/registry/pods/b/1");
        delete(501, 1001, "/registry/pods/b/2");

        assertThat(bursts.found())
                .hasSize(3)
                .last()
                .extracting(MassDeletion::deletions)
                .isEqualTo(2L);
        assertThat(bursts.omitted()).isEqualTo(3);
    }

    @Test
    void separatesBurstsByRevisionWhenTimesAreUnknown() {
        bursts.change(change(10, 50, "k/1", false));
        bursts.change(change(60, 50, "k/2", false));
        bursts.change(change(400, 50, "k/3", false));

        assertThat(bursts.found()).extracting(MassDeletion::deletions).containsExactly(2L, 1L);
        assertThat(bursts.found()).noneMatch(MassDeletion::timed);
    }

    /// The single key was deleted days earlier.
    @Test
    void doesNotMergeLargeDeletionWithEarlierDeletion() {
        delete(50, 0, "app/x");
        bursts.change(change(110, 9_000, "app/1", false));
        bursts.change(change(110, 9_000, "app/2", false));
        delete(110, 9_000, "app/3");

        assertThat(bursts.found()).extracting(MassDeletion::deletions).containsExactly(1L, 3L);
        assertThat(bursts.found().getLast().revisionBefore()).isEqualTo(109);
    }

    /// Runs six minutes, of which the first three are the baseline. Each second has 1,000
    /// revisions.
    private List<String> afterBaseline(IntConsumer eachSecond) {
        bursts =
                new MassDeletionDetector(
                        Duration.ofSeconds(10), 1, 100, List.of(59_999L, 119_999L, 179_999L));
        for (int second = 0; second < 360; second++) {
            eachSecond.accept(second);
        }
        return bursts.found().stream().map(MassDeletionDetectorTest::text).toList();
    }

    private void deleteAtOnce(double second, int keys, IntFunction<String> key) {
        for (int i = 0; i < keys; i++) {
            delete(Math.round(second * 1000), second, key.apply(i));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/app/locks/%d",
                "/app/locks/%d/owner",
                "/app/orders/%d",
                "/registry/events/shop/%d",
                "lock-%d"
            })
    void separatesAccidentFromSteadyDeletions(String routine) {
        var found =
                afterBaseline(second -> {
                    deleteAtOnce(second, 1, _ -> routine.formatted(second));
                    if (second == 270) {
                        deleteAtOnce(270.6, 400, i -> "/app/orders/o" + i);
                    }
                });

        assertThat(found).singleElement().asString().matches("40[01] /app/orders/ 270600\\.\\..*");
    }

    @Test
    void ignoresKeysThatExpireTogetherEveryMinuteButNotASmallerAccident() {
        var found =
                afterBaseline(second -> {
                    deleteAtOnce(
                            second,
                            second % 60 == 5 ? 500 + second : 0,
                            i -> "/registry/events/shop/" + i);
                    deleteAtOnce(second, second == 270 ? 3 : 0, i -> "/registry/secrets/shop/" + i);
                });

        assertThat(found).containsExactly("3 /registry/secrets/shop/ 270000..270000 0 ms");
    }

    @Test
    void stallDoesNotCutOffTheBeginningOfABurst() {
        var found =
                afterBaseline(second -> {
                    int keys = second == 270 ? 50 : second == 273 ? 400 : 1;
                    for (int i = 0; i < keys; i++) {
                        delete(second * 1000L + i, second, "/app/orders/" + i);
                    }
                });

        assertThat(found).containsExactly("452 /app/orders/ 270000..273399 3000 ms");
    }

    @Test
    void earlierAccidentIsNotRoutine() {
        var found =
                afterBaseline(second ->
                        deleteAtOnce(
                                second,
                                second == 70 ? 5000 : second == 270 ? 40 : 0,
                                i -> "/app/orders/" + i));

        assertThat(found).containsExactly("40 /app/orders/ 270000..270000 0 ms");
    }

    @Test
    void keysWithoutASlashHaveTheirCommonPrefix() {
        delete(5, 1, "alpha");
        delete(6, 1, "alps");

        assertThat(bursts.found())
                .extracting(MassDeletionDetectorTest::text)
                .containsExactly("2 alp 5..6 0 ms");
    }

    @Test
    void findsBurstAmongHugeKeysWithBoundedMemory() {
        bursts = new MassDeletionDetector(Duration.ofSeconds(10), 2, 3, List.of(1L));
        delete(1, 0, "/".repeat(1 << 20));
        delete(2, 0, "/early/1");
        for (int i = 0; i < 200; i++) {
            delete(10 + 2 * i, 1, i + "/".repeat(1 << 20));
            delete(11 + 2 * i, 1, "/app/" + i);
        }
        // This would continue a burst if the first deletion were still in memory.
        delete(500, 2, "/early/2");

        assertThat(bursts.found())
                .extracting(MassDeletionDetectorTest::text)
                .containsExactly("200 /app/ 11..409 0 ms");
    }

    @Test
    void countsAMillionSingleDeletionsAsOneBurst() {
        for (int i = 0; i < 1_000_000; i++) {
            delete(10 + i, i / 1000.0, "/app/orders/" + i);
        }

        assertThat(bursts.found())
                .extracting(MassDeletionDetectorTest::text)
                .containsExactly("1000000 /app/orders/ 10..1000009 999999 ms");
    }
}
