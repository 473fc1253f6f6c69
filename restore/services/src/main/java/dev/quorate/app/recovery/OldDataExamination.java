package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.recovery.OldDataReader.Directory;
import dev.quorate.app.recovery.OldDataReader.Rescued;
import dev.quorate.app.snapshot.SnapshotFileService;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.catalog.RetentionHold.SplitBrain;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.inspect.Divergence;
import dev.quorate.backup.status.ReturnedCopies;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.host.QuarantinedData;
import dev.quorate.manager.host.RecordReading;
import dev.quorate.manager.host.ssh.SshException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterEvent;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.rescue.Verdict;

import java.io.IOException;
import java.net.ConnectException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Finds and saves the writes of members that have outlived an in-place restore or a quorum
/// recovery. The planner has already stopped them, and marked their quarantined data as returned.
///
/// 1. Record the unexamined copies, so that status reports them even if their hosts fail again.
/// 2. Rescue the most advanced state from all returned copies of one incarnation.
/// 3. Find the last revision that the restore knew of ([#sharedRevision]). Copies that end there
///    are settled.
/// 4. Otherwise, record the split brain, and import the state as a backup. An import is never
///    `--latest`.
/// 5. Write the split brain into the backup's hold, where every manager finds it.
///
/// **There is no point of no return.** The hosts are only read. After a failure, the copies stay
/// pending with its cause, and the next run starts over.
record OldDataExamination(
        SplitBrainService service,
        ClusterReconciler.Binaries binaries,
        InventoryService inventory,
        ManagedCluster cluster,
        ClusterView view,
        Caller caller,
        ProgressListener progress) {
    /// @param unlisted the hosts that could not be read
    private record Listing(List<Directory> directories, Set<String> unlisted) {}

    private interface Step {
        void run() throws IOException, InterruptedException;
    }

    void run() throws IOException, InterruptedException {
        update(known -> known.withShown(view));
        Listing listing = listHosts();
        List<Directory> directories = listing.directories();
        for (Incarnation incarnation :
                directories.stream().map(Directory::incarnation).distinct().toList()) {
            List<Directory> related =
                    directories.stream()
                            .filter(each -> each.incarnation().equals(incarnation))
                            .toList();
            List<String> pending =
                    related.stream().map(Directory::name).filter(known()::isPending).toList();
            if (!pending.isEmpty()) {
                attempt(pending, () -> examine(incarnation, related, listing.unlisted()));
            }
        }
    }

    /// Lists the quarantined directories, and the hosts that could not be listed. One failing host
    /// must not hide the data on the others.
    private Listing listHosts() throws IOException, InterruptedException {
        var listing = new Listing(new ArrayList<>(), new HashSet<>());
        for (HostView host : view.hosts()) {
            Optional<List<Directory>> found = Optional.empty();
            // On a host with an old member, the move into quarantine may be unfinished.
            if (host.reachable() && !host.superseded()) {
                found =
                        RecoverySourceSelector.attempt(
                                () -> Optional.of(listDirectories(host.spec())),
                                _ -> Optional.empty());
            }
            found.ifPresentOrElse(
                    listing.directories()::addAll, () -> listing.unlisted().add(host.name()));
        }
        var absent =
                new ArrayList<>(
                        known().pending().stream().map(ReturnedCopies.Pending::copy).toList());
        listing.directories().forEach(directory -> absent.remove(directory.name()));
        update(known ->
                known.withProblem(
                        absent,
                        "its host cannot be read, or the directory is missing or incomplete"));
        return listing;
    }

    private List<Directory> listDirectories(HostSpec host) throws IOException {
        var directories = new ArrayList<Directory>();
        for (QuarantinedData data : cluster.hosts().listQuarantined(host)) {
            if (data.reason().startsWith(PlanStep.QuarantineData.BEFORE_RESTORE)
                    && data.record() instanceof RecordReading.Present(var record)) {
                var directory = new Directory(host, data, record.incarnation());
                if (record.clusterUid().equals(cluster.record().uid())) {
                    directories.add(directory);
                } else {
                    update(known -> known.withSettled(List.of(directory.name())));
                }
            }
        }
        return directories;
    }

    private void examine(Incarnation incarnation, List<Directory> related, Set<String> unlisted)
            throws IOException, InterruptedException {
        if (known().pending().stream().allMatch(copy -> copy.found().isPresent())) {
            // Only the upload is missing, so nothing is copied again while the store is down.
            try (BackupScope scope = service.openStore(cluster)) {
                scope.requireOwnership();
            }
        }
        try (var reader = new OldDataReader(cluster, binaries, progress)) {
            Optional<Rescued> returned =
                    reader.read(
                            related.stream().filter(Directory::returned).toList(),
                            (directory, failure) ->
                                    recordFailure(List.of(directory.name()), failure));
            if (returned.isEmpty()) {
                return;
            }
            Rescued old = returned.get();
            Optional<Rescued> replaced = readReplaced(reader, related);
            long shared =
                    replaced.isPresent()
                            ? sharedRevision(incarnation, old, replaced.get())
                            : sourceRevision(incarnation).orElse(0L);
            if (old.revision() > shared) {
                save(old, shared);
            } else if (replaced.isEmpty() && hasRestoredHost(unlisted)) {
                update(known ->
                        known.withProblem(
                                old.copies(),
                                "the host with the data to compare it with is unreachable"));
            } else {
                settle(old);
            }
        }
    }

    /// Reads the members that the restore has stopped itself. Their data may be lost or damaged,
    /// which is the usual reason for a recovery.
    private Optional<Rescued> readReplaced(OldDataReader reader, List<Directory> related)
            throws IOException, InterruptedException {

        try {
            return reader.read(
                            related.stream().filter(each -> !each.returned()).toList(),
                            OldDataExamination::requireLasting)
                    .filter(replaced -> replaced.verdict().consistent());
        } catch (OperatorException failed) {
            if (failed.code() == ErrorCode.NOTHING_RESCUED) {
                return Optional.empty();
            }
            throw failed;
        }
    }

    /// Fails if the reason why a directory is unreadable may be temporary. Data that may be
    /// readable later must not be left out of the comparison.
    private static void requireLasting(Directory directory, Exception failure) throws IOException {
        OperatorException error = Errors.toOperatorException(failure);
        if (failure instanceof ConnectException
                || failure instanceof SshException
                || error.code() == ErrorCode.SCRATCH_SPACE) {
            throw new IOException(
                    "cannot compare it with %s: %s".formatted(directory.name(), error.problem()),
                    failure);
        }
    }

    /// Returns the revision up to which the returned writes were restored, or discarded on purpose.
    /// Without any evidence, that is 0.
    private long sharedRevision(Incarnation incarnation, Rescued old, Rescued replaced)
            throws IOException {
        Optional<Long> source = sourceRevision(incarnation);

        long common = Divergence.sharedRevision(old.file(), replaced.file());
        if (source.isEmpty()) {
            return common;
        }
        if (source.get() > replaced.revision()) {
            // The source was the backups, which have only committed writes.
            return source.get();
        }
        return wentBackOnPurpose(incarnation) ? common : Math.min(common, source.get());
    }

    private boolean wentBackOnPurpose(Incarnation incarnation) throws IOException {
        InPlace last = cluster.record().inPlace().orElseThrow();
        return last.previous().incarnation().equals(incarnation)
                && last.request().kind() != Request.Kind.RECOVERY
                && !last.request().equals(Request.UNKNOWN);
    }

    /// Returns the revision of this incarnation that was last restored. The cluster record has only
    /// the latest restore.
    private Optional<Long> sourceRevision(Incarnation incarnation) throws IOException {
        Optional<LineageOrigin> recorded =
                LineageOrigin.parse(cluster.record().origin())
                        .filter(origin -> origin.lineage().isOf(incarnation));
        if (recorded.isPresent()) {
            return recorded.map(LineageOrigin::revision);
        }
        try (BackupScope scope = service.openStore(cluster)) {
            return scope.repository().lineages(scope.requireSigner()).manifests().stream()
                    .filter(lineage -> lineage.replaces(incarnation))
                    .sorted(Comparator.comparing(LineageManifest::incarnation).reversed())
                    .flatMap(lineage -> lineage.origin().stream())
                    .filter(origin -> origin.lineage().isOf(incarnation))
                    .map(LineageOrigin::revision)
                    .findFirst();
        }
    }

    private boolean hasRestoredHost(Set<String> hosts) throws IOException {
        return cluster.record().restore().placements().stream()
                .anyMatch(placement -> hosts.contains(placement.host()));
    }

    private void settle(Rescued old) throws IOException {
        if (old.verdict() != Verdict.EXACT) {
            update(known ->
                    known.withProblem(
                            old.copies(),
                            "it is damaged, and can be read only up to revision "
                                    + old.revision()));
            return;
        }
        update(known -> known.withSettled(old.copies()));
        progress.note("The old data has no further writes: " + String.join(", ", old.copies()));
    }

    private void save(Rescued old, long shared) throws IOException, InterruptedException {
        Divergence.Changes changes = Divergence.changesAfter(old.file(), shared);
        var writes =
                new SplitBrain(
                        old.copies(),
                        shared + 1,
                        old.revision(),
                        changes.keys(),
                        changes.deletions(),
                        old.verdict() == Verdict.EXACT,
                        false);
        update(known -> known.withFound(writes));
        try (BackupScope scope = service.openStore(cluster)) {
            Catalog catalog = scope.catalog();
            inventory.recordSplitBrains(scope.repository(), catalog, scope.requireSigner());
            Optional<Backup> earlier = earlierBackup(catalog, old);
            Backup backup =
                    earlier.isPresent()
                            ? earlier.get()
                            : SnapshotFileService.importInto(
                                            scope,
                                            old.file(),
                                            SplitBrainService.HOLD_REASON,
                                            caller,
                                            SplitBrainService.LOCK_TIMEOUT,
                                            progress)
                                    .backup()
                                    .source();
            SplitBrainService.hold(scope, backup, writes);
            var saved = new ReturnedCopies.Saved(backup.id().toString(), writes);
            cluster.state()
                    .append(
                            ClusterEvent.of(
                                    cluster.clock().instant(),
                                    "lineage",
                                    saved.describe(),
                                    caller.user()));
        }
    }

    /// Returns the backup of the same state, if another host of that side has returned earlier.
    private Optional<Backup> earlierBackup(Catalog catalog, Rescued old) throws IOException {
        List<String> saved = known().saved().stream().map(ReturnedCopies.Saved::backup).toList();
        return catalog.backups().stream()
                .filter(backup ->
                        saved.contains(backup.id().toString())
                                && backup.level().verified()
                                && backup.trusted())
                .filter(backup ->
                        backup.manifest().revision() == old.revision()
                                && backup.manifest().hashKv() == old.hashKv())
                .findFirst();
    }

    private void attempt(List<String> copies, Step step) throws IOException, InterruptedException {
        try {
            step.run();
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            recordFailure(copies, failed);
        }
    }

    private void recordFailure(List<String> copies, Exception failure) throws IOException {
        String problem = Errors.toOperatorException(failure).problem();
        update(known -> known.withProblem(copies, Text.printable(problem)));
    }

    private ReturnedCopies known() throws IOException {
        return ReturnedCopies.read(cluster.state());
    }

    private void update(UnaryOperator<ReturnedCopies> change) throws IOException {
        ReturnedCopies.update(cluster.state(), change);
    }
}
