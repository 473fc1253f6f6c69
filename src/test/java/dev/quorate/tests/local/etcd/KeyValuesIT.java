package dev.quorate.tests.local.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.backup.snapshot.mvcc.KeyValue;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.etcd.grpc.KeyValueClient;
import dev.quorate.manager.etcd.grpc.PrefixClient;
import dev.quorate.manager.etcd.grpc.PrefixClient.Change;
import dev.quorate.manager.etcd.grpc.RangeReader;
import dev.quorate.manager.etcd.grpc.TestKeys;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.EtcdProcesses;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

@Tag("sampled")
class KeyValuesIT {
    static final List<String> VERSIONS = EtcdTestBinaries.VERSIONS;

    private static final Duration DEADLINE = Duration.ofSeconds(10);

    @ParameterizedTest
    @FieldSource("VERSIONS")
    void putsGetsCountsAndDeletesKeys(String version, @TempDir Path directory) throws Exception {
        try (var cluster = EtcdProcesses.start(EtcdTestBinaries.of(version), directory, 1);
                var keys = KeyValueClient.of(endpoints(cluster), cluster.tls(), DEADLINE)) {
            assertThat(TestKeys.count(keys, "")).isZero();
            var first = keys.put("a/1", bytes("one"));
            assertThat(keys.put("a/2", bytes("two"))).isEqualTo(first + 1);
            keys.put("b", bytes("three"));

            assertThat(TestKeys.get(keys, "a/1")).contains(bytes("one"));
            assertThat(TestKeys.get(keys, "a/3")).isEmpty();
            assertThat(TestKeys.count(keys, "a/")).isEqualTo(2);
            assertThat(TestKeys.count(keys, "")).isEqualTo(3);
            assertThat(keys.delete("a/1")).isTrue();
            assertThat(keys.delete("a/1")).isFalse();
            assertThat(TestKeys.count(keys, "a/")).isEqualTo(1);
            assertThat(cluster.etcdctl(cluster.member(1), "get", "b", "--print-value-only"))
                    .isEqualTo("three\n");
            var held = keys.find(bytes("b")).orElseThrow();
            assertThat(putUnlessChanged(keys, "b", "late", held.modRevision() - 1)).isFalse();
            assertThat(putUnlessChanged(keys, "b", "four", held.modRevision())).isTrue();
            assertThat(putUnlessChanged(keys, "b", "five", 0)).isFalse();
            assertThat(putUnlessChanged(keys, "c", "six", 0)).isTrue();
            assertThat(TestKeys.get(keys, "b")).contains(bytes("four"));
        }
    }

    @Test
    void readsAllKeysPageByPage(@TempDir Path directory) throws Exception {
        try (var cluster = EtcdProcesses.start(EtcdTestBinaries.of("3.6.18"), directory, 1);
                var keys = KeyValueClient.of(endpoints(cluster), cluster.tls(), DEADLINE);
                var ranges =
                        new RangeReader(endpoints(cluster).getFirst(), cluster.tls(), DEADLINE)) {
            for (int i = 0; i < 300; i++) {
                keys.put("k/%03d".formatted(i), bytes("v" + i));
            }
            long revision = 0;
            for (int i = 0; i < 70; i++) {
                revision = keys.put("large/%02d".formatted(i), new byte[1 << 20]);
            }
            keys.delete("k/000");
            var seen = new ArrayList<String>();

            ranges.forEach(
                    new byte[0],
                    new byte[0],
                    revision,
                    (page, offset, length) -> seen.add(keyOf(page, offset, length)));

            assertThat(seen).hasSize(370).isSorted().startsWith("k/000").endsWith("large/69");

            seen.clear();
            ranges.forEach(
                    bytes("k/001"),
                    bytes("k/003"),
                    revision,
                    (page, offset, length) -> seen.add(keyOf(page, offset, length)));

            assertThat(seen).containsExactly("k/001", "k/002");
        }
    }

    @Test
    void readsThePagesOfAPrefix(@TempDir Path directory) throws Exception {
        try (var cluster = EtcdProcesses.start(EtcdTestBinaries.of("3.6.18"), directory, 1);
                var client =
                        new PrefixClient(
                                KeyValueClient.of(endpoints(cluster), cluster.tls(), DEADLINE),
                                "p/")) {
            var names = IntStream.range(0, 700).mapToObj("%03d"::formatted).toList();
            for (var some : names.stream().gather(Gatherers.windowFixed(100)).toList()) {
                client.commit(
                        List.of(),
                        some.stream()
                                .<Change>map(name -> new Change.Put(name, bytes(name), 0))
                                .toList());
            }

            var found = client.range("001", "699", true).entries();

            assertThat(found.keySet()).containsExactlyElementsOf(names.subList(1, 699));
            found.forEach((name, entry) -> assertThat(entry.value()).isEqualTo(bytes(name)));
        }
    }

    @Test
    void callsToFrozenOrUnreachableMemberFail(@TempDir Path directory) throws Exception {
        var deadline = Duration.ofSeconds(2);
        try (var cluster = EtcdProcesses.start(EtcdTestBinaries.of("3.6.18"), directory, 1);
                var keys = KeyValueClient.of(endpoints(cluster), cluster.tls(), deadline);
                var unreachable =
                        KeyValueClient.of(
                                List.of(new Endpoint("127.0.0.1", TestPorts.free())),
                                cluster.tls(),
                                deadline)) {
            keys.put("a", bytes("one"));
            cluster.member(1).freeze();

            assertThatThrownBy(() -> TestKeys.get(keys, "a"))
                    .isInstanceOfSatisfying(
                            EtcdException.class,
                            e -> assertThat(e.kind()).isEqualTo(EtcdException.Kind.DEADLINE));
            assertThatThrownBy(() -> unreachable.put("a", bytes("two")))
                    .isInstanceOfSatisfying(
                            EtcdException.class,
                            e -> assertThat(e.kind()).isEqualTo(EtcdException.Kind.UNREACHABLE))
                    .hasMessageContaining("Connection refused");
        }
    }

    private static List<Endpoint> endpoints(EtcdProcesses cluster) {
        return cluster.members().stream().map(EtcdProcess::endpoint).toList();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String keyOf(byte[] page, int offset, int length) {
        try {
            return new String(
                    KeyValue.decode(Arrays.copyOfRange(page, offset, offset + length)).key(),
                    StandardCharsets.UTF_8);
        } catch (SnapshotException invalid) {
            throw new AssertionError(invalid);
        }
    }

    private static boolean putUnlessChanged(KeyClient keys, String key, String value, long revision)
            throws Exception {
        return keys.writeUnlessChanged(
                        List.of(
                                new KeyClient.Write(
                                        bytes(key), Optional.of(bytes(value)), revision)))
                .isPresent();
    }
}
