package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.Warning;
import dev.quorate.app.BuildVersion;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.capture.BackupTimes;
import dev.quorate.backup.capture.SnapshotBackup;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.BranchChoice;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.Lineages;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.catalog.RetentionHold;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.CurrentLineage;
import dev.quorate.backup.history.HistoryFindings;
import dev.quorate.backup.history.HistoryLedger;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.inspect.ContentReader;
import dev.quorate.backup.inspect.PathDepth;
import dev.quorate.backup.snapshot.SnapshotFile;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/// Creates, lists, inspects, exports and holds the backups of one cluster.
public final class BackupService {
    static final String READING = "Reading the backup catalog";

    /// The archiver normally compares a snapshot within a second.
    private static final Duration COMPARISON_WAIT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final InstantSource clock;
    private final BackupScope scope;
    private final NodeFileSource nodeFiles;

    public BackupService(InstantSource clock, BackupScope scope, NodeFileSource nodeFiles) {
        this.clock = clock;
        this.scope = scope;
        this.nodeFiles = nodeFiles;
    }

    /// The backups in a store, oldest first.
    public record Listing(List<BackupInfo> items, @JsonIgnore Catalog catalog) {}

    /// A new backup.
    ///
    /// @param warnings problems that occurred while this backup was taken
    /// @param caveats limitations of the store and of the checks, which are no fault of this backup
    /// @param missedHold why the secondary store may lack the backup's hold
    public record Created(
            @JsonValue BackupInfo backup,
            List<String> warnings,
            List<String> caveats,
            Optional<BackupHolds.Missed> missedHold,
            BackupTimes times) {}

    /// A backup with its contents, which are empty if the snapshot was not read.
    ///
    /// @param restoredFrom see [#restoredFrom]
    public record Details(
            @JsonUnwrapped BackupInfo backup,
            Optional<LineageOrigin> restoredFrom,
            Optional<BackupContents> contents) {}

    /// A snapshot file that was written.
    public record Exported(
            String id, String file, long bytes, String sha256, @JsonIgnore BackupInfo backup) {}

    /// The hold state of a backup after a change.
    ///
    /// @param missed why the other store of the spec lacks the change
    public record HoldState(
            String id,
            boolean held,
            @JsonIgnore boolean wasHeld,
            @JsonIgnore Optional<BackupHolds.Missed> missed) {}

    /// Takes a snapshot, verifies it and uploads it.
    ///
    /// @param lockTimeout how long to wait for another backup operation
    public Created create(Caller caller, Duration lockTimeout, ProgressListener progress)
            throws IOException, InterruptedException {
        return take(caller, lockTimeout, progress, UnaryOperator.identity(), null);
    }

    /// Takes a backup and holds it.
    public Created create(
            Caller caller, Duration lockTimeout, ProgressListener progress, HoldRequest hold)
            throws IOException, InterruptedException {
        return take(caller, lockTimeout, progress, UnaryOperator.identity(), hold);
    }

    /// @param installed the file to store as the first backup of a restored cluster
    public Created create(
            Caller caller,
            Duration lockTimeout,
            ProgressListener progress,
            SnapshotBackup.Installed installed)
            throws IOException, InterruptedException {
        return take(caller, lockTimeout, progress, backup -> backup.preferring(installed), null);
    }

    private Created take(
            Caller caller,
            Duration lockTimeout,
            ProgressListener progress,
            UnaryOperator<SnapshotBackup> options,
            @Nullable HoldRequest hold)
            throws IOException, InterruptedException {
        var cluster = scope.cluster().orElseThrow();
        Clusters.requireNotDestroyed(cluster);
        warnOfPlaintextUpload(scope, progress);
        try (var lock =
                        cluster.lock(
                                Role.BACKUP,
                                "backup now -c " + cluster.name(),
                                caller.user(),
                                lockTimeout);
                var transfer = progress.transfer()) {
            if (hold != null) {
                hold.requireUnusedName(scope);
            }
            var configured = scope.address().equals(cluster.backupStore());
            var warnings =
                    new ArrayList<>(
                            ControlPlaneBackup.save(
                                    cluster, nodeFiles, scope.repository(), configured, clock));
            var snapshot =
                    new SnapshotBackup(
                            cluster, scope.repository(), BuildVersion.read(), clock, transfer);
            var captured = options.apply(snapshot).run(lock, scope.address());

            var backup =
                    new Backup(
                            captured.manifest(),
                            scope.requireTrust(),
                            captured.verification(),
                            false);
            Optional<BackupHolds.Missed> missed = Optional.empty();
            if (hold != null) {
                missed = hold.place(scope, captured.manifest());
                backup = backup.with(RetentionHold.of(hold.termsFor(captured.manifest())));
            }
            var caveats = new ArrayList<>(scope.store().capabilities().warnings());
            HistoryLedger.current(cluster.state())
                    .flatMap(CurrentLineage::unverified)
                    .filter(last -> last.at().equals(captured.manifest().takenAt()))
                    .ifPresent(last -> caveats.add(last.message()));
            captured.unconfirmed().map(Problem::text).ifPresent(caveats::add);
            warnings.addAll(captured.warnings());
            if (configured && !awaitComparison(cluster, captured.manifest())) {
                caveats.add("the daemon has not compared this backup with the archive yet");
            }
            mismatchWith(cluster, captured.manifest())
                    .map(Warning::text)
                    .filter(text -> !warnings.contains(text))
                    .ifPresent(warnings::add);
            return new Created(
                    BackupInfo.of(backup, scope), warnings, caveats, missed, captured.times());
        }
    }

