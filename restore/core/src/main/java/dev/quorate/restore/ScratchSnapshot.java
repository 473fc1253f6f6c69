package dev.quorate.restore;

import dev.quorate.BackgroundTask;
import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.TransferListener;
import dev.quorate.backup.capture.SnapshotBackup.Installed;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.SnapshotReport;
import dev.quorate.backup.snapshot.SnapshotVerdict;
import dev.quorate.backup.snapshot.bolt.TrailerRule;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.apply.RestoredData;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.ReplacementSnapshot;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.ClusterId;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.install.RestoreTool;
import dev.quorate.restore.install.RestoreTool.Input;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.rebuild.AssumedLease;
import dev.quorate.restore.verify.RestoreVerification;
import dev.quorate.restore.verify.RestoreVerifier;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.lang.annotation.Target;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/// The snapshot file of an in-place restore, in the cluster's scratch directory.
public final class ScratchSnapshot implements ReplacementSnapshot, Closeable {
    private final Cluster cluster;
    private final EtcdBinaries binaries;
    private final RestoreTool tool;

    /// Has a temporary name until [#keep], so that the file of a killed command is cleaned up.
    private Path file;

    /// The names that outlive this command. The shutdown hook reads them.
    private final Set<Path> checkpoints = new CopyOnWriteArraySet<>();

    private boolean kept = true;
    private boolean verificationBegun;
    private Optional<RebuildResult> rebuilt = Optional.empty();
    private List<AssumedLease> assumedLeases;
    private Optional<RestoreChain> chain = Optional.empty();
    private Optional<RestoreVerification> verification = Optional.empty();

    /// The result of checking a file that an earlier command has built.
    private @Nullable SnapshotReport checked;

    /// Hashes the file from [#build] until [#appendChecksum].
    private @Nullable BackgroundTask<SnapshotReport> checksum;

    /// Opens the snapshot that was kept for the record's incarnation. It may not exist.
    public ScratchSnapshot(Cluster cluster, EtcdBinaries binaries, RestoreTool tool)
            throws IOException {
        this.cluster = cluster;
        this.binaries = binaries;
        this.tool = tool;
        this.file = cluster.state().snapshot(cluster.record().incarnation());
        checkpoints.add(file);
        this.assumedLeases =
                leasesFile(cluster, cluster.record().incarnation())
                        .readIfValid()
                        .map(KeptLeases::leases)
                        .orElse(List.of());
    }

    /// In the snapshot, these leases look like any other. The command that resumes the restore must
    /// still name them.
    record KeptLeases(List<AssumedLease> leases) {}

    private static RecordFile<KeptLeases> leasesFile(Cluster cluster, Incarnation incarnation) {
        Path snapshot = cluster.state().snapshot(incarnation);
        return new RecordFile<>(
                snapshot.resolveSibling(incarnation + ".leases.json"), KeptLeases.class);
    }

    /// Deletes the files that were kept for an incarnation.
    public static void deleteFiles(Cluster cluster, Incarnation incarnation) throws IOException {
        Files.deleteIfExists(cluster.state().snapshot(incarnation));
        Files.deleteIfExists(leasesFile(cluster, incarnation).path());
    }

