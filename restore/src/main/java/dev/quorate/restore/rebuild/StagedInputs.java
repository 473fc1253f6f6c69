package dev.quorate.restore.rebuild;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.format.TransferListener;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.restore.plan.RestoreChain;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Snapshot and changes of one restore, brought onto this machine and checked. Closing it removes
/// them.
public final class StagedInputs implements AutoCloseable {
    /// For a lease that was granted and gone before anybody could ask how long it was to last.
    private static final long LEASE_SECONDS_ASSUMED = 3600;

    private final Path baseFile;
    private final Path eventFile;
    private @Nullable SnapshotFile base;
    private @Nullable StagedChanges changes;

    private StagedInputs(Path baseFile, Path eventFile) {
        this.baseFile = baseFile;
        this.eventFile = eventFile;
    }

    /// @param scratch with room for all that is fetched, unpacked
    /// @throws dev.quorate.OperatorException when what the store gives is not what was stored
    public static StagedInputs fetch(
            RestoreSource archive,
            RestoreChain route,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        var materials = new StagedInputs(scratch.file(), scratch.file());
        try {
            materials.bring(archive, route, scratch, listener);
            return materials;
        } catch (Throwable failed) {
            materials.close();
            throw failed;
        }
    }

    /// The changes come first: they decide which snapshot is needed.
    private void bring(
            RestoreSource archive,
            RestoreChain route,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        changes = StagedChanges.fetch(archive, route, eventFile, scratch, listener);
        try {
            archive.backups().fetch(route().base().manifest(), baseFile, listener);
        } catch (OperatorException damaged) {
            var left = archive.without(route().base());
            var other = left.insteadOf(route());
            if (damaged.failure() != Failure.MISMATCH || other.isEmpty()) {
                throw damaged;
            }
            changes().spool().ifPresent(EventSpool::close);
            changes = null;
            Files.deleteIfExists(eventFile);
            scratch.require(other.get().rawBytes());
            listener.note(
                    "%s; another way is taken, from backup %s"
                            .formatted(damaged.problem(), other.get().base().id()));
            bring(left, other.get(), scratch, listener);
            return;
        }
        base = SnapshotFile.open(baseFile);
    }

    private StagedChanges changes() {
        if (changes == null) {
            throw new IllegalStateException("nothing was fetched");
        }
        return changes;
    }

    /// The way that was taken: another than the chosen one where parts of that proved damaged.
    public RestoreChain route() {
        return changes().route();
    }

    public SnapshotFile base() {
        if (base == null) {
            throw new IllegalStateException("nothing was fetched");
        }
        return base;
    }

    /// What the archive knows of leases.
    ArchivedLeases leases() {
        return changes().leases();
    }

    /// The store at the wanted revision, history and all, with a record for each lease, and without
    /// the alarms of the source.
    public Rebuild rebuild() {
        return Rebuild.from(base())
                .events(changes().events())
                .upTo(route().revision())
                .leases(leases(), LEASE_SECONDS_ASSUMED)
                .withoutAlarms();
    }

    /// What members of the source answered to HashKV along the way, by revision.
    NavigableMap<Long, List<HashKvSample>> marks() {
        return changes().marks().stream()
                .filter(mark -> mark.revision() <= route().revision())
                .collect(
                        Collectors.groupingBy(
                                HashKvSample::revision, TreeMap::new, Collectors.toList()));
    }

    @Override
    public void close() throws IOException {
        if (changes != null) {
            changes.spool().ifPresent(EventSpool::close);
        }
        if (base != null) {
            base.close();
        }
        Files.deleteIfExists(baseFile);
        Files.deleteIfExists(eventFile);
    }
}
