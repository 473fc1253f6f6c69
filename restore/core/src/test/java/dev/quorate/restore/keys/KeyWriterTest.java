package dev.quorate.restore.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Tests plans, and the changes and failures between a plan and its writes.
class KeyWriterTest {
    @TempDir private Path root;

    private final MemoryKeys cluster = new MemoryKeys();

    /// A key space with etcd's conditional transactions.
    private static final class MemoryKeys implements LiveKeys {
        private final Map<String, KeyClient.Value> keys = new TreeMap<>();
        private final List<Integer> transactions = new ArrayList<>();
        private long revision = 1;
        private int keysMax = Integer.MAX_VALUE;
        private int transactionsMax = Integer.MAX_VALUE;

        long put(String key, String value, long lease) {
            keys.put(key, new KeyClient.Value(value.getBytes(UTF_8), ++revision, lease));
            return revision;
        }

        Map<String, String> values() {
            var values = new TreeMap<String, String>();
            keys.forEach((key, value) -> values.put(key, new String(value.bytes(), UTF_8)));
            return values;
        }

        @Override
        public List<Optional<KeyClient.Value>> read(List<byte[]> names) {
            requireSize(names.size());
            return names.stream().map(this::find).toList();
        }

        private Optional<KeyClient.Value> find(byte[] name) {
            return Optional.ofNullable(keys.get(new String(name, UTF_8)));
        }

        @Override
        public OptionalLong writeUnlessChanged(List<KeyClient.Write> writes) throws IOException {
            requireSize(writes.size());
            if (transactions.size() == transactionsMax) {
                throw new IOException("connection refused");
            }
            if (writes.stream()
                    .anyMatch(write ->
                            find(write.key()).map(KeyClient.Value::modRevision).orElse(0L)
                                    != write.modRevision())) {
                return OptionalLong.empty();
            }
            revision++;
            for (KeyClient.Write write : writes) {
                keys.compute(
                        new String(write.key(), UTF_8),
                        (_, _) ->
                                write.value()
                                        .map(bytes -> new KeyClient.Value(bytes, revision, 0))
                                        .orElse(null));
            }
            transactions.add(writes.size());
            return OptionalLong.of(revision);
        }

        private void requireSize(int size) {
            if (size > keysMax) {
                throw new TooLargeException(
                        new EtcdException(EtcdException.Kind.TOO_LARGE, "too many operations"));
            }
        }
    }

    private static WantedKey wanted(String key, @Nullable String value, long replaceable) {
        return new WantedKey(
                key.getBytes(UTF_8),
                Optional.ofNullable(value).map(text -> text.getBytes(UTF_8)),
                0,
                replaceable,
                false);
    }

    private static List<WantedKey> missing(int count, String value) {
        return IntStream.range(0, count).mapToObj(i -> wanted("key-" + i, value, 0)).toList();
    }

    private KeyPlan plan(List<WantedKey> keys) throws Exception {
        KeyPlan.Source source =
                visitor -> {
                    for (WantedKey key : keys) {
                        visitor.visit(key);
                    }
                };
        return KeyPlan.compare(source, KeyScope.all(), cluster, false, ScratchDirectory.at(root));
    }

    private KeyWriter writer() {
        return new KeyWriter(cluster, OnConflict.FAIL);
    }