    /// Builds and verifies a new snapshot, and begins to compute its checksum.
    ///
    /// @param members the members that receive it
    /// @return the part of the time that the download took
    public Duration build(
            SnapshotRebuilder source,
            ClusterSpec spec,
            List<Intent.Placement> members,
            TransferListener transfer)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.state().scratch());
        file = scratch.newFile();
        kept = false;
        requireSpace(source.plan(), spec, members, scratch.directory());
        SnapshotRebuilder.Result result =
                source.writeTo(file, Trailer.OMITTED, scratch, scratch, transfer);
        RebuildResult built = result.snapshot().rebuilt();
        rebuilt = Optional.of(built);
        assumedLeases = result.snapshot().contents().assumedLeases();
        chain = Optional.of(result.snapshot().chain());
        checksum = new BackgroundTask<>("snapshot-checksum", built::hash);
        return result.fetch();
    }

    /// Checks the space on this machine for [#build] and for the data that is prepared from the
    /// file.
    public static void requireSpace(
            RestorePlan plan, ClusterSpec spec, List<Intent.Placement> members, Path scratch)
            throws IOException {
        var places = new ArrayList<Path>();
        for (Intent.Placement member : members) {
            Optional<HostSpec> local = spec.host(member.host()).filter(HostSpec::local);
            if (local.isPresent()) {
                places.add(RestoredData.near(local.get()));
            }
        }

        new DiskSpaceCheck(
                        SnapshotRebuilder.bytesMax(plan),
                        scratch,
                        places,
                        members.size() - places.size())
                .requireSpace();
        SnapshotRebuilder.requireSpace(plan, scratch, scratch);
    }

    /// Returns the leases to which [#build] has given the default TTL, also in an earlier command.
    public List<AssumedLease> assumedLeases() {
        return assumedLeases;
    }

    /// Returns the chain from which this command has built the snapshot, if it has.
    public Optional<RestoreChain> chain() {
        return chain;
    }

    /// Reads the users of the file that [#build] has written.
    public AuthState readUsers() throws IOException {
        try (var snapshot = SnapshotFile.open(file)) {
            return snapshot.auth();
        }
    }

    private RestoredData tool() {
        return tool.forSnapshot(
                binaries, file, rebuilt.isPresent() ? Input.REBUILT : Input.UNCHECKED);
    }

    @Override
    public EtcdBinaries binaries() {
        return binaries;
    }

    @Override
    public long memberBytes() throws IOException {
        return DiskSpaceCheck.memberBytes(Files.size(file));
    }

    @Override
    public Path prepare(String member, NewCluster formed, Path near)
            throws IOException, InterruptedException {
        requireIntactToInstall();
        return tool().prepare(member, formed, near);
    }

    @Override
    public List<Path> prepareAll(List<Target> targets, NewCluster formed)
            throws IOException, InterruptedException {
        requireIntactToInstall();
        return tool().prepareAll(targets, formed);
    }

    private void requireIntactToInstall() throws IOException, InterruptedException {
        var _ = report("install the restored data", "the restore then builds it again");
    }

    @Override
    public Path workDirectory(HostSpec host) throws IOException {
        return tool().workDirectory(host);
    }

    @Override
    public void delete(String member, Path near) throws IOException, InterruptedException {
        tool().delete(member, near);
    }

    @Override
    public void appendChecksum() throws IOException, InterruptedException {
        if (checksum != null) {
            rebuilt = Optional.of(rebuilt.orElseThrow().withTrailer(checksum.get()));
            checksum = null;
        }
    }

    @Override
    public void keep(Incarnation incarnation) throws IOException {
        if (checksum != null) {
            throw new IllegalStateException("a resumed restore could not check the snapshot");
        }
        deleteOrphans();
        if (!assumedLeases.isEmpty()) {
            leasesFile(cluster, incarnation).write(new KeptLeases(assumedLeases));
        }
        checkpoints.add(cluster.state().snapshot(incarnation));
        DurableFiles.rename(file, cluster.state().snapshot(incarnation));
        file = cluster.state().snapshot(incarnation);
        kept = true;
        cluster.state().announceSnapshot(incarnation, true);
    }

    /// Deletes the snapshot of a restore that was interrupted between [#keep] and writing the
    /// record. No command resumes with it.
    private void deleteOrphans() throws IOException {
        Incarnation current = cluster.record().incarnation();
        try (var snapshots = Files.newDirectoryStream(cluster.state().scratch(), "*.db")) {
            for (Path snapshot : snapshots) {
                String name = String.valueOf(snapshot.getFileName());
                var other = new Incarnation(name.replaceFirst("\\.db$", ""));
                // Other files have no generation in their name.
                if (other.term() > 0 && !other.equals(current)) {
                    deleteFiles(cluster, other);
                }
            }
        }
    }

    /// Names the snapshot that an interrupted restore keeps, if it has one yet.
    public List<String> describeCheckpoints() {
        return checkpoints.stream()
                .filter(Files::exists)
                .map(ScratchSnapshot::describeCheckpoint)
                .toList();
    }

    private static String describeCheckpoint(Path checkpoint) {
        return "The checkpoint %s has the restored data, unencrypted, until the restore finishes."
                .formatted(checkpoint);
    }

    @Override
    public void delete(Incarnation incarnation) throws IOException {
        deleteFiles(cluster, incarnation);
        cluster.state().announceSnapshot(incarnation, false);
    }

    @Override
    public void verify() throws IOException, InterruptedException {
        verificationBegun = true;
        SnapshotReport report = report("verify the restored members", "gives up this comparison");
        var expected =
                new RebuildResult(
                        file,
                        report.revision(),
                        report.compactRevision(),
                        report.hashKv(),
                        report,
                        0,
                        List.of());
        // The target has already confirmed that every member is of the new incarnation.
        verification = Optional.of(new RestoreVerifier(ClusterId.NONE, expected).verify(cluster));
    }

    /// Returns whether [#verify] has found a difference, or could not compare the members.
    public boolean verificationFailed() {
        return verificationBegun && verification.isEmpty();
    }

    /// Returns the result of [#verify], or empty if it has not run.
    public Optional<RestoreVerification> verification() {
        return verification;
    }

    /// Returns the file, if this process has built it and every member has reported its revision
    /// and HashKV.
    ///
    /// @param started when the first of these members was about to start
    public Optional<Installed> installed(Instant started) {
        return verification
                .filter(found -> found.hashed().size() == found.voters())
                .flatMap(found ->
                        rebuilt.map(built ->
                                new Installed(file, built.report(), found.hashed(), started)));
    }

    /// Describes the file. It checks that of an earlier command once.
    ///
    /// @param purpose what a corrupt file prevents
    /// @param afterRemoval what follows if the operator deletes it
    private synchronized SnapshotReport report(String purpose, String afterRemoval)
            throws IOException, InterruptedException {
        if (rebuilt.isPresent()) {
            return rebuilt.get().report();
        }
        if (checked != null) {
            return checked;
        }
        try (var snapshot = SnapshotFile.open(file)) {
            checked =
                    switch (snapshot.verify(TrailerRule.REQUIRED)) {
                        case SnapshotVerdict.Intact(var report) -> report;
                        case SnapshotVerdict.Corrupt(var findings) ->
                                throw ErrorCode.SNAPSHOT_CORRUPT.error(
                                        "cannot %s: the temporary file %s is corrupt: %s"
                                                .formatted(purpose, file, findings.getFirst()),
                                        "The backups were not changed.",
                                        Remedy.shell("rm").with(file).comment(afterRemoval));
                    };
        }
        return checked;
    }

    /// Deletes the data directories of a managed cluster's unfinished restore on this machine. They
    /// are as large as the database.
    public void removePartialFiles(ManagedSpec spec) throws IOException, InterruptedException {
        Restorer.cleanUp(tool(), spec, cluster.record().restore().placements());
    }

    /// Deletes a snapshot that was built and not kept.
    @Override
    public void close() throws IOException {
        if (checksum != null) {
            checksum.close();
        }
        if (!kept) {
            Files.deleteIfExists(file);
        }
    }
}
