package dev.quorate.restore.keys;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;

/// Tests concurrent changes between the comparison and the write.
class KeyRestorerTest {
    @TempDir private Path root;

    private record FakeCluster(Map<ByteBuffer, Entry> keys) implements KeyRestorer.TargetCluster {
        void put(byte[] key, byte[] value) {
            keys.put(ByteBuffer.wrap(key), new Entry(key, value, 7, 7, 1, 0));
        }

        @Override
        public Optional<Entry> find(byte[] key) {
            return Optional.ofNullable(keys.get(ByteBuffer.wrap(key)));
        }

        @Override
        public boolean putUnlessChanged(byte[] key, byte[] value, long modRevision) {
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
        var living = new FakeCluster(new ConcurrentHashMap<>());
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
}