    /// Waits until a running archiver has recorded its comparison with a snapshot.
    ///
    /// @return false on timeout
    private static boolean awaitComparison(Cluster cluster, Manifest snapshot)
            throws IOException, InterruptedException {
        if (snapshot.source().archivedRevision().isEmpty() || snapshot.keyspace().disputed()) {
            return true;
        }
        var own = HistoryLedger.of(cluster);
        return Deadline.after(COMPARISON_WAIT, cluster.clock())
                .await(
                        POLL_INTERVAL,
                        () ->
                                own.isCompared(snapshot.id())
                                        || mismatchWith(cluster, snapshot).isPresent());
    }

    private static Optional<Warning> mismatchWith(Cluster cluster, Manifest snapshot)
            throws IOException {
        return HistoryLedger.findings(cluster.state()).stream()
                .flatMap(findings -> findings.mismatches().stream())
                .filter(mismatch ->
                        mismatch.last() >= snapshot.revision()
                                && !mismatch.at().isBefore(snapshot.takenAt()))
                .map(HistoryFindings.Mismatch::text)
                .findFirst()
                .map(Warning::new);
    }

    /// Returns the newest backup that is verified, trusted and not suspect.
    public Optional<Backup> latestGood() throws IOException {
        return scope.catalog().latest();
    }

    public static void warnOfPlaintextUpload(BackupScope scope, ProgressListener progress)
            throws IOException {
        if (scope.cluster().orElseThrow().recipients().isEmpty()
                && scope.address().isRemotePlaintext()) {
            progress.warning(
                    "the backup is uploaded unencrypted over HTTP; use an https endpoint"
                            + " or set backup.encryption.recipients in the spec");
        }
    }

    public Listing list(ProgressListener progress) throws IOException {
        try (var _ = progress.task(READING)) {
            var catalog = scope.catalog();
            return new Listing(
                    catalog.backups().stream().map(backup -> BackupInfo.of(backup, scope)).toList(),
                    catalog);
        }
    }

    /// Returns the backup with this ID, ID prefix or name.
    public BackupInfo find(String id) throws IOException {
        return BackupInfo.of(scope.find(id), scope);
    }

    /// Returns the point whose restore began the history of a backup, if one did. It may belong to
    /// another cluster.
    public Optional<LineageOrigin> restoredFrom(BackupInfo backup) throws IOException {
        if (scope.signer().isEmpty()) {
            return Optional.empty();
        }
        Lineages lineages = scope.repository().lineages(scope.requireSigner());
        return lineages.manifest(lineages.ancestry(backup.lineage()).getLast())
                .flatMap(LineageManifest::origin);
    }

