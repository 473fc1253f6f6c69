package dev.quorate.backup.history;

import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.io.DiskReserve;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.MemberView;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/// A temporary snapshot of one member, for comparing its content with the backups.
///
/// A snapshot costs the member less than range reads: for each page, etcd counts all remaining keys
/// while it holds the index lock (`server/storage/mvcc/index.go`, Revisions, 3.6).
public final class MemberSnapshot implements Closeable {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    private static final int BUFFER_BYTES = 256 << 10;

    private final Path path;
    private final SnapshotFile file;

    private MemberSnapshot(Path path) throws IOException {
        this.path = path;
        this.file = SnapshotFile.open(path);
    }

    /// Downloads a snapshot that has every write that was acknowledged before this call.
    ///
    /// @throws EtcdException if the member does not respond or has no quorum
    /// @throws dev.quorate.OperatorException if the scratch directory has too little space
    public static MemberSnapshot take(Etcd etcd, Endpoint member, ScratchDirectory scratch)
            throws EtcdException, IOException, InterruptedException {
        return request(etcd, member, scratch).download();
    }

    /// Downloads a snapshot of a healthy voter to the cluster's scratch directory.
    public static MemberSnapshot take(Cluster cluster)
            throws EtcdException, IOException, InterruptedException {
        return request(cluster).download();
    }

    /// Prefers a follower, which has less to do.
    static Request request(Cluster cluster)
            throws EtcdException, IOException, InterruptedException {
        var view = cluster.observeForStatus(Duration.ofSeconds(2));
        Optional<MemberView> voter =
                view.voters().stream()
                        .filter(MemberView::healthy)
                        .min(Comparator.comparing(each -> view.leader().equals(Optional.of(each))));
        if (voter.isEmpty()) {
            throw new EtcdException(EtcdException.Kind.OTHER, "no member is healthy");
        }
        return request(
                cluster.etcd(),
                voter.get().endpoint(),
                ScratchDirectory.at(cluster.state().scratch()));
    }

    /// The first half of [#take]: checks that the member is up to date, and that its snapshot fits.
    static Request request(Etcd etcd, Endpoint member, ScratchDirectory scratch)
            throws EtcdException, InterruptedException {
        var probe = etcd.probe(member, CALL_TIMEOUT);
        if (!probe.linearizable()) {
            throw new EtcdException(EtcdException.Kind.OTHER, probe.problem());
        }
        // This is what a backup needs, so failing backups report a lack of space.
        long bytes = probe.status().orElseThrow().dbSize() * 6 / 5;
        scratch.requireSpace(bytes);
        return new Request(etcd, member, scratch, bytes);
    }

    /// @param bytes the space that the download may need
    record Request(Etcd etcd, Endpoint member, ScratchDirectory scratch, long bytes) {
        MemberSnapshot download() throws EtcdException, IOException, InterruptedException {
            var path = Files.createFile(scratch.newFile(), DurableFiles.OWNER_FILE);
            try {
                try (var out = new BufferedOutputStream(DiskReserve.output(path), BUFFER_BYTES)) {
                    etcd.snapshot(member, out, IDLE_TIMEOUT);
                }
                return new MemberSnapshot(path);
            } catch (Throwable failed) {
                Files.deleteIfExists(path);
                throw failed;
            }
        }
    }

    public SnapshotFile file() {
        return file;
    }

    @Override
    public void close() throws IOException {
        file.close();
        Files.deleteIfExists(path);
    }
}
