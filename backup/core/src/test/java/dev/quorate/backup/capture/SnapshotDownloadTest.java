package dev.quorate.backup.capture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.capture.SnapshotDownload.Downloaded;
import dev.quorate.backup.snapshot.SnapshotBuilder;
import dev.quorate.backup.snapshot.mvcc.SmallEtcd;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.spec.codec.SpecReader;
import dev.quorate.manager.spec.value.MemberId;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/// Tests downloads from members that have corrupt data but appear healthy.
class SnapshotDownloadTest {
    private final SmallEtcd data = new SmallEtcd(new Random(1));
    @TempDir private Path root;
    private Path file;
    private final Set<String> damaged = new HashSet<>();
    private final SnapshotBuilder records = SnapshotBuilder.empty();
    private final SnapshotDownload download =
            new SnapshotDownload(
                    new SpecReader(Path.of("/store"))
                            .readStored(
                                    "spec",
                                    "{apiVersion: quorate.dev/v1, kind: EtcdCluster, metadata:"
                                        + " {name: c}, spec: {version: 3.6.16, members: 1, hosts:"
                                        + " [{name: h1, address: 127.0.0.1, local: true,"
                                        + " clientPort: 2379, peerPort: 2380, dataDir:"
                                        + " /data/h1}]}}")
                            .orThrow(),
                    members(),
                    InstantSource.system(),
                    TransferListener.none());

    @BeforeEach
    void write() {
        file = root.resolve("snapshot.db");
        for (int i = 0; i < 5; i++) {
            data.write(Instant.EPOCH, "value-" + i);
        }
    }

    /// Tries `c-2`, `c-3` and then the leader `c-1`.
    private Downloaded download(Set<String> whereDamaged) throws IOException, InterruptedException {
        damaged.addAll(whereDamaged);
        return download.to(
                file,
                SourceSelector.order(HealthyClusterView.withErrors(), "c"),
                snapshot -> {
                    download.verify(snapshot);
                    return snapshot;
                });
    }

    private Etcd members() {
        return (Etcd)
                Proxy.newProxyInstance(
                        Etcd.class.getClassLoader(),
                        new Class<?>[] {Etcd.class},
                        (_, method, arguments) -> {
                            var host = ((Endpoint) arguments[0]).address();
                            return switch (method.getName()) {
                                case "members" ->
                                        new MemberList(7, new MemberId(1), 1, true, List.of());
                                case "probe" ->
                                        new EndpointProbe(
                                                Optional.of(status()), true, true, List.of(), "");
                                case "snapshot" ->
                                        stream((OutputStream) arguments[1], damaged.contains(host));
                                default ->
                                        throw new AssertionError(
                                                "unexpected call: " + method.getName());
                            };
                        });
    }

    private EndpointProbe.Status status() {
        return new EndpointProbe.Status(
                7,
                new MemberId(1),
                Optional.empty(),
                false,
                1,
                9,
                9,
                data.revision(),
                "3.6.16",
                "3.6.0",
                1,
                1,
                List.of());
    }

    private long stream(OutputStream sink, boolean damaged) throws IOException {
        var bytes = data.snapshot(records);
        if (damaged) {
            bytes[bytes.length / 2] ^= 1;
        }
        sink.write(bytes);
        return bytes.length;
    }

    @Test
    void skipsMemberWithCorruptPage() throws Exception {
        var downloaded = download(Set.of("10.0.0.2"));

        assertThat(downloaded.source().name()).isEqualTo("c-3");
        assertThat(downloaded.revision()).isEqualTo(data.revision());
        assertThat(download.warnings())
                .singleElement()
                .asString()
                .contains("c-2", "is corrupt", "quorate member replace c-2 -c c");
        assertThat(download.corruptSource().orElseThrow().remedy().text())
                .contains("quorate member replace c-2 -c c");
        assertThat(downloaded.members())
                .extracting(seen -> seen.member().label())
                .containsExactly("c-3", "c-1", "c-2");
    }

    @Test
    void doesNotBlameAMemberForTheFormatOfAnUnknownVersion() {
        records.record("meta", "storageVersion", SnapshotBuilder.utf8("3.99.0"))
                .record("meta", "term", new byte[3]);

        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> download(Set.of()))
                .satisfies(refusal ->
                        assertThat(refusal.code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION));
        assertThat(download.corruptSource()).isEmpty();
    }

    @Test
    void failsWhenAllMembersAreCorrupt() {
        assertThatExceptionOfType(OperatorException.class)
                .isThrownBy(() -> download(Set.of("10.0.0.1", "10.0.0.2", "10.0.0.3")))
                .satisfies(problem -> {
                    assertThat(problem.code()).isEqualTo(ErrorCode.SNAPSHOT_CORRUPT);
                    assertThat(problem.remedy().text()).contains("quorate member replace c-2");
                });
        assertThat(file).doesNotExist();
    }
}
