package dev.quorate.tests.local.restores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.BucketCursor;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.io.Sha256;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.apply.RestoredData.Target;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.install.RestoreTool.Input;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/// Compares the data directories that Quorate completes with those that etcd's tool makes alone.
class MembershipRecordsIT {
    private static final String DATABASE = "member/snap/db";

    @TempDir private Path directory;

    @ParameterizedTest
    @FieldSource("dev.quorate.tests.support.EtcdTestBinaries#SUPPORTED")
    void dataEqualsTheFullOutputOfTheRestoreTool(String version) throws Exception {
        try (var etcd = UnmanagedEtcd.start(version, directory, 1, UnmanagedEtcd.Transport.PLAIN)) {
            Path rebuilt = rebuild(snapshotWithHistory(etcd));
            EtcdProcess member = etcd.member(1);
            member.kill();
            EtcdBinaries binaries =
                    EtcdReleases.on(Machine.current())
                            .findMinor(EtcdVersion.parse(etcd.programs().version()))
                            .orElseThrow();
            var self = new Peer(member.name(), member.peerUrl());
            List<Peer> three =
                    List.of(
                            self,
                            new Peer("b", "http://127.0.0.1:1"),
                            new Peer("c", "http://127.0.0.1:2"));

            List<Path> copied = prepare(binaries, rebuilt, Input.REBUILT, three);
            for (int i : List.of(0, 2)) {
                Path full =
                        new EtcdutlRestore(binaries, rebuilt)
                                .prepare(
                                        three.get(i).member(),
                                        cluster(three),
                                        directory.resolve("full"));
                assertThat(records(copied.get(i))).isEqualTo(records(full));
                assertThat(otherFiles(copied.get(i))).isEqualTo(otherFiles(full));
            }

            Path moved = prepare(binaries, rebuilt, Input.DISPOSABLE, List.of(self)).getFirst();
            // The tested 3.4 has no HashKV at the compaction revision.
            assertThat(Files.exists(rebuilt))
                    .as("whether the file is kept for a comparison of the keys")
                    .isEqualTo(version.startsWith("3.4."));
            Directories.delete(member.dataDirectory());
            Files.move(moved, member.dataDirectory());
            member.start();
            etcd.awaitReady();
            etcd.etcdctl("put", "after", "restore");
            assertThat(etcd.etcdctl("get", "kept", "--print-value-only").strip()).isEqualTo("2");
            assertThat(etcd.etcdctl("member", "list").lines()).hasSize(1);
            member.kill();
            assertThat(records(member.dataDirectory())).isNotEmpty();
        }
    }

    /// The membership is too large for an inline bucket, and has a removed member.
    private Path snapshotWithHistory(UnmanagedEtcd etcd) throws Exception {
        String added =
                etcd.etcdctl("member", "add", "old", "--learner", "--peer-urls=http://127.0.0.1:3");
        etcd.etcdctl("member", "remove", added.strip().split("\\s+")[1]);
        etcd.etcdctl(
                "member",
                "add",
                "new",
                "--learner",
                "--peer-urls=http://" + "a".repeat(2000) + ":4");
        etcd.etcdctl("user", "add", "reader:secret");
        etcd.etcdctl("lease", "grant", "3600");
        etcd.etcdctl("put", "kept", "1");
        etcd.etcdctl("put", "kept", "2");
        etcd.etcdctl("put", "large", "x".repeat(50_000));
        etcd.etcdctl("compact", "--physical", "3");
        Path snapshot = directory.resolve("snapshot.db");
        etcd.etcdctl("snapshot", "save", snapshot.toString());
        return snapshot;
    }

    private Path rebuild(Path snapshot) throws Exception {
        try (var base = SnapshotFile.open(snapshot)) {
            return Rebuild.from(base).writeTo(directory.resolve("rebuilt.db")).file();
        }
    }

    private List<Path> prepare(EtcdBinaries binaries, Path file, Input input, List<Peer> peers)
            throws Exception {
        Path near = directory.resolve(input.name());
        return EtcdutlRestore.forSnapshot(binaries, file, input)
                .prepareAll(
                        peers.stream().map(peer -> new Target(peer.member(), near, false)).toList(),
                        cluster(peers));
    }

    private static NewCluster cluster(List<Peer> peers) {
        return new NewCluster(peers, new Incarnation("token"));
    }

    /// Verifies the database, including its free pages, and lists its buckets and records.
    private static List<String> records(Path data) throws Exception {
        var records = new ArrayList<String>();
        var hex = HexFormat.of();
        try (var file = SnapshotFile.open(data.resolve(DATABASE))) {
            assertThat(file.verify(TrailerRule.OPTIONAL))
                    .isInstanceOf(SnapshotVerdict.Intact.class);
            for (String bucket : file.buckets()) {
                BucketCursor cursor = file.bucket(bucket);
                records.add(bucket + " " + cursor.sequence());
                while (cursor.next()) {
                    records.add(hex.formatHex(cursor.key()) + "=" + hex.formatHex(cursor.value()));
                }
            }
        }
        return records;
    }

    /// Lists the log with its digest, and the Raft snapshot, whose members are in a random order.
    private static List<String> otherFiles(Path data) throws IOException {
        var files = new ArrayList<String>();
        try (Stream<Path> tree = Files.walk(data)) {
            for (Path file : tree.filter(Files::isRegularFile).sorted().toList()) {
                if (file.toString().endsWith(".snap")) {
                    files.add(data.relativize(file).toString());
                } else if (!file.endsWith(DATABASE)) {
                    files.add(data.relativize(file) + " " + Sha256.of(file));
                }
            }
        }
        return files;
    }
}
