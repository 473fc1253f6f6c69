package dev.quorate.app.backup;

import dev.quorate.TransferListener;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.BranchSelector;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.history.UnrecordedForks;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.SegmentReuse;
import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.backup.repository.SnapshotReuse;
import dev.quorate.backup.repository.Successions.Replacement;
import dev.quorate.backup.verify.HighWatermark;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.host.local.ScratchDirectory;

import org.jspecify.annotations.Nullable;

import java.io.Closeable;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/// The backups, archive and lineages of one cluster, from one listing of its store. Restores and
/// all other readers begin with [#open]. It hands out neither the cluster nor a private key.
public final class TrustedHistory {
    private final BackupScope scope;
    private final InstantSource clock;
    private final ChangeLog log;
    private HighWatermark uploaded;
    private StoredHistory all;
    private @Nullable ScratchDirectory scratch;

    private TrustedHistory(BackupScope scope, InstantSource clock) throws IOException {
        this.scope = scope;
        this.clock = clock;
        this.log = scope.log();
        list();
    }

    /// Lists the repository. The scope must stay open while the history is read.
    public static TrustedHistory open(
            BackupScope scope, InstantSource clock, ProgressListener progress) throws IOException {
        try (var _ = progress.task("Reading the backup store")) {
            return new TrustedHistory(scope, clock);
        }
    }

    private void list() throws IOException {
        // Read before the backup store, because a running archiver advances it.
        uploaded = scope.highWatermark();
        all = scope.allBranches();
    }

    /// Lets a running archiver store the changes up to now, and lists them. Returns the cluster's
    /// revision before the wait, or empty if no archiver runs.
    public Optional<Long> awaitArchive() throws IOException, InterruptedException {
        Optional<HighWatermark.Archived> present = cluster().awaitArchiver();
        if (present.isPresent()
                && all.log().lastRevision(present.get().lineage()) < present.get().revision()) {
            list();
        }
        return present.map(HighWatermark.Archived::revision);
    }

    /// Returns the name of the cluster.
    public String name() {
        return scope.name();
    }

    public InstantSource clock() {
        return clock;
    }

    public BackedUpCluster cluster() {
        return new BackedUpCluster(scope, clock);
    }

    /// See [BackupScope#requireTrust]. Only a search that calls its result unverified may do
    /// without it.
    public VerifyingKey requireTrust() {
        return scope.requireTrust();
    }

    /// See [BackupScope#replacedKey].
    public Optional<Replacement> replacedKey() throws IOException {
        return scope.replacedKey();
    }

    /// Returns everything in the repository, which may hold several branches.
    public StoredHistory all() {
        return all;
    }

    /// Returns the newest data that this manager has written to a branch.
    public HighWatermark uploadedTo(StoredHistory branch) {
        return uploaded.within(branch, all);
    }

    /// Selects the branch to read; see [BranchSelector].
    public BranchSelector.Selection select() throws IOException, InterruptedException {
        Optional<String> named = scope.choice().branch();
        return named.isPresent() ? selector().selectNamed(named.get()) : selector().select();
    }

    /// Selects the branch to read for a lineage that the operator has named.
    public BranchSelector.Selection select(LineageId lineage)
            throws IOException, InterruptedException {
        return scope.choice().branch().isPresent() ? select() : selector().selectHaving(lineage);
    }

    private BranchSelector selector() throws IOException {
        return new BranchSelector(
                all,
                new UnrecordedForks(log, this::scratch),
                cluster().content(),
                scope.ownLineage());
    }

    /// Opens the key history of the selected branch.
    public KeyHistory keys(TransferListener listener) throws IOException, InterruptedException {
        return keys(select().history(), listener);
    }

    /// Opens the key history of a branch. Snapshots replace the segments that they have
    /// contradicted.
    public KeyHistory keys(StoredHistory branch, TransferListener listener) throws IOException {
        LogCatalog segments = branch.log().withoutMismatches();
        var timeline =
                Timeline.of(
                        branch.backups(), segments, branch.lineages().manifests(), clock.instant());
        return new KeyHistory(repository(), log, segments, timeline, scratch(), listener);
    }

    /// Keeps what one step of a question has downloaded for the next step, until the result is
    /// closed.
    public Closeable reuseDownloads() {
        SnapshotReuse snapshots = repository().reader().reuse().open();
        SegmentReuse segments = log.reuse().open();
        return () -> {
            try (snapshots) {
                segments.close();
            }
        };
    }

    /// Returns the repository from which the snapshots are read.
    public BackupRepository repository() {
        return scope.repository();
    }

    public ChangeLog log() {
        return log;
    }

    /// Creates the directory for downloads on first use, so that a query creates nothing.
    public ScratchDirectory scratch() throws IOException {
        if (scratch == null) {
            scratch = scope.scratch();
        }
        return scratch;
    }
}
