package dev.quorate.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.OperationListener;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.PlanStep.Peer;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.restore.install.EtcdutlRestore;
import dev.quorate.restore.verify.RestoreVerifier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Replaces the data of a managed cluster, with new members that the planner starts.
public final class InPlaceRestorer implements DataReplacement {
    private final Cluster cluster;
    private final EtcdBinaries binaries;

    /// The directories that [#prepare] has built, by member.
    private final Map<String, Path> prepared = new HashMap<>();

    private Optional<RebuildResult> rebuilt = Optional.empty();

    public InPlaceRestorer(Cluster cluster, EtcdBinaries binaries) {
        this.cluster = cluster;
        this.binaries = binaries;
    }

    /// Returns whether the cluster has an unfinished restore whose snapshot file still exists.
    public static boolean resumable(Cluster cluster) throws IOException {
        var record = cluster.record();
        return record.state() == ClusterRecord.State.RESTORING
                && Files.exists(snapshot(cluster, record));
    }

    /// Returns the intent of the latest in-place restore.
    public static Intent.Restore intent(ClusterRecord record) {
        return new Intent.Restore(
                record.incarnation(), record.inPlace().orElseThrow().placements());
    }

    static Path snapshot(Cluster cluster, ClusterRecord record) throws IOException {
        return cluster.state().scratch().resolve(record.incarnation() + ".db");
    }