    /// Downloads a backup to scratch space and summarizes its keys.
    ///
    /// @param depth the number of path components to group keys by, or 0 for the default
    /// @param top the number of largest keys to report
    /// @return empty if the backup is encrypted and no identity was given
    public Optional<BackupContents> contents(
            BackupInfo backup, int depth, int top, ProgressListener progress)
            throws IOException, InterruptedException {
        var manifest = backup.source().manifest();
        requireSignedBy(scope.requireSigner(), backup);
        if (manifest.encryption().isPresent() && !scope.identities().any()) {
            progress.note(
                    "The backup is encrypted. Use --recovery-kit FILE or --identity FILE to show"
                            + " its contents.");
            return Optional.empty();
        }
        var scratch = scope.scratch();
        scratch.requireSpace(manifest.raw().bytes());
        var file = scratch.newFile();
        try (var transfer = progress.transfer()) {
            scope.repository().reader().stage(manifest, file, transfer);
            transfer.started("inspecting " + manifest.id(), 0);
            try (var snapshot = SnapshotFile.open(file)) {
                return Optional.of(
                        BackupContents.of(ContentReader.read(snapshot, new PathDepth(depth), top)));
            }
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private void requireSignedBy(VerifyingKey key, BackupInfo backup) {
        var problem = backup.source().signatureStatus().problem("backup " + backup.id(), key);
        if (problem.isPresent()) {
            throw ErrorCode.SIGNER_NOT_KNOWN.error(
                    problem.get().text(),
                    "Nothing was downloaded.",
                    Subcommand.BACKUP_LIST
                            .on(scope.name())
                            .comment("shows the signer of each backup"));
        }
    }

    /// Writes a backup to a snapshot file, which appears only after it has been verified.
    public Exported export(String id, Path file, ProgressListener progress)
            throws IOException, InterruptedException {
        var key = scope.requireTrust();
        var backup = find(id);
        requireSignedBy(key, backup);
        try (var transfer = progress.transfer()) {
            scope.repository().reader().fetch(backup.source().manifest(), file, transfer);
        }
        return new Exported(
                backup.id(),
                file.toString(),
                backup.contents().rawBytes(),
                backup.contents().sha256(),
                backup);
    }

    /// Exempts a backup from retention until it is released. Only `backup hold` may call this,
    /// because it changes an existing hold; other code uses [BackupHolds#place].
    public HoldState hold(String id, String reason) throws IOException, InterruptedException {
        var _ = scope.requireOwnership();
        var backup = scope.find(id);
        Optional<BackupHolds.Missed> missed =
                new BackupHolds(scope).hold(backup.manifest(), Text.printable(reason));
        return new HoldState(backup.id().toString(), true, backup.held(), missed);
    }

    /// Removes the hold from a backup. Only `backup release` may call this.
    public HoldState release(String id) throws IOException, InterruptedException {
        var _ = scope.requireOwnership();
        var backup = scope.find(id);
        BackupHolds.Outcome released = new BackupHolds(scope).release(backup.manifest());
        return new HoldState(backup.id().toString(), false, released.changed(), released.missed());
    }

    /// The recovery window, and the losses that an operator can accept.
    ///
    /// @param suspect the newest backup, if only its key count keeps `--latest` from using it
    public record Restorable(WindowInfo window, List<Gap> openGaps, Optional<Backup> suspect) {}

    /// Returns the revisions that can be restored from the store.
    public Restorable restorable(ProgressListener progress) throws IOException {
        try (var _ = progress.task(READING)) {
            Branches branches = scope.branches();
            StoredHistory main = branches.main();
            return new Restorable(
                    WindowInfo.of(branches, scope.ownLineage(), clock.instant()),
                    main.openGaps(clock.instant()),
                    main.backups().awaitingAcceptance());
        }
    }

    /// The branch that restores and retention use, and those that they leave alone.
    public record Choice(
            WindowInfo.BranchInfo chosen,
            List<WindowInfo.BranchInfo> abandoned,
            @JsonIgnore BranchChoice record) {}

    /// Plans the choice of one branch of a fork.
    ///
    /// @throws OperatorException [ErrorCode#USAGE] if no fork has such a branch
    public Choice planChoice(String id, Caller caller) throws IOException {
        scope.requireOwnership();
        var branches = scope.branches();
        // The sides of a fork that no backup has recorded share a lineage, and can only be
        // abandoned together.
        if (branches.all().stream()
                .anyMatch(side ->
                        !side.hasOwnLineage()
                                && (side.id().equals(id) || side.lineage().text().equals(id)))) {
            throw ErrorCode.HISTORY_FORKED.error(
                    "cannot choose a branch yet: no backup has recorded the fork",
                    "Nothing was changed. Restores can select a branch with --branch.",
                    Subcommand.BACKUP_NOW
                            .on(scope.name())
                            .comment("a running daemon records it within a minute")
                            .then(Subcommand.BACKUP_STATUS.on(scope.name())));
        }
        var branch = branches.named(id);
        if (branches.rivalsOf(branch).isEmpty()) {
            throw ErrorCode.USAGE.error(
                    "lineage %s has not forked, so there is nothing to choose".formatted(id),
                    "Nothing was changed.",
                    Subcommand.BACKUP_STATUS.on(scope.name()));
        }
        var own = scope.ownLineage();
        return new Choice(
                WindowInfo.BranchInfo.of(
                        branch, branches, own.equals(Optional.of(branch.lineage()))),
                branches.rivalsOf(branch).stream()
                        .map(rival ->
                                WindowInfo.BranchInfo.of(
                                        rival, branches, own.equals(Optional.of(rival.lineage()))))
                        .toList(),
                branches.choose(branch, caller.user(), clock.instant()));
    }

    /// Records a choice in the store, where every manager finds it.
    public void choose(Choice choice) throws IOException, InterruptedException {
        var cluster = scope.requireOwnership();
        var record = choice.record();
        var ledger = new HistoryLedger(cluster.state(), scope.address().id());
        if (!ledger.choose(record, scope.repository(), cluster.pki().signer())) {
            throw ErrorCode.CONFLICT.error(
                    "another choice of a branch was recorded in the meantime",
                    "This choice was not recorded.",
                    Subcommand.BACKUP_STATUS.on(scope.name()));
        }

        if (scope.isConfiguredStore()) {
            var listedAt = clock.instant();
            ledger.updateFindings(scope.allBranches(), listedAt, clock);
        }
    }
}
