package dev.quorate.tests.local.rescue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.manager.etcd.proto.DefragmentRequest;
import dev.quorate.manager.etcd.proto.HashRequest;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.tests.support.Directories;
import dev.quorate.tests.support.EtcdProcess;
import dev.quorate.tests.support.UnmanagedEtcd;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// The undamaged data directories of a real cluster that was killed with SIGKILL. Each also holds
/// `earlier.db`, a copy of its database from before the last raft snapshot.
///
/// @param truth what the cluster serves when it restarts on these directories
record KilledCluster(
        Workload workload,
        String version,
        List<Path> directories,
        ServedState truth,
        KeyHistory history) {
    private static final Map<List<Object>, KilledCluster> SHARED = new HashMap<>();

    static KilledCluster of(Workload workload, String version) throws Exception {
        return of(workload, version, 1);
    }

    /// Returns a cluster that all tests in this JVM share.
    static synchronized KilledCluster of(Workload workload, String version, int members)
            throws Exception {
        var key = List.<Object>of(workload, version, members);
        var cluster = SHARED.get(key);
        if (cluster == null) {
            var root = Files.createTempDirectory("killed-cluster");
            Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(root)));
            cluster = create(workload, version, members, root);
            SHARED.put(key, cluster);
        }
        return cluster;
    }

    /// Copies the data directory of a member, counted from 0, to a new directory.
    Path copy(int member, Path target) throws IOException {
        return Directories.copy(directories.get(member), target);
    }

    private static KilledCluster create(Workload workload, String version, int members, Path root)
            throws Exception {
        // The database commits by count instead of by time, so that it always lags behind the log.
        var flags =
                new ArrayList<>(
                        List.of(
                                "--snapshot-count=1000",
                                "--max-wals=2",
                                "--backend-batch-interval=1h",
                                "--backend-batch-limit=300"));
        flags.addAll(
                members == 1
                        ? List.of("--heartbeat-interval=20", "--election-timeout=200")
                        : List.of("--election-timeout=3000"));
        var history = new KeyHistory();
        try (var etcd =
                UnmanagedEtcd.start(
                        version,
                        root.resolve("running"),
                        members,
                        UnmanagedEtcd.Transport.PLAIN,
                        flags.toArray(String[]::new))) {
            var channel = connect(etcd.member(1));
            try {
                writeAndKill(workload, etcd, channel, history);
                var directories = new ArrayList<Path>();
                for (var member : etcd.members()) {
                    directories.add(
                            Directories.copy(member.dataDirectory(), root.resolve(member.name())));
                }
                restart(etcd, channel, history);
                var truth = ServedState.read(channel);
                history.awaitRevision(truth.revision());
                assertThat(history.at(truth.revision()).equals(truth.keys()))
                        .as("the watch saw every change")
                        .isTrue();
                return new KilledCluster(workload, version, directories, truth, history);
            } finally {
                channel.shutdownNow();
            }
        } finally {
            delete(root.resolve("running"));
        }
    }

    private static void writeAndKill(
            Workload workload, UnmanagedEtcd etcd, ManagedChannel channel, KeyHistory history)
            throws Exception {
        var writer = new LoadWriter(channel, history, workload);
        var young = workload == Workload.YOUNG;
        history.follow(channel);
        writer.createConstantKeys(young ? 500 : 2_500);
        writer.write(1_000);
        if (!young) {
            writer.fillLogFile();
            writer.write(2_000);
            writer.fillLogFile();
            // etcd purges log files when it starts, and then only every 30s.
            restart(etcd, channel, history);
            for (var member : etcd.members()) {
                var first =
                        member.dataDirectory()
                                .resolve("member/wal/%016x-%016x.wal".formatted(0, 0));
                await("the purge of " + first)
                        .atMost(Duration.ofMinutes(1))
                        .until(() -> Files.notExists(first));
            }
        }
        for (var member : etcd.members()) {
            member.freeze();
            Files.copy(
                    member.dataDirectory().resolve("member/snap/db"),
                    member.dataDirectory().resolve("earlier.db"));
            member.thaw();
        }
        writer.write(1_200);
        // Ending 500 entries after a raft snapshot leaves room for damage between the two.
        var files = new MemberFiles(etcd.member(1).dataDirectory());
        for (var last = files.raftSnapshots().getLast();
                last.equals(files.raftSnapshots().getLast()); ) {
            writer.write(LoadWriter.ROUND);
        }
        writer.write(400);
        var maintenance =
                MaintenanceGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
        if (workload == Workload.DEFRAG) {
            maintenance.defragment(DefragmentRequest.getDefaultInstance());
        }
        for (var i = 0; i < 2; i++) {
            // Hash forces a commit of the database.
            maintenance.hash(HashRequest.getDefaultInstance());
            writer.finish(writer.startRound());
        }
        if (etcd.members().size() == 1) {
            writer.startLastRound().get(LoadWriter.ROUND / 4).get();
        } else {
            // With requests in flight, the truth would depend on the next election.
            etcd.awaitReady();
        }
        etcd.members().forEach(EtcdProcess::kill);
    }

    private static void restart(UnmanagedEtcd etcd, ManagedChannel channel, KeyHistory history)
            throws IOException {
        etcd.restartWith();
        channel.resetConnectBackoff();
        history.follow(channel);
    }

    static ManagedChannel connect(EtcdProcess member) {
        return NettyChannelBuilder.forAddress("127.0.0.1", member.endpoint().port())
                .usePlaintext()
                .maxInboundMessageSize(64 << 20)
                .build();
    }

    private static void delete(Path directory) {
        try {
            Directories.delete(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