    @Override
    public void prepare(
            SnapshotRebuilder source,
            Intent.Restore intent,
            HeldLock lock,
            TransferListener transfer)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        var file = scratch.newFile();
        var tool = new EtcdutlRestore(binaries, file);
        var peers = new ArrayList<Peer>();
        var places = new ArrayList<Path>();
        Restorer.cleanUp(tool, cluster.spec(), intent.placements());
        for (var placement : intent.placements()) {
            var host = host(placement);
            peers.add(new Peer(placement.member(), host.peerUrl()));
            if (host.local() || !places.contains(scratch.directory())) {
                places.add(tool.workDirectory(host));
            }
        }
        new DiskSpaceCheck(source.bytesMax(), scratch.directory(), places).requireSpace();
        var result = source.writeTo(file, scratch, scratch, transfer).snapshot().rebuilt();
        rebuilt = Optional.of(result);
        for (var placement : intent.placements()) {
            var host = host(placement);
            transfer.started("preparing the data of " + placement.member(), 0);
            requireSpace(host, result.report().fileBytes(), lock);
            var directory =
                    tool.prepare(
                            placement.member(),
                            peers,
                            intent.incarnation(),
                            tool.workDirectory(host));
            prepared.put(placement.member(), directory);
            lock.check();
            cluster.hosts().fenced(lock).stageData(host, directory.resolve("member"));
        }
    }

    /// The old member is still running on this disk, so it must not fill up.
    private void requireSpace(HostSpec host, long snapshotBytes, HeldLock lock) throws IOException {
        cluster.hosts().fenced(lock).discardStaged(host);
        long needed = DiskSpaceCheck.bytesFor(snapshotBytes, 1) - snapshotBytes;
        long free = cluster.hosts().inspect(host).freeBytes();
        if (free >= 0 && free < needed) {
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.SCRATCH_SPACE,
                    "not enough space in %s on host %s: %s free, %s required"
                            .formatted(
                                    host.dataDir(),
                                    host.name(),
                                    Text.size(free),
                                    Text.size(needed)),
                    "Nothing was changed.",
                    "quorate member quarantine list -c %s  # shows data that can be purged"
                            .formatted(cluster.name()));
        }
    }

    @Override
    public void discard(Intent.Restore intent, HeldLock lock)
            throws IOException, InterruptedException {
        lock.check();
        var file =
                rebuilt.isPresent()
                        ? rebuilt.get().file()
                        : ScratchDirectory.at(cluster.state().scratch()).newFile();
        Files.deleteIfExists(file);
        Restorer.cleanUp(new EtcdutlRestore(binaries, file), cluster.spec(), intent.placements());
        for (var placement : intent.placements()) {
            if (prepared.containsKey(placement.member())) {
                cluster.hosts().fenced(lock).discardStaged(host(placement));
            }
        }
    }

    @Override
    public void begin(ClusterRecord next, HeldLock lock) throws IOException, InterruptedException {
        var before = cluster.record();
        DurableFiles.rename(rebuilt.orElseThrow().file(), snapshot(cluster, next));
        lock.check();
        // New members start with the spec's version, which an interrupted upgrade has changed.
        if (!cluster.spec().version().equals(binaries.version())) {
            cluster.write(cluster.spec().withVersion(binaries.version()));
        }
        cluster.state().write(next);
        if (before.state() == ClusterRecord.State.RESTORING) {
            removePartialFiles(before);
        }
    }

    @Override
    public Report replaceMembers(
            String command, String user, Duration timeout, HeldLock lock, OperationListener steps)
            throws IOException, InterruptedException {
        var record = cluster.record();
        var intent = intent(record);
        var file = snapshot(cluster, record);
        var expected = expected(file, rebuilt);
        if (cluster.spec().members() != intent.placements().size()) {
            cluster.write(cluster.spec().withMembers(intent.placements().size()));
        }
        var operation =
                cluster.run(
                        new Cluster.Request(intent, command, user, timeout),
                        lock,
                        binaries,
                        Optional.of(new Staged(new EtcdutlRestore(binaries, file), prepared)),
                        steps);
        // The planner has already confirmed that every member is of the new incarnation.
        var verification = new RestoreVerifier("", expected).verify(cluster);
        return new Report(operation.operation(), operation.took(), verification);
    }

    @Override
    public void finish(HeldLock lock) throws IOException, InterruptedException {
        var record = cluster.record();
        lock.check();
        cluster.state().write(record.in(ClusterRecord.State.ACTIVE));
        removePartialFiles(record);
    }

    /// Describes the snapshot file of a restore that has begun.
    ///
    /// @param rebuilt the result from before the file was renamed; empty for a resumed restore
    static RebuildResult expected(Path file, Optional<RebuildResult> rebuilt)
            throws IOException, InterruptedException {
        var known = rebuilt.isPresent() ? rebuilt.get() : verified(file);
        return new RebuildResult(
                file,
                known.revision(),
                known.compactRevision(),
                known.hashKv(),
                known.report(),
                0,
                List.of());
    }

    private static RebuildResult verified(Path file) throws IOException, InterruptedException {
        try (var snapshot = SnapshotFile.open(file)) {
            return switch (snapshot.verify(TrailerRule.REQUIRED)) {
                case SnapshotVerdict.Intact(var report) ->
                        new RebuildResult(
                                file,
                                report.revision(),
                                report.compactRevision(),
                                report.hashKv(),
                                report,
                                0,
                                List.of());
                case SnapshotVerdict.Corrupt(var findings) ->
                        throw new OperatorException(
                                Failure.MISMATCH,
                                ErrorCode.SNAPSHOT_CORRUPT,
                                "cannot resume the restore: %s is corrupt: %s"
                                        .formatted(file, findings.getFirst()),
                                "Nothing was changed.",
                                "rm %s  # the same command then starts over".formatted(file));
            };
        }
    }

    /// Deletes the files of the unfinished restore on this machine. They are as large as the
    /// database.
    public void removePartialFiles() throws IOException, InterruptedException {
        removePartialFiles(cluster.record());
    }

    private void removePartialFiles(ClusterRecord record) throws IOException, InterruptedException {
        var file = snapshot(cluster, record);
        Files.deleteIfExists(file);
        Restorer.cleanUp(
                new EtcdutlRestore(binaries, file), cluster.spec(), intent(record).placements());
    }

    private HostSpec host(Intent.Placement placement) throws IOException {
        return cluster.spec().host(placement.host()).orElseThrow();
    }

    /// Uses the prepared data. A resumed restore has none, and builds it again.
    private record Staged(RestoredData tool, Map<String, Path> prepared) implements RestoredData {
        @Override
        public Path prepare(String member, List<Peer> peers, String incarnation, Path near)
                throws IOException, InterruptedException {
            var directory = prepared.remove(member);
            return directory != null ? directory : tool.prepare(member, peers, incarnation, near);
        }

        @Override
        public Path workDirectory(HostSpec host) throws IOException {
            return tool.workDirectory(host);
        }

        @Override
        public void delete(String member, Path near) throws IOException, InterruptedException {
            tool.delete(member, near);
        }
    }
}
