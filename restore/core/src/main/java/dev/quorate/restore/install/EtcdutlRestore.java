package dev.quorate.restore.install;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.backup.snapshot.bolt.DatabaseWriter;
import dev.quorate.io.ChildProcesses;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.host.local.EtcdProcesses;
import dev.quorate.manager.host.local.OomScore;
import dev.quorate.manager.host.local.ScratchAccount;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.node.LogHeader;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.release.ReleaseOrigin;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.install.RestoreTool.Input;
import dev.quorate.restore.rescue.read.WalFile;

import java.io.IOException;
import java.lang.annotation.Target;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/// Creates a member's data directory with the restore tool of the etcd version that will run it, so
/// that only etcd writes the WAL and the membership. The tool writes to a temporary directory, so a
/// failure leaves no partial data directory.
///
/// The tool starts every log in Raft term 1. If the data replaces that of an existing cluster, one
/// record is appended that raises the term; see [Incarnation#term] and ADR 3.
///
/// The tool copies the whole snapshot to change a few records. For a rebuilt file, it therefore
/// restores a stub, whose [MembershipRecords] are then written into the real database.
///
/// @param unprivileged whether to run the tool with a [ScratchAccount], if possible
public record EtcdutlRestore(
        EtcdBinaries binaries, Path snapshot, boolean unprivileged, Input input)
        implements RestoredData {
    /// etcd preallocates 64 MB for each WAL segment and keeps the next one ready
    /// (`server/storage/wal/wal.go`, SegmentSizeBytes; `file_pipeline.go`).
    public static final long WAL_BYTES = 2 * 64_000_000L;

    private static final String DATABASE = "member/snap/db";
    private static final String LOG = "member/wal/" + LogHeader.SEGMENT;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /// Far more than the largest database needs (measured: 44s for 4 GB).
    private static final long TOOL_MINUTES_MAX = 60;

    /// A killed process exits immediately unless it is blocked on disk I/O.
    private static final Duration END_DEADLINE = Duration.ofSeconds(30);

    /// Runs only copied binaries unprivileged.
    public EtcdutlRestore(EtcdBinaries binaries, Path snapshot) {
        this(binaries, snapshot, binaries.origin() == ReleaseOrigin.COPIED, Input.UNCHECKED);
    }

    /// Implements [RestoreTool].
    public static EtcdutlRestore forSnapshot(EtcdBinaries binaries, Path snapshot, Input input) {
        return new EtcdutlRestore(
                binaries, snapshot, binaries.origin() == ReleaseOrigin.COPIED, input);
    }

    /// Makes the database once. The tool writes the whole member list into it, and the member's own
    /// ID only into the log (`etcdutl/snapshot/v3_snapshot.go`, etcd 3.4 to 3.7). So the other
    /// members get the log of an empty snapshot, and the first member's database.
    @Override
    public List<Path> prepareAll(List<Target> targets, NewCluster formed)
            throws IOException, InterruptedException {
        if (targets.isEmpty()) {
            // A repeated phase finds all members staged.
            return List.of();
        }
        Target first = targets.getFirst();
        boolean move = mayMove(targets);
        FanOut.onAll(
                targets,
                target -> {
                    if (target.equals(first)) {
                        prepareWithDatabase(first, formed, move);
                    } else {
                        prepareLog(target, formed);
                    }
                });

        // In turn, so that the check of the free space sees the earlier copies.
        for (Target target : targets.stream().skip(1).toList()) {
            copyDatabase(first, target);
        }
        return targets.stream().map(EtcdutlRestore::data).toList();
    }

    /// Returns whether nothing reads the snapshot again. A failed upload is repeated, and members
    /// whose HashKV cannot confirm the file are compared with it key by key.
    private boolean mayMove(List<Target> targets) {
        EtcdVersion version = binaries.version();
        boolean confirmedByHash = version.known() && version.hashesAtCompactRevision();
        return input == Input.DISPOSABLE
                && confirmedByHash
                && targets.stream().noneMatch(Target::uploaded);
    }

    @Override
    public Path prepare(String member, NewCluster formed, Path near)
            throws IOException, InterruptedException {
        var target = new Target(member, near, /* uploaded= */ false);
        if (input == Input.DISPOSABLE && !Files.exists(snapshot)) {
            throw ErrorCode.STEP_FAILED.error(
                    "cannot prepare the data of %s again: the rebuilt file was moved into a data directory"
                            .formatted(member),
                    Remedy.repeat());
        }
        prepareWithDatabase(target, formed, /* move= */ false);
        return data(target);
    }

    private void prepareWithDatabase(Target target, NewCluster formed, boolean move)
            throws IOException, InterruptedException {
        if (input == Input.UNCHECKED) {
            runTool(target, formed);
            return;
        }

        Path stub = ScratchDirectory.at(snapshot.resolveSibling("")).newFile();
        try {
            DatabaseWriter.writeEmpty(stub);
            MembershipRecords.copyMembers(snapshot, stub);
            withSnapshot(stub).runTool(target, formed);
        } finally {
            Files.deleteIfExists(stub);
        }

        Path database = database(target);
        Optional<MembershipRecords> membership = MembershipRecords.read(database);
        if (membership.isEmpty()) {
            runTool(target, formed);
            return;
        }

        Files.delete(database);
        if (!move || !moveSnapshot(database)) {
            DiskReserve.copy(snapshot, database);
        }
        membership.get().writeTo(database);
        sync(target);
    }

    /// Returns false if the database is on another file system.
    private boolean moveSnapshot(Path database) throws IOException {
        try {
            DurableFiles.rename(snapshot, database);
            return true;
        } catch (AtomicMoveNotSupportedException _) {
            return false;
        }
    }

    private void prepareLog(Target target, NewCluster formed)
            throws IOException, InterruptedException {
        Path empty = ScratchDirectory.at(snapshot.resolveSibling("")).newFile();
        try {
            DatabaseWriter.writeEmpty(empty);
            withSnapshot(empty).runTool(target, formed);
        } finally {
            Files.deleteIfExists(empty);
        }
    }

    private EtcdutlRestore withSnapshot(Path written) {
        return new EtcdutlRestore(binaries, written, unprivileged, Input.REBUILT);
    }

    private static void copyDatabase(Target from, Target to) throws IOException {
        Files.delete(database(to));
        if (from.uploaded() && to.uploaded() && from.near().equals(to.near())) {
            try {
                Files.createLink(database(to), database(from));
                return;
            } catch (FileSystemException _) {
                // Some network file systems have no hard links.
            }
        }

        DiskReserve.copy(database(from), database(to));
        sync(to);
    }

    /// Makes a database durable. Its host does that for an uploaded one.
    private static void sync(Target target) throws IOException {
        if (!target.uploaded()) {
            try (FileChannel file = DurableFiles.append(database(target))) {
                file.force(true);
            }
            DurableFiles.syncParent(database(target));
        }
    }

    private void runTool(Target target, NewCluster formed)
            throws IOException, InterruptedException {
        String member = target.member();
        Path near = target.near();
        Files.createDirectories(near);
        delete(member, near);
        DiskReserve.require(near, snapshot.toFile().length() + WAL_BYTES);
        DurableFiles.directory(container(member, near));
        Path directory = DurableFiles.directory(directory(member, near));
        Path output = directory.resolve("output.log");
        var account =
                unprivileged ? ScratchAccount.of(binaries, near) : Optional.<ScratchAccount>empty();
        Path data = data(target);
        Path parent = DurableFiles.directory(data.resolveSibling(""));
        var command = command(member, formed, data);
        if (account.isPresent()) {
            command =
                    account.get()
                            .command(command, directory.resolve("view"), List.of(snapshot), parent);
        }
        var tool = start(command, output);
        try {
            OomScore.raiseForScratch(tool);
            await(tool, member, near);
            if (tool.exitValue() != 0) {
                throw failed(member, lastLine(output));
            }
            if (account.isPresent()) {
                account.get().reclaim(parent);
            }
            long term = formed.incarnation().term();
            if (term > 0) {
                WalFile.raiseTerm(data.resolve(LOG), term);
            }
        } finally {
            tool.destroyForcibly();
            Files.deleteIfExists(output);
        }
    }

    /// Waits for the tool, and ends it if the disk's reserve is reached. Other programs may use up
    /// the space that was free when the tool started.
    private void await(Process tool, String member, Path near)
            throws IOException, InterruptedException {
        var deadline = Deadline.after(Duration.ofMinutes(TOOL_MINUTES_MAX));
        while (!tool.waitFor(POLL_INTERVAL)) {
            var refusal = DiskReserve.refusal(near, 0);
            if (refusal.isPresent()) {
                tool.destroyForcibly().waitFor(END_DEADLINE);
                delete(member, near);
                throw refusal.get();
            }
            if (deadline.expired()) {
                throw failed(member, "timed out after %d minutes".formatted(TOOL_MINUTES_MAX));
            }
        }
    }

    /// Deletes a member's prepared data. It first stops the tool of a killed run, which may still
    /// be writing.
    @Override
    public void delete(String member, Path near) throws IOException, InterruptedException {
        Path directory = container(member, near);
        if (!new EtcdProcesses(directory).killAll(END_DEADLINE)) {
            throw failed(member, "the process of an earlier run does not exit");
        }
        DurableFiles.deleteTree(directory);
    }

    /// Returns the directory in which a host's data is prepared. The data for a server is prepared
    /// next to the snapshot, and then uploaded.
    @Override
    public Path workDirectory(HostSpec host) throws IOException {
        return host.local() ? RestoredData.near(host) : snapshot.resolveSibling("");
    }

    /// Has a fixed name, so that a restore finds what an earlier run has left on the host's disk.
    private static Path container(String member, Path near) {
        return near.resolve("." + member + ".restoring");
    }

    private static Path directory(String member, Path near) {
        return new ScratchDirectory(container(member, near)).named("member");
    }

    /// Before 3.5, the tool refuses a data directory that exists, so a [ScratchAccount] gets its
    /// parent.
    private static Path data(Target target) {
        return directory(target.member(), target.near()).resolve("output/data");
    }

    private static Path database(Target target) {
        return data(target).resolve(DATABASE);
    }

    private List<String> command(String member, NewCluster formed, Path directory)
            throws IOException {
        var command = new ArrayList<String>();
        command.add(binaries.verified(binaries.restoreTool()).toString());
        command.addAll(List.of("snapshot", "restore", snapshot.toString()));
        if (input != Input.UNCHECKED) {
            command.add("--skip-hash-check");
        }
        command.add("--name=" + member);
        command.add("--data-dir=" + directory);
        command.add("--initial-cluster-token=" + formed.clusterToken());
        command.add(
                "--initial-cluster="
                        + formed.peers().stream()
                                .map(peer -> peer.member() + "=" + peer.peerUrl())
                                .collect(Collectors.joining(",")));
        command.add("--initial-advertise-peer-urls=" + urlOf(member, formed.peers()));
        return command;
    }

    private static Process start(List<String> command, Path output) throws IOException {
        var tool = new ProcessBuilder(command);
        tool.environment().clear();
        // Only etcdctl before 3.4 needs this. The environment is otherwise cleared because the tool
        // also reads its flags from ETCD_* and ETCDCTL_*.
        tool.environment().putAll(Map.of("ETCDCTL_API", "3", "PATH", "/usr/bin:/bin"));
        return ChildProcesses.start(tool.redirectErrorStream(true).redirectOutput(output.toFile()));
    }

    private static String urlOf(String member, List<Peer> peers) {
        return peers.stream()
                .filter(peer -> peer.member().equals(member))
                .map(Peer::peerUrl)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(member + " is not among " + peers));
    }

    private OperatorException failed(String member, String reason) {
        return ErrorCode.RESTORE_TOOL_FAILED.error(
                "%s failed to create the data directory of %s: %s"
                        .formatted(binaries.restoreTool().fileName(), member, reason),
                "No member was started, and no partial data directory was left behind.",
                Remedy.check("fix the cause, then run the same command again"));
    }

    private static String lastLine(Path output) throws IOException {
        var text = new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
        return text.lines()
                .filter(line -> !line.isBlank())
                .reduce((_, next) -> next)
                .map(Text::printable)
                .orElse("no output");
    }
}
