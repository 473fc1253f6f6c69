package dev.quorate.restore.verify;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import dev.quorate.KeyText;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.etcd.grpc.KeyValueClient.Entry;
import dev.quorate.manager.etcd.grpc.RangeReader;
import dev.quorate.restore.keys.BackupKeys;

import io.etcd.jetcd.api.KeyValue;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests that every difference between a restored cluster and the backup is detected.
class KeyVerifierTest {
    private static final long REVISION = 1020;

    @TempDir private Path root;
    private final List<Entry> served = new ArrayList<>();
    private final List<Integer> ranges = new CopyOnWriteArrayList<>();
    private SnapshotFile base;

    /// @param ranges receives the number of keys in each range that is read
    private record Living(List<Entry> keys, List<Integer> ranges) implements KeyVerifier.Served {

        @Override
        public void forEach(byte[] first, byte[] end, long revision, RangeReader.Visitor visitor) {
            assertThat(revision).isEqualTo(REVISION);
            var range =
                    keys.stream()
                            .filter(held -> Arrays.compareUnsigned(held.key(), first) >= 0)
                            .filter(held ->
                                    end.length == 0 || Arrays.compareUnsigned(held.key(), end) < 0)
                            .toList();
            ranges.add(range.size());
            for (Entry held : range) {
                byte[] encoded =
                        KeyValue.newBuilder()
                                .setKey(ByteString.copyFrom(held.key()))
                                .setValue(ByteString.copyFrom(held.value()))
                                .setCreateRevision(held.createRevision())
                                .setModRevision(held.modRevision())
                                .setVersion(held.version())
                                .setLease(held.lease())
                                .build()
                                .toByteArray();
                visitor.visit(encoded, 0, encoded.length);
            }
        }
    }

    @BeforeEach
    void serveBackupKeysInAnotherOrder() throws Exception {
        var source = new SmallEtcd(new Random(1));
        for (int i = 0; i < 20; i++) {
            source.write(Instant.EPOCH, "value " + i + "x".repeat(800_000));
        }
        base = SnapshotFile.open(Files.write(root.resolve("db"), source.snapshot()));
        BackupKeys.select(Rebuild.from(base), KeyScope.all())
                .forEach(key ->
                        served.addFirst(
                                new Entry(
                                        key.key(),
                                        key.value(),
                                        key.createRevision(),
                                        key.modRevision(),
                                        key.version(),
                                        key.lease())));
    }

    @AfterEach
    void close() throws Exception {
        base.close();
    }

    private KeyVerifier.Comparison compare() throws Exception {
        return new KeyVerifier(Rebuild.from(base), new Living(served, ranges), REVISION).compare();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void reportsNoProblemWhenAllKeysMatch() throws Exception {
        var found = compare();

        assertThat(found.problem()).isEmpty();
        assertThat(found.keys()).isEqualTo(served.size()).isGreaterThan(1);
    }

    @Test
    void detectsDifferenceInAnyField() throws Exception {
        var right = served.getFirst();
        var key = right.key();
        var value = right.value();
        long created = right.createRevision();
        long changed = right.modRevision();
        long version = right.version();
        long lease = right.lease();

        for (var other :
                List.of(
                        new Entry(bytes("extra"), value, created, changed, version, lease),
                        new Entry(key, bytes("another"), created, changed, version, lease),
                        new Entry(key, value, created + 1, changed, version, lease),
                        new Entry(key, value, created, changed + 1, version, lease),
                        new Entry(key, value, created, changed, version + 1, lease),
                        new Entry(key, value, created, changed, version, lease + 1))) {
            served.set(0, other);

            var found = compare();

            assertThat(found.problem()).as(other.toString()).isPresent();
            assertThat(found.differing()).isEqualTo(KeyText.of(key));
        }
    }

    @Test
    void detectsMissingKey() throws Exception {
        var missing = served.removeFirst();

        var found = compare();

        assertThat(found.problem()).isPresent();
        assertThat(found.differing()).isEqualTo(KeyText.of(missing.key()));
    }

    @Test
    void readsEachKeyOnceInShortRanges() throws Exception {
        compare();

        assertThat(ranges).allMatch(keys -> keys <= served.size() / 2);
        assertThat(ranges.stream().mapToInt(keys -> keys).sum()).isEqualTo(served.size());
    }

    @Test
    void detectsExtraKeyBeforeBetweenAndAfterTheRanges() throws Exception {
        var extras = new ArrayList<>(List.of(new byte[] {0}, new byte[] {-1, -1}));
        served.forEach(held -> extras.add(Arrays.copyOf(held.key(), held.key().length + 1)));
        for (var extra : extras) {
            served.add(new Entry(extra, bytes("value"), 7, 7, 1, 0));

            assertThat(compare().problem()).as(KeyText.of(extra)).isPresent();
            served.removeLast();
        }
    }

    @Test
    void detectsExtraKey() throws Exception {
        served.add(new Entry(bytes("extra"), bytes("value"), 7, 7, 1, 0));

        var found = compare();

        assertThat(found.problem()).isPresent();
        assertThat(found.differing()).contains("not in the backup");
    }
}
