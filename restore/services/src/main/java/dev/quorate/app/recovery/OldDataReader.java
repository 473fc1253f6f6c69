package dev.quorate.app.recovery;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.QuarantineName;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.restore.rescue.Rescue;
import dev.quorate.restore.rescue.RescueResult;
import dev.quorate.restore.rescue.Verdict;
import dev.quorate.restore.rescue.read.StoppedMember;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Copies quarantined data to this machine, and rescues it into snapshot files. Closing deletes the
/// copies and the files.
final class OldDataReader implements Closeable {
    private final ManagedCluster cluster;
    private final ClusterReconciler.Binaries binaries;
    private final ProgressListener progress;
    private final TemporaryDirectory work;
    private final List<StoppedMember> opened = new ArrayList<>();
    private int files;

    /// A quarantine directory of a member that an in-place restore has replaced.
    record Directory(HostSpec host, QuarantinedData data, Incarnation incarnation) {
        String name() {
            return ReturnedCopies.name(host.name(), data.name());
        }

        boolean returned() {
            return QuarantineName.isReturned(data.reason());
        }
    }

    /// The most advanced state that some directories have together.
    ///
    /// @param copies the names of the directories that could be read
    record Rescued(List<String> copies, Path file, long revision, long hashKv, Verdict verdict) {}

    /// Receives a directory that is left out.
    interface Skipped {
        void because(Directory directory, Exception failure) throws IOException;
    }

    OldDataReader(
            ManagedCluster cluster, ClusterReconciler.Binaries binaries, ProgressListener progress)
            throws IOException {
        this.cluster = cluster;
        this.binaries = binaries;
        this.progress = progress;
        this.work = new TemporaryDirectory(ScratchDirectory.at(cluster.state().scratch()));
    }

    /// Returns empty if no directory can be read.
    Optional<Rescued> read(List<Directory> directories, Skipped skipped)
            throws IOException, InterruptedException {
        var names = new ArrayList<String>();
        try {
            for (Directory directory : directories) {
                try {
                    download(directory);
                    names.add(directory.name());
                } catch (ClosedByInterruptException interrupted) {
                    throw interrupted;
                } catch (OperatorException | IOException failed) {
                    skipped.because(directory, failed);
                }
            }
            return names.isEmpty() ? Optional.empty() : Optional.of(rescue(names));
        } finally {
            deleteCopies();
        }
    }

    private void download(Directory source) throws IOException {
        Path directory = work.resolve("copy-" + ++files, 2 * source.data().bytes());
        try (var _ = progress.task("Copying the old data on host " + source.host().name())) {
            Files.createDirectory(directory, DurableFiles.OWNER_DIRECTORY);
            cluster.hosts()
                    .copyData(
                            source.host(),
                            Optional.of(source.data().name()),
                            directory.resolve("member"));
        }
        if (!StoppedMember.hasData(directory)) {
            throw new IOException("it has neither a database nor a log");
        }
        opened.add(StoppedMember.open(directory));
        if (opened.size() > 1 && opened.getLast().foreignTo(opened.getFirst())) {
            opened.removeLast().close();
            throw new IOException("it belongs to another etcd cluster than the other copies");
        }
    }

    private Rescued rescue(List<String> names) throws IOException, InterruptedException {
        List<StoppedMember> ranked = StoppedMember.mostRecentFirst(opened);
        EtcdVersion current = cluster.spec().version();
        String minor = ranked.getFirst().version().orElse(current.line());
        EtcdVersion written = EtcdVersion.ofLine(minor);
        EtcdVersion version = current.canStartOnDataFrom(written) ? current : written;
        Path file =
                Files.createDirectory(work.resolve("rescue-" + ++files, 0))
                        .resolve("split-brain.db");
        try (var _ = progress.task("Reading the old data")) {
            RescueResult result =
                    Rescue.run(
                            ranked,
                            new Rescue.Options(
                                    minor, () -> binaries.of(version), false, Long.MAX_VALUE, work),
                            file);
            // An import takes its time from the file.
            Files.setLastModifiedTime(file, FileTime.from(cluster.clock().instant()));
            return new Rescued(names, file, result.revision(), result.hashKv(), result.verdict());
        }
    }

    private void deleteCopies() throws IOException {
        while (!opened.isEmpty()) {
            StoppedMember copy = opened.removeLast();
            copy.close();
            DurableFiles.deleteTree(copy.path());
        }
    }

    @Override
    public void close() throws IOException {
        work.close();
    }
}
