package dev.quorate.backup.retention;

import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.TransferListener;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.mvcc.RebuildException;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.backup.snapshot.rebuild.RebuildResult;
import dev.quorate.backup.verify.LogEventSource;
import dev.quorate.manager.host.local.ScratchDirectory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Replays the archive onto a base snapshot, and compares the result with later snapshots in turn.
///
/// Each step continues from the file of the previous step, and compacts it as the cluster did. So
/// the downloads do not grow with the number of snapshots, and the file stays as small as they are.
final class ArchiveReplay implements Closeable {
    private final BackupRepository backups;
    private final Manifest base;
    private final LogEventSource events;
    private final ScratchDirectory scratch;
    private Path file;
    private boolean staged;

    ArchiveReplay(
            BackupRepository backups,
            Manifest base,
            LogEventSource events,
            ScratchDirectory scratch)
            throws IOException {
        this.backups = backups;
        this.base = base;
        this.events = events;
        this.scratch = scratch;
        this.file = scratch.newFile();
    }

    /// Replays up to a snapshot. Returns the problem unless the result has that snapshot's HashKV.
    Optional<Problem> advanceTo(Manifest snapshot) throws IOException, InterruptedException {
        try {
            stageBase();
            var replayed = rebuild(snapshot);
            if (Integer.toUnsignedLong(replayed.hashKv()) == snapshot.hashKv()) {
                return Optional.empty();
            }
            return Optional.of(
                    new Problem(
                            "backup %s and the archive do not have the HashKV of backup %s"
                                    .formatted(base.id(), snapshot.id())));
        } catch (OperatorException failed) {
            return Optional.of(new Problem(failed.problem()));
        } catch (RebuildException failed) {
            return Optional.of(new Problem("cannot replay the archive: " + failed.getMessage()));
        }
    }

    private void stageBase() throws IOException, InterruptedException {
        if (!staged) {
            scratch.requireSpace(base.raw().bytes());
            backups.reader().stage(base, file, TransferListener.none());
            staged = true;
        }
    }

    private RebuildResult rebuild(Manifest snapshot) throws IOException, InterruptedException {
        scratch.requireSpace(snapshot.raw().bytes());
        var previous = file;
        file = scratch.newFile();
        try (var opened = SnapshotFile.open(previous)) {
            var rebuild = Rebuild.from(opened).events(events).upTo(snapshot.revision());
            if (snapshot.compactRevision() > opened.state().compactRevision()) {
                rebuild = rebuild.compactedAt(snapshot.compactRevision());
            }
            return rebuild.writeTo(file);
        } finally {
            Files.deleteIfExists(previous);
        }
    }

    @Override
    public void close() throws IOException {
        Files.deleteIfExists(file);
    }
}
