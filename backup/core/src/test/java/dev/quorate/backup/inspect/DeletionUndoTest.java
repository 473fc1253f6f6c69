package dev.quorate.backup.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;

/// Checks what the revert of a burst would write, on a model of etcd.
class DeletionUndoTest {
    private final TreeMap<String, String> keys = new TreeMap<>();
    private final List<KeyEvent> history = new ArrayList<>();
    private long revision = 1;
    private Instant now = TestArchive.NOON;

    private void record(KeyEvent.Kind kind, String key, String value) {
        history.add(
                new KeyEvent(
                        TestArchive.LINEAGE,
                        revision,
                        0,
                        kind,
                        key.getBytes(UTF_8),
                        value.getBytes(UTF_8),
                        0,
                        0,
                        0,
                        0,
                        now,
                        now,
                        true));
    }

    private void put(String key, String value) {
        revision++;
        record(
                keys.put(key, value) == null ? KeyEvent.Kind.CREATED : KeyEvent.Kind.CHANGED,
                key,
                value);
    }

    /// Deletes in one request. Unlike those of etcd, the events have the last values.
    private void delete(String... deleted) {
        revision++;
        for (String key : deleted) {
            record(KeyEvent.Kind.DELETED, key, Objects.requireNonNull(keys.remove(key)));
        }
    }

    private void deletePrefix(String prefix) {
        delete(keys.keySet().stream().filter(key -> key.startsWith(prefix)).toArray(String[]::new));
    }

    private void pass(int seconds) {
        now = now.plusSeconds(seconds);
    }

    private void takeAndRelease(String lock) {
        put(lock, "held");
        delete(lock);
    }

    private List<MassDeletion> search(String prefix) {
        var scope = new KeyScope.Prefix(prefix.getBytes(UTF_8));
        var detector = MassDeletionDetector.listing(scope, Duration.ofSeconds(10), 1, 10_000);
        history.stream().filter(change -> scope.contains(change.key())).forEach(detector::change);
        return detector.found();
    }

    private List<MassDeletion> accidents(String prefix) {
        return search(prefix).stream().filter(burst -> !burst.routine()).toList();
    }

    private MassDeletion onlyAccident(String prefix) {
        assertThat(accidents(prefix)).hasSize(1);
        return accidents(prefix).getFirst();
    }

    private List<KeyEvent> selected(MassDeletion burst) {
        return history.stream()
                .filter(change -> burst.revisions().contains(change.revision()))
                .filter(burst.selection()::selects)
                .toList();
    }

    private Map<String, String> revived(MassDeletion burst) {
        assertThat(selected(burst)).hasSize((int) burst.deletions());
        var values = new TreeMap<String, String>();
        selected(burst)
                .forEach(change ->
                        values.put(
                                new String(change.key(), UTF_8),
                                new String(change.value(), UTF_8)));
        return values;
    }

