package dev.quorate.tests.local.inspection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.local.inspection.RevertSite.Mishap;
import dev.quorate.tests.local.inspection.RevertSite.Write;
import dev.quorate.tests.support.CommandRun;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/// The clients of a cluster and its routine maintenance. It reports every change to a
/// [RevertModel].
final class RevertWorkload {
    static final List<String> PREFIXES =
            List.of("/app/config/", "/app/orders/", "/app/queue/", "/app/locks/", "/other/");

    final RevertModel model = new RevertModel();

    private final RevertSite site;
    private final RandomGenerator random;
    private final Deque<Long> leases = new ArrayDeque<>();
    private Instant observedAt;
    private long compacted;
    private int serial;

    RevertWorkload(RevertSite site, RandomGenerator random) {
        this.site = site;
        this.random = random;
        this.observedAt = site.now();
    }

    /// Tells the model the changes since the last call.
    void observe(boolean byRevert) throws Exception {
        List<Write> writes = site.newWrites();
        Instant now = site.now();
        writes.forEach(
                write -> model.add(new RevertModel.Change(write, byRevert, observedAt, now)));
        observedAt = now;
    }

    private void write(RevertSite.Writer writer) throws Exception {
        // Only a revert writes outside this method.
        observe(true);
        writer.write();
        observe(false);
    }

    CommandRun quorate(String command) throws Exception {
        return site.run(
                PrintedCommands.words(command + " -c " + RevertSite.CLUSTER),
                Mishap.NONE,
                () -> {});
    }

    /// Creates or overwrites numbered keys.
    void fill(String prefix, int keys) throws Exception {
        putAll(IntStream.range(0, keys).mapToObj(i -> prefix + i).toList());
    }

    private void putAll(List<String> keys) throws Exception {
        for (List<String> batch :
                keys.stream().gather(Gatherers.windowFixed(site.operationsMax())).toList()) {
            var values = new TreeMap<String, Optional<String>>();
            batch.forEach(key -> values.put(key, Optional.of(value())));
            write(() -> site.commit(values));
        }
    }

    /// Some values are empty or repeat, so that keys return to earlier states by chance.
    private String value() {
        return random.nextInt(4) == 0 ? pick(List.of("", "on", "off")) : "value " + serial++;
    }

    private void put(String key) throws Exception {
        putAll(List.of(key));
    }

    private void delete(String key) throws Exception {
        write(() -> site.commit(Map.of(key, Optional.empty())));
    }

    void deletePrefix(String prefix) throws Exception {
        write(() -> site.deletePrefix(prefix));
    }

    private void putWithLease(String key) throws Exception {
        if (leases.isEmpty() || random.nextBoolean()) {
            leases.add(site.grantLease());
        }
        write(() -> site.putWithLease(key, value(), leases.getLast()));
    }

    /// Writes a value that the key has never had.
    void overwriteOneOf(List<String> keys) throws Exception {
        write(() -> site.commit(Map.of(pick(keys), Optional.of("meanwhile " + serial++))));
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private List<String> keysBelow(String prefix) {
        return model.keys().keySet().stream().filter(key -> key.startsWith(prefix)).toList();
    }

    /// Lets the good clients take some steps.
    void work(int steps) throws Exception {
        for (int step = 0; step < steps; step++) {
            switch (random.nextInt(12)) {
                case 0, 1 -> put("/app/config/" + random.nextInt(8));
                case 2 -> delete("/app/config/" + random.nextInt(8));
                case 3 -> put("/app/orders/new-" + serial++);
                case 4 -> put("/other/" + random.nextInt(4));
                case 5 -> put("/app/queue/%05d".formatted(serial++));
                case 6 -> {
                    List<String> queue = keysBelow("/app/queue/");
                    if (!queue.isEmpty()) {
                        delete(queue.getFirst());
                    }
                }
                case 7 -> putWithLease("/app/locks/" + random.nextInt(3));
                case 8 -> {
                    if (!leases.isEmpty()) {
                        write(() -> site.revokeLease(leases.remove()));
                    }
                }
                case 9 -> {
                    String key = "/app/config/" + random.nextInt(8);
                    put(key);
                    delete(key);
                }
                default -> site.pass(random.nextInt(1, 8));
            }
        }
    }

    /// Lets the bad script take a step.
    void doHarm() throws Exception {
        String prefix = pick(PREFIXES);
        List<String> keys = keysBelow(prefix);
        switch (random.nextInt(6)) {
            case 0 -> deletePrefix(random.nextBoolean() ? prefix : "/app/");
            case 1 -> putAll(keys);
            case 2 -> fill("/app/junk/", random.nextInt(1, 20));
            case 3 -> putWithLease("/app/config/" + random.nextInt(8));
            case 4 -> putAll(keysBelow("/app/orders/"));
            default -> {
                for (String key : keys.subList(0, Math.min(keys.size(), 12))) {
                    delete(key);
                    work(random.nextInt(2));
                }
            }
        }
    }

    /// Sometimes takes a snapshot, or compacts revisions that the backups have.
    void maintain() throws Exception {
        long revision = site.revision();
        boolean compacts = random.nextInt(3) == 0 && revision > compacted;
        if (random.nextInt(5) == 0 || (compacts && !site.hasDaemon())) {
            // A snapshot after a mass deletion is suspect, and exits with 3.
            assertThat(quorate("backup now --wait").exitCode()).isIn(0, 3);
        } else if (compacts) {
            site.awaitArchived(revision);
        }
        if (compacts) {
            site.compact(revision);
            compacted = revision;
        }
    }
}
