package dev.quorate.restore.rescue;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.bolt.SnapshotException;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DiskReserve;
import dev.quorate.manager.apply.RestoredData.NewCluster;
import dev.quorate.manager.host.FailureClassifier;
import dev.quorate.manager.host.HostFacts;
import dev.quorate.manager.host.local.OomScore;
import dev.quorate.manager.host.local.ScratchAccount;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.EtcdBinary;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.install.RestoreTool.Input;
import dev.quorate.restore.rescue.read.Bytes;
import dev.quorate.restore.rescue.read.Message;
import dev.quorate.restore.rescue.read.WalFile;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Lets a real etcd apply requests to a database (ADR 3).
///
/// The database is restored as one of two members, and the requests are appended to its log as
/// committed entries. The other member does not exist. So etcd applies them, but never becomes
/// leader: no lease expires and no client is served. It listens only on Unix sockets.
///
/// @param directory a private directory that does not exist yet
record ScratchEtcd(EtcdBinaries binaries, Path directory) {

    /// Kills etcd when standard input closes, so that it ends even if this process is killed.
    private static final String SUPERVISE =
            "exec 3<&0; (read -r line <&3; kill -9 $$) & exec \"$@\"";

    /// etcd takes the name of a socket from the host and port, relative to its working directory.
    private static final Peer SELF = new Peer("rescue", "unix://127.0.0.1:1");

    private static final Peer ABSENT = new Peer("absent", "unix://127.0.0.1:2");
    private static final String CLIENT_URL = "unix://127.0.0.1:3";

    /// The last request raises an alarm for this member ID. Unlike the consistent index of etcd
    /// 3.4, an alarm is always stored, and unlike a write it is never refused.
    private static final long MARK = 0x71756f72617465L;

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final Duration IDLE_MAX = Duration.ofMinutes(2);
    private static final int LOG_TAIL_BYTES = 256 << 10;

    /// Deletes `base`, and returns the resulting database file.
    Path replay(Path base, Stream<Bytes> requests) throws IOException, InterruptedException {
        var idleMax = IDLE_MAX.plusMinutes(Files.size(base) >> 30);
        var data =
                new EtcdutlRestore(binaries, base, /* unprivileged= */ true, Input.UNCHECKED)
                        .prepare(
                                SELF.member(),
                                new NewCluster(List.of(SELF, ABSENT), new Incarnation("rescue")),
                                directory);
        Files.delete(base);
        var alarm = new Message.Writer().number(1, 1).number(2, MARK).number(3, 1).toArray();
        var header = new Message.Writer().number(1, MARK).toArray();
        var mark = Bytes.of(new Message.Writer().bytes(10, alarm).bytes(100, header).toArray());
        WalFile.append(
                data.resolve("member/wal/0000000000000000-0000000000000000.wal"),
                Stream.concat(requests, Stream.of(mark)).iterator());
        var log = directory.resolve("etcd.log");
        var etcd =
                List.of(
                        binaries.verified(EtcdBinary.ETCD).toString(),
                        "--name=" + SELF.member(),
                        "--data-dir=" + data.toAbsolutePath(),
                        "--listen-peer-urls=" + SELF.peerUrl(),
                        "--initial-advertise-peer-urls=" + SELF.peerUrl(),
                        "--listen-client-urls=" + CLIENT_URL,
                        "--advertise-client-urls=" + CLIENT_URL,
                        "--quota-backend-bytes=-1",
                        "--unsafe-no-fsync");
        var account = ScratchAccount.of(binaries, directory);
        var command = new ArrayList<>(List.of("/bin/sh", "-c", SUPERVISE, "sh"));
        command.addAll(
                account.isPresent()
                        ? account.get()
                                .command(
                                        etcd,
                                        directory.resolve("view"),
                                        List.of(),
                                        data.toAbsolutePath())
                        : etcd);
        var builder =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        builder.environment().clear();
        var database = data.resolve("member/snap/db");
        var process = ChildProcesses.start(builder);
        try {
            OomScore.raiseForScratch(process);
            var changed = Files.getLastModifiedTime(database);
            var idle = Deadline.after(idleMax);
            while (!marked(database)) {
                DiskReserve.require(directory, 0);
                if (Deadline.after(POLL_INTERVAL).await(() -> !process.isAlive())) {
                    throw failed("it exited with code " + process.exitValue(), log);
                }
                if (!changed.equals(Files.getLastModifiedTime(database))) {
                    changed = Files.getLastModifiedTime(database);
                    idle = Deadline.after(idleMax);
                } else if (idle.expired()) {
                    throw failed("it made no progress for " + Text.duration(idleMax), log);
                }
            }
        } finally {
            process.getOutputStream().close();
            process.waitFor();
        }
        if (account.isPresent()) {
            account.get().reclaim(data);
        }
        if (!marked(database)) {
            throw failed("its database is incomplete", log);
        }
        return database;
    }

    private static boolean marked(Path database) throws IOException {
        try (var file = SnapshotFile.open(database)) {
            return file.state().alarms().stream().anyMatch(alarm -> alarm.memberId() == MARK);
        } catch (SnapshotException _) {
            // etcd has reused a page during the read.
            return false;
        }
    }

    private OperatorException failed(String reason, Path log) throws IOException {
        try (var in = Files.newInputStream(log)) {
            in.skipNBytes(Math.max(0, Files.size(log) - LOG_TAIL_BYTES));
            var tail = in.readNBytes(LOG_TAIL_BYTES);
            var lines = HostFacts.logLines(new String(tail, StandardCharsets.UTF_8));
            return ErrorCode.RESTORE_TOOL_FAILED.error(
                    "etcd %s cannot replay the log: %s %s"
                            .formatted(
                                    binaries.version(),
                                    reason,
                                    Text.printable(FailureClassifier.classify(lines).evidence()))
                            .strip(),
                    Remedy.check(
                            "check the free memory and disk space, then run the same command"
                                    + " again"));
        }
    }
}
