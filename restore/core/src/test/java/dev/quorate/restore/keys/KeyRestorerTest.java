package dev.quorate.restore.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests changes and failures after the comparison.
class KeyRestorerTest {
    @TempDir private Path root;

    private record FakeCluster(Map<ByteBuffer, Entry> keys, AtomicInteger writesLeft)
            implements KeyRestorer.TargetCluster {
        void put(byte[] key, byte[] value) {
            keys.put(ByteBuffer.wrap(key), new Entry(key, value, 7, 7, 1, 0));
        }

        @Override
        public Optional<Entry> find(byte[] key) {
            return Optional.ofNullable(keys.get(ByteBuffer.wrap(key)));
        }

        @Override
        public boolean putUnlessChanged(byte[] key, byte[] value, long modRevision)
                throws EtcdException {
            if (writesLeft.getAndDecrement() <= 0) {
                throw new EtcdException(EtcdException.Kind.UNREACHABLE, "connection refused");
            }
            put(key, value);
            return true;
        }
    }

    @Test
    void doesNotRecreateKeyDeletedAfterComparison() throws Exception {
        var source = new SmallEtcd(new Random(1));
        for (int i = 0; i < 20; i++) {
            source.write(Instant.EPOCH, "value " + i);
        }
        var living = new FakeCluster(new ConcurrentHashMap<>(), new AtomicInteger(1));
        try (var base = SnapshotFile.open(Files.write(root.resolve("db"), source.snapshot()))) {
            var kept = new BackupKeys(Rebuild.from(base), KeyScope.all());
            kept.forEach(key -> living.put(key.key(), key.value()));
            var keys = List.copyOf(living.keys().keySet());
            var missing = keys.getFirst();
            var released = keys.getLast();
            var back = new KeyRestorer(kept, living);

            living.keys().remove(missing);
            var survey = back.diff();
            living.keys().remove(released);
            var outcome = back.write(survey, OnConflict.FAIL);

            assertThat(outcome).isEqualTo(new KeyRestorer.Outcome(1, keys.size() - 2, 0, 1));
            assertThat(living.keys()).containsKey(missing).doesNotContainKey(released);
        }
    }

    @Test
    void writesAKeyThatHadALeaseOnlyIfItIsSelectedByName() throws Exception {
        var snapshot =
                SnapshotBuilder.empty()
                        .record(
                                "key",
                                SnapshotBuilder.revision(2, 0),
                                SnapshotBuilder.keyValue("app/lock", 2, 2, 1, "holder", 7),
                                0)
                        .put(3, 0, "app/setting", 3, 1, "on");
        var lock = SnapshotBuilder.utf8("app/lock");
        var cluster = new FakeCluster(new ConcurrentHashMap<>(), new AtomicInteger(2));
        try (var base = SnapshotFile.open(snapshot.build().write(root))) {
            var prefix =
                    new KeyRestorer(new BackupKeys(Rebuild.from(base), KeyScope.all()), cluster);
            var diff = prefix.diff();

            assertThat(diff.leftOut()).containsExactly("app/lock");
            assertThat(diff.writes(OnConflict.OVERWRITE)).isOne();
            assertThat(prefix.write(diff, OnConflict.OVERWRITE).written()).isOne();
            assertThat(cluster.find(lock)).isEmpty();

            var named =
                    new KeyRestorer(
                            new BackupKeys(Rebuild.from(base), new KeyScope.Key(lock)), cluster);
            assertThat(named.diff().leftOut()).isEmpty();
            assertThat(named.write(named.diff(), OnConflict.FAIL).written()).isOne();

            cluster.put(lock, SnapshotBuilder.utf8("another holder"));
            assertThat(prefix.diff().different().examples()).isEmpty();
        }
    }

    @Test
    void writesTheRemainingBatchesWhenRerunAfterAnOutage() throws Exception {
        var snapshot = SnapshotBuilder.empty();
        for (int revision = 2; revision < 602; revision++) {
            snapshot.put(revision, 0, "key-" + revision, revision, 1, "key-" + revision);
        }
        var cluster = new FakeCluster(new ConcurrentHashMap<>(), new AtomicInteger(300));
        try (var base = SnapshotFile.open(snapshot.build().write(root))) {
            var restorer =
                    new KeyRestorer(new BackupKeys(Rebuild.from(base), KeyScope.all()), cluster);

            assertThatThrownBy(() -> restorer.write(restorer.diff(), OnConflict.FAIL))
                    .isInstanceOf(EtcdException.class);
            cluster.writesLeft().set(300);

            assertThat(restorer.write(restorer.diff(), OnConflict.FAIL))
                    .isEqualTo(new KeyRestorer.Outcome(300, 300, 0, 0));
            assertThat(cluster.keys().values())
                    .hasSize(600)
                    .allMatch(entry -> Arrays.equals(entry.key(), entry.value()));
        }
    }
}
