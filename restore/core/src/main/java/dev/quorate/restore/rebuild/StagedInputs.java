package dev.quorate.restore.rebuild;

import dev.quorate.BackgroundTask;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.TransferListener;
import dev.quorate.backup.format.UnreadableException;
import dev.quorate.backup.log.segment.HashKvSample;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.restore.plan.RestoreChain;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// The snapshot and changes of one restore, downloaded and checked. Closing removes the files.
public final class StagedInputs implements AutoCloseable {
    /// The TTL for a lease that ended before the archiver could query it.
    private static final long LEASE_SECONDS_ASSUMED = 3600;

    /// A smaller snapshot arrives at once, and the progress of the changes says more.
    private static final long OVERLAPPED_BYTES_MIN = 1 << 20;

    private final RestoreRepository repository;
    private final ScratchDirectory directory;
    private final TransferListener notices;
    private final Path baseFile;
    private final Path eventFile;
    private @Nullable SnapshotFile base;
    private @Nullable StagedChanges changes;
    private @Nullable ArchivedLeases leases;
    private OptionalLong baseDigest = OptionalLong.empty();
    private boolean mismatchAllowed;

    private StagedInputs(
            RestoreRepository repository, ScratchDirectory directory, TransferListener notices) {
        this.repository = repository;
        this.directory = directory;
        this.notices = notices;
        this.baseFile = directory.newFile();
        this.eventFile = directory.newFile();
    }

    /// @param scratch must have room for the uncompressed inputs
    /// @throws dev.quorate.OperatorException if the downloaded data is corrupt
    public static StagedInputs fetch(
            RestoreRepository source,
            RestoreChain chain,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        var inputs = new StagedInputs(source, scratch, listener.onlyNotices());
        try {
            inputs.download(source, chain, scratch, listener);
            return inputs;
        } catch (Throwable failed) {
            inputs.close();
            throw failed;
        }
    }

    private void download(
            RestoreRepository source,
            RestoreChain chain,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        try {
            downloadBoth(source, chain, scratch, listener);
        } catch (OperatorException damaged) {
            if (changes == null) {
                throw damaged;
            }
            RestoreChain planned = chain();
            var left = source.without(planned.base());
            var other = left.fallbackFor(chain());
            boolean onlyThisBackup =
                    damaged.failure() == Failure.MISMATCH || damaged instanceof UnreadableException;
            if (!onlyThisBackup) {
                throw damaged;
            }
            if (other.isEmpty()) {
                throw left.refuse(chain(), damaged);
            }
            changes().spool().ifPresent(EventSpool::close);
            changes = null;
            Files.deleteIfExists(eventFile);
            Files.deleteIfExists(baseFile);
            scratch.requireSpace(left.scratchBytes(other.get()));
            listener.warning(RestoreRepository.fallbackWarning(damaged, planned, other.get()));
            download(left, other.get(), scratch, listener);
            return;
        }
        base = SnapshotFile.open(baseFile);
        baseDigest = source.backups().reader().keyspaceDigest(chain().base().manifest());
        mismatchAllowed = source.catalog().mismatchAllowed();
    }

    /// Fetches the snapshot while the changes are fetched and indexed. A damaged segment can call
    /// for another snapshot, which is then fetched afterward.
    private void downloadBoth(
            RestoreRepository source,
            RestoreChain planned,
            ScratchDirectory scratch,
            TransferListener listener)
            throws IOException, InterruptedException {
        if (planned.base().manifest().stored().bytes() < OVERLAPPED_BYTES_MIN) {
            changes = StagedChanges.fetch(source, planned, eventFile, scratch, listener);
        } else {
            try (var snapshot =
                    new BackgroundTask<>(
                            "fetch-snapshot", () -> fetchBase(source, planned, listener))) {
                changes =
                        StagedChanges.fetch(
                                source, planned, eventFile, scratch, listener.onlyNotices());
                if (chain().base().equals(planned.base())) {
                    var _ = snapshot.get();
                    return;
                }
            }
            Files.deleteIfExists(baseFile);
        }
        var _ = fetchBase(source, chain(), listener);
    }

    private Path fetchBase(RestoreRepository source, RestoreChain chain, TransferListener listener)
            throws IOException {
        source.backups().reader().stage(chain.base().manifest(), baseFile, listener);
        return baseFile;
    }

    private StagedChanges changes() {
        if (changes == null) {
            throw new IllegalStateException("nothing was fetched");
        }
        return changes;
    }

    /// Returns the chain that was used, which differs from the plan if an object was corrupt.
    public RestoreChain chain() {
        return changes().chain();
    }

    public SnapshotFile base() {
        if (base == null) {
            throw new IllegalStateException("nothing was fetched");
        }
        return base;
    }

    /// Returns the keyspace digest that was recorded for the target revision, if any.
    OptionalLong expectedDigest() {
        if (changes().spool().isPresent()) {
            return changes().spool().get().digest();
        }
        return chain().truncates() ? OptionalLong.empty() : baseDigest;
    }

    /// Returns whether the operator accepts changes that the cluster has contradicted.
    boolean mismatchAllowed() {
        return mismatchAllowed;
    }

    /// Returns the archive's leases. The first call may download more segments, which a reader of
    /// keys does not need.
    ArchivedLeases leases() throws IOException, InterruptedException {
        if (leases == null) {
            leases = repository.leases().isPresent() ? repository.leases().get() : findLeases();
        }
        return leases;
    }

    private ArchivedLeases findLeases() throws IOException, InterruptedException {
        RestoreChain chain = chain();
        ArchivedLeases inChain = changes().leases();
        var unknown = LeasesWithoutTtl.in(rebuild(), chain.base().manifest().revision(), inChain);
        if (unknown.ids().isEmpty()) {
            return inChain;
        }
        // A truncated snapshot lacks the leases that ended before it, and needs no segment.
        long after =
                chain.segments().isEmpty()
                        ? unknown.firstRevision() - 1
                        : changes().lastRevisionRead();
        return inChain.withTtls(
                new RemainingLeaseTtls(repository, chain, unknown.ids(), directory)
                        .search(after, notices));
    }

    /// Returns the keys at the target revision, with their history.
    public Rebuild rebuild() {
        return Rebuild.from(base()).events(changes().events()).upTo(chain().revision());
    }

    /// Returns the data that a restore writes: with the leases, and without the source's alarms.
    Rebuild restoredData() throws IOException, InterruptedException {
        if (repository.keys().isPresent()) {
            throw new IllegalStateException("only the selected values were kept");
        }
        return rebuild().leases(leases(), LEASE_SECONDS_ASSUMED).withoutAlarms();
    }

    /// Returns the HashKV samples up to the target, by revision.
    NavigableMap<Long, List<HashKvSample>> samples() {
        return changes().samples().stream()
                .filter(mark -> mark.revision() <= chain().revision())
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