    @Test
    void lockDoesNotJoinTheDeletionOfAPrefix() {
        put("/app/price", "old");
        for (int i = 0; i < 20; i++) {
            takeAndRelease("/app/lock");
            put("/app/orders/" + i, "order");
            pass(3);
        }
        put("/app/price", "new");
        var before = Map.copyOf(keys);
        deletePrefix("/app/");
        long deletion = revision;
        takeAndRelease("/app/lock");

        MassDeletion burst = onlyAccident("/app/");

        assertThat(burst.revisions().argument(false)).isEqualTo(Long.toString(deletion));
        assertThat(revived(burst)).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({"/app/tmp, 2", "/app/tmp, 200", "/other, 2"})
    void unrelatedDeletionsDoNotJoinTheDeletionOfAPrefix(String unrelated, int others) {
        put(unrelated, "unwanted");
        put("/app/a", "old");
        for (int i = 0; i < others; i++) {
            put("/app/b" + i, "b");
        }
        delete(unrelated);
        put("/app/a", "new");
        pass(3);
        var before = Map.copyOf(keys);
        deletePrefix("/app/");
        takeAndRelease("/app/later");

        assertThat(search(""))
                .extracting(this::revived)
                .containsExactly(
                        Map.of(unrelated, "unwanted"), before, Map.of("/app/later", "held"));
    }

    @Test
    void keysThatAreUpdatedDuringTwoWavesGetTheirLastValues() {
        List.of("/app/a", "/app/b", "/app/c", "/app/d").forEach(key -> put(key, "old"));
        delete("/app/a");
        put("/app/b", "new");
        delete("/app/b");
        put("/app/c", "new");
        pass(30);
        delete("/app/c");
        put("/app/d", "new");
        delete("/app/d");

        assertThat(search("/app/"))
                .extracting(this::revived)
                .containsExactly(
                        Map.of("/app/a", "old", "/app/b", "new"),
                        Map.of("/app/c", "new", "/app/d", "new"));
    }

    @ParameterizedTest
    @CsvSource({"alpha beta gamma, --deleted||--exclude|lock", "user1 user2 user3, --deleted|user"})
    void keysWithoutASlashDoNotReviveALock(String names, String arguments) {
        List<String> deleted = List.of(names.split(" "));
        deleted.forEach(key -> put(key, "value"));
        for (String key : deleted) {
            takeAndRelease("lock");
            delete(key);
            pass(1);
        }

        MassDeletion burst = onlyAccident("");

        assertThat(revived(burst)).containsOnlyKeys(deleted);
        assertThat(String.join("|", burst.selection().arguments())).isEqualTo(arguments);
    }

    @ParameterizedTest
    @CsvSource({
        "/app/lock, /app/lock",
        "/app/queue/%d, /app/queue/",
        "/app/locks/694d7f%x/owner, /app/locks/",
        "/app/job-%d, /app/job-"
    })
    void keysThatComeAndGoNeitherProlongNorJoinABurst(String routine, String excluded) {
        for (int i = 0; i < 3000; i++) {
            put((i % 2 == 0 ? "/app/orders/" : "/app/users/") + i, "value");
        }
        var before = Map.copyOf(keys);
        var doomed = new ArrayDeque<>(keys.keySet());
        for (int second = 0; second < 200; second++, pass(1)) {
            takeAndRelease(routine.formatted(second));
            for (int i = 0; i < 100 && second >= 85 && !doomed.isEmpty(); i++) {
                delete(doomed.remove());
            }
        }

        MassDeletion burst = onlyAccident("/app/");

        assertThat(revived(burst)).isEqualTo(before);
        assertThat(Duration.between(burst.from(), burst.until())).hasSeconds(29);
        assertThat(burst.selection().arguments())
                .containsExactly("--deleted", "/app/", "--exclude", excluded);
    }

    @Test
    void lockThatWasTakenBeforeTheSearchedRangeIsRoutine() {
        List.of("/app/a", "/app/b", "/app/lock").forEach(key -> put(key, "value"));
        history.clear();
        delete("/app/lock");
        delete("/app/a");
        takeAndRelease("/app/lock");
        delete("/app/b");
        takeAndRelease("/app/lock");

        assertThat(revived(onlyAccident("/app/"))).containsOnlyKeys("/app/a", "/app/b");
    }

    @Test
    void oldKeysAreNotRoutineAmongShortLivedKeysOfTheSameForm() {
        put("/jobs/1", "old");
        put("/jobs/2", "old");
        for (int second = 0; second < 120; second++, pass(1)) {
            takeAndRelease("/jobs/" + (500 + second));
        }
        delete("/jobs/1");
        takeAndRelease("/jobs/900");
        delete("/jobs/2");

        assertThat(revived(onlyAccident(""))).containsOnlyKeys("/jobs/1", "/jobs/2");
    }

    @Test
    void oneRequestAcrossPrefixesIsOneBurst() {
        List.of("/a/1", "/b/1", "c").forEach(key -> put(key, "value"));
        deletePrefix("");

        assertThat(revived(onlyAccident(""))).containsOnlyKeys("/a/1", "/b/1", "c");
    }

    @Test
    void smallTransactionsFormOneBurstAndLargeOnesDoNot() {
        for (int i = 0; i < 30; i++) {
            put("/app/%d/%d".formatted(i / 10, i), "value");
        }
        for (int i = 0; i < 10; i += 2) {
            delete("/app/0/" + i, "/app/0/" + (i + 1));
        }
        deletePrefix("/app/1/");
        deletePrefix("/app/2/");

        assertThat(search(""))
                .extracting(burst -> burst.revisions().count())
                .containsExactly(5L, 1L, 1L);
    }

    @Test
    void prefixStaysWithinTheSearchedKeys() {
        List.of("/app/order-1", "/app/other", "/app/order-2").forEach(key -> put(key, "value"));
        deletePrefix("/app/");

        assertThat(revived(onlyAccident("/app/order")))
                .containsExactly(entry("/app/order-1", "value"), entry("/app/order-2", "value"));
    }

    @Test
    void everyBurstCountsExactlyTheDeletionsThatItSelects() {
        List<String> prefixes = List.of("", "k", "/", "/app/", "/app/a/", "/app/lock", "/b/c/");
        for (int seed = 0; seed < 50; seed++) {
            var random = new Random(seed);
            keys.clear();
            history.clear();
            for (int step = 0; step < 600; step++, pass(random.nextInt(3))) {
                String prefix = prefixes.get(random.nextInt(prefixes.size()));
                String key = prefix + (char) ('g' + random.nextInt(8)) + random.nextInt(3);
                if (random.nextInt(40) == 0) {
                    deletePrefix(prefix);
                } else if (keys.containsKey(key)) {
                    delete(key);
                } else if (random.nextInt(4) == 0) {
                    takeAndRelease(prefix + "q" + step);
                } else {
                    put(key, "value");
                }
            }

            var unlisted = new ArrayList<>(history);
            unlisted.removeIf(change -> change.kind() != KeyEvent.Kind.DELETED);
            for (MassDeletion burst : search("")) {
                assertThat(selected(burst)).as("seed %d", seed).hasSize((int) burst.deletions());
                unlisted.removeAll(selected(burst));
            }
            assertThat(unlisted).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void oldKeysThatAreDeletedAtTheStartOfASearchAreNotRoutine() {
        for (int i = 0; i < 20; i++) {
            keys.put("/app/orders/" + i, "old");
        }
        for (int i = 0; i < 20; i++) {
            delete("/app/orders/" + i);
            takeAndRelease("/app/orders/" + (100 + i));
            pass(1);
        }

        assertThat(revived(onlyAccident("/app/")).values()).filteredOn("old"::equals).hasSize(20);
    }

    @Test
    void aSeriesCoversTheBurstsBeyondTheLimit() {
        for (int key = 0; key < 2000; key++) {
            put("/app/tenant-%d/%d".formatted(key % 100, key), "old");
        }
        pass(100);
        for (int tenant = 0; tenant < 100; tenant++) {
            deletePrefix("/app/tenant-%d/".formatted(tenant));
            pass(1);
        }
        var detector =
                MassDeletionDetector.listing(
                        new KeyScope.Prefix(new byte[0]), Duration.ofSeconds(10), 1, 50);
        history.forEach(detector::change);

        assertThat(detector.found()).hasSize(50);
        assertThat(revived(detector.largestSeries().orElseThrow().all())).hasSize(2000);
    }
}