    @ParameterizedTest
    @CsvSource({"SKIP, 3, theirs", "OVERWRITE, 4, old"})
    void writesASmallPlanInOneTransaction(OnConflict policy, int writes, String conflict)
            throws Exception {
        cluster.put("b/same", "old", 0);
        cluster.put("b/conflict", "theirs", 0);
        List<WantedKey> keys =
                List.of(
                        wanted("a/create", "old", 0),
                        wanted("a/update", "old", cluster.put("a/update", "bad", 0)),
                        wanted("a/delete", null, cluster.put("a/delete", "junk", 0)),
                        wanted("b/same", "old", WantedKey.NONE),
                        wanted("b/conflict", "old", 1));

        try (KeyPlan plan = plan(keys)) {
            assertThat(plan.summary().prefixes())
                    .containsExactly(
                            new KeySummary.PrefixCounts("a/", new ActionCounts(1, 1, 1, 0, 0, 0)),
                            new KeySummary.PrefixCounts("b/", new ActionCounts(0, 0, 0, 1, 1, 0)));
            assertThat(plan.summary().writes(OnConflict.FAIL)).isZero();
            assertThat(new KeyWriter(cluster, policy).write(plan).written()).isEqualTo(writes);
        }

        assertThat(cluster.transactions).containsExactly(writes);
        assertThat(cluster.values())
                .isEqualTo(
                        Map.of(
                                "a/create",
                                "old",
                                "a/update",
                                "old",
                                "b/same",
                                "old",
                                "b/conflict",
                                conflict));
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void rewritesTheSameValueToRemoveALease() throws Exception {
        try (KeyPlan plan =
                plan(List.of(wanted("durable", "same", cluster.put("durable", "same", 7))))) {
            assertThat(writer().write(plan).written()).isOne();
        }

        assertThat(cluster.keys.values()).extracting(KeyClient.Value::lease).containsExactly(0L);
    }

    @Test
    void leavesOutOnlyTheKeysThatChangedAfterThePlan() throws Exception {
        long revision = cluster.put("released", "bad", 0);
        List<WantedKey> keys =
                List.of(
                        wanted("missing", "old", 0),
                        wanted("taken", "old", 0),
                        wanted("released", "old", revision),
                        wanted("came-and-went", "old", 0));

        try (KeyPlan plan = plan(keys)) {
            cluster.put("taken", "theirs", 0);
            cluster.keys.remove("released");
            KeyWriter writer =
                    writer().leavingOut(key -> new String(key, UTF_8).equals("came-and-went"));
            assertThat(writer.write(plan)).isEqualTo(new KeyWriter.Outcome(1, 0, 3));
        }

        assertThat(cluster.values()).isEqualTo(Map.of("missing", "old", "taken", "theirs"));
    }

    @Test
    void canWriteNothingIfAKeyChangedAfterThePlan() throws Exception {
        try (KeyPlan plan = plan(missing(300, "old"))) {
            cluster.put("key-5", "theirs", 0);
            assertThat(writer().stoppingAtFirstChange().write(plan))
                    .isEqualTo(new KeyWriter.Outcome(0, 0, 1));
        }

        assertThat(cluster.transactions).isEmpty();
    }

    @Test
    void writesAKeyThatHadALeaseOnlyIfItIsSelectedByName() throws Exception {
        var lock = new BackupKey("lock".getBytes(UTF_8), "holder".getBytes(UTF_8), 2, 2, 1, 7);

        try (KeyPlan prefix = plan(List.of(WantedKey.of(lock, KeyScope.all())));
                KeyPlan named = plan(List.of(WantedKey.of(lock, new KeyScope.Key(lock.key()))))) {
            assertThat(new KeyWriter(cluster, OnConflict.OVERWRITE).write(prefix).written())
                    .isZero();
            assertThat(writer().write(named).written()).isOne();
        }
    }

    @Test
    void beginsWithTheDefaultLimitsAndHalvesARefusedTransaction() throws Exception {
        try (KeyPlan large = plan(missing(4, "x".repeat(500 << 10)))) {
            writer().write(large);
        }
        assertThat(cluster.transactions).containsExactly(3, 1);

        cluster.keys.clear();
        cluster.transactions.clear();
        cluster.keysMax = 50;
        try (KeyPlan many = plan(missing(140, "old"))) {
            writer().write(many);
        }
        assertThat(cluster.transactions).containsExactly(32, 32, 32, 32, 12);
    }

    @Test
    void writesTheRemainingKeysWhenRerunAfterAnOutage() throws Exception {
        cluster.transactionsMax = 2;
        try (KeyPlan plan = plan(missing(600, "old"))) {
            assertThatThrownBy(() -> writer().write(plan)).hasMessage("connection refused");
        }

        cluster.transactionsMax = Integer.MAX_VALUE;
        try (KeyPlan plan = plan(missing(600, "old"))) {
            assertThat(writer().write(plan).written()).isEqualTo(600 - 256);
        }
        assertThat(cluster.values()).hasSize(600);
    }
}
