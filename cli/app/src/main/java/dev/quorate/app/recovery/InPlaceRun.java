package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.recovery.InPlacePlanner.Work;
import dev.quorate.app.restore.PhaseTimes;
import dev.quorate.backup.capture.SnapshotBackup.Installed;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.spec.Capability;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.ScratchSnapshot;
import dev.quorate.restore.install.RestoreTool;
import dev.quorate.restore.kubeadm.ControlPlaneRebuild;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.verify.RestoreVerification;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Restores a cluster in place: it replaces the data of all members with the source of a confirmed
/// [InPlacePlan]. An undo and a [QuorumRecovery] differ only in the source that [InPlacePlanner]
/// has chosen.
///
/// 1. Take the operation lock, and refuse if the record or the spec has changed since the plan.
/// 2. If an unfinished restore has left the source's members running, stop them and compare the
///    sources again. This applies only to an undo or a quorum recovery.
/// 3. Build one snapshot file for the revision.
/// 4. Stage the new data on the hosts, next to the old data. The old members keep serving.
/// 5. If the cluster has quorum, hold a backup of its current state. Store the spec of the new
///    members of a managed cluster.
/// 6. Write the new incarnation, which identifies the new data, to the cluster record. **This is
///    the point of no return.** It suspends automatic repair and archiving.
/// 7. Stop the old members, quarantine their data, and move the staged data into place. Start the
///    new members, compare them with the snapshot, and return the cluster to service.
/// 8. Back up the restored cluster, and mark the record active.
///
/// A failure before step 6 leaves the old data in place. After step 6, nothing is rolled back: the
/// same command resumes at the [Phase] that the hosts show, and `restore undo` is another restore,
/// from the quarantined data or the held backup. The old data is never deleted. A backup that fails
/// in step 5 or 8 is only a warning.
public final class InPlaceRun {
    private static final String HOLD_REASON = "the state before an in-place restore";

    private final InPlacePlanner planner;
    private final InPlaceCluster cluster;
    private final Cluster handle;
    private final ProgressListener progress;
    private final ClusterRegistry registry;
    private final Repositories repositories;
    private final ClusterBinaries binaries;
    private final RestoreTool tool;
    private final PhaseClock time;

    InPlaceRun(
            InPlacePlanner planner,
            ClusterRegistry registry,
            Repositories repositories,
            ClusterBinaries binaries,
            RestoreTool tool) {
        this.planner = planner;
        this.cluster = planner.cluster();
        this.handle = cluster.handle();
        this.progress = cluster.progress();
        this.registry = registry;
        this.repositories = repositories;
        this.binaries = binaries;
        this.tool = tool;
        this.time = new PhaseClock(handle.clock());
    }

    /// Refuses a plan early that [#apply] would refuse only after it has prepared the data.
    ///
    /// @throws OperatorException if files of a kubeadm node lack the operator's consent
    public void requireConsent() {
        cluster.rebuild().ifPresent(ControlPlaneRebuild::requireConsent);
    }

    /// Runs the restore, or resumes it.
    ///
    /// @throws OperatorException [ErrorCode#CONFLICT] if the cluster has changed since the plan, or
    ///   the error of the step that failed
    public InPlaceResult apply(InPlacePlan confirmed) throws IOException, InterruptedException {
        time.skip();
        EtcdBinaries etcd = binariesFor(confirmed);
        try (HeldLock lock = takeOperationLock();
                var _ = progress.resumable();
                var source = new ScratchSnapshot(handle, etcd, tool)) {
            requireUnchangedSincePlan();
            var replacement = new DataReplacement(handle.state(), cluster.driver(), source, lock);
            boolean mayBeStopped = false;
            try {
                if (!confirmed.resumed()) {
                    Work work = confirmed.work().orElseThrow();
                    if (replacement.stopSource(work.request())) {
                        mayBeStopped = true;
                        work = compareSourcesAgain(work, confirmed.revision());
                    }
                    buildSnapshot(source, work);
                    stageSaveAndCommit(replacement, source, work); // The point of no return.
                }
                mayBeStopped = true;
                return complete(replacement, source, confirmed.planning());
            } catch (OperatorException failed) {
                throw explain(failed, source, mayBeStopped);
            }
        }
    }

    /// Runs the steps after the point of no return. Each of them may be repeated.
    private InPlaceResult complete(
            DataReplacement replacement, ScratchSnapshot source, Duration planning)
            throws IOException, InterruptedException {
        ClusterRecord record = handle.record();
        InPlace committed = record.inPlace().orElseThrow();
        Optional<Duration> untilServing = swapStartAndVerify(replacement, committed);
        Remedy remaining = cluster.driver().conclude(record.restore());
        backUpRestoredData(source, committed);
        ClusterView view = cluster.observe();
        dropLostHosts(view);
        refreshRecoveryWindow();
        replacement.finish();
        time.end(Part.BACKUP);
        PhaseTimes times = PhaseTimes.of(planning, time.phases(), time.of(Part.BACKUP));
        return result(record, view, source.verification(), untilServing, times, remaining);
    }

    private EtcdBinaries binariesFor(InPlacePlan plan) throws IOException, InterruptedException {
        EtcdVersion version = plan.work().map(Work::version).orElse(cluster.version());
        return binaries.of(handle, version, progress);
    }

    private HeldLock takeOperationLock() throws IOException {
        InPlacePlanner.Options options = cluster.options();
        return handle.lock(
                Role.OPERATION,
                options.command(),
                options.caller().user(),
                options.timeouts().lock());
    }

    private void requireUnchangedSincePlan() throws IOException {
        if (!handle.record().equals(cluster.record()) || !handle.spec().equals(cluster.stored())) {
            throw DataReplacement.changed(handle.name());
        }
    }

    /// The members may have accepted writes until they were stopped. The new plan may restore more
    /// than the operator has confirmed, but never less.
    private Work compareSourcesAgain(Work confirmed, long confirmedRevision)
            throws IOException, InterruptedException {
        InPlacePlan plan = planner.replan(confirmed);
        if (plan.revision() < confirmedRevision) {
            throw DataReplacement.changed(handle.name());
        }
        return plan.work().orElseThrow();
    }

    private void buildSnapshot(ScratchSnapshot source, Work work)
            throws IOException, InterruptedException {

        try (var transfer = progress.transfer()) {
            time.assign(
                    Part.FETCH,
                    source.build(
                            planner.rebuilder(work.source()),
                            cluster.spec(),
                            work.members(),
                            transfer));
        }
        time.end(Part.REBUILD);
    }

    /// [DataReplacement#begin] stages the data, calls back, and then writes the cluster record.
    private void stageSaveAndCommit(DataReplacement replacement, ScratchSnapshot source, Work work)
            throws IOException, InterruptedException {
        ProgressListener.Scope staging = progress.task("Preparing the data of the new members");
        DataReplacement.Saver beforeCommit =
                (view, served) -> {
                    staging.close();
                    time.end(Part.INSTALL);
                    if (work.request().kind() == Request.Kind.RECOVERY) {
                        cluster.requireNoQuorum(view, work.from());
                    }
                    Optional<String> saved = Optional.empty();
                    if (served && QuorumStarter.hasQuorum(view)) {
                        saved = saveCurrentState(view);
                    }
                    if (handle.can(Capability.PROVISION)) {
                        storeNewSpec(
                                work.restore(), source.binaries().version(), replacement.lock());
                    }
                    time.end(Part.BACKUP);
                    return saved;
                };
        try {
            replacement.begin(work.order(), cluster::observe, beforeCommit, handle.clock());
        } finally {
            staging.close();
        }
    }

    private void storeNewSpec(RestorePlan restore, EtcdVersion version, HeldLock lock)
            throws IOException, InterruptedException {
        ManagedSpec spec = cluster.spec().requireManaged();
        Backup base = restore.point().chain().base();
        Restorer.keepAccess(handle, base.manifest(), handle.clock());
        lock.check();
        registry.change(handle, spec.withVersion(version));
    }

    /// Runs the remaining phases, and returns the time until the cluster was back in service.
    private Optional<Duration> swapStartAndVerify(DataReplacement replacement, InPlace committed)
            throws IOException, InterruptedException {
        InstantSource clock = handle.clock();
        Instant begun = clock.instant();
        var servingAt = new AtomicReference<>(begun);
        List<Placement> intact =
                replacement.run(phase -> {
                    time.end(partOf(phase));
                    if (phase != Phase.VERIFY) {
                        servingAt.set(clock.instant());
                    }
                });
        int planned = committed.placements().size();
        if (intact.size() < planned) {
            progress.warning(
                    "only %d of the %d restored members are reachable and have their data"
                            .formatted(intact.size(), planned));
        }
        return replacement
                .driver()
                .servingSince(servingAt.get())
                .map(end -> Duration.between(begun, end));
    }

    private static Part partOf(Phase phase) {
        return switch (phase) {
            case STAGE -> Part.INSTALL;
            case VERIFY -> Part.VERIFY;
            case STOP, SWAP, START, PUBLISH, DONE, LOST -> Part.START;
        };
    }

    /// Without a backup in the new lineage, `--latest` would mean the data that was just replaced.
    private void backUpRestoredData(ScratchSnapshot source, InPlace committed)
            throws IOException, InterruptedException {
        Optional<Installed> installed = started(committed.at()).flatMap(source::installed);
        var _ =
                withBackups(
                        "cannot back up the restored cluster",
                        backups -> backUp(backups, installed));
    }

    private void refreshRecoveryWindow() throws IOException, InterruptedException {
        try {
            var _ = new InventoryService(repositories.stores(), handle).scan();
        } catch (OperatorException | IOException failed) {
            progress.warning(
                    "status shows the old recovery window until the daemon can list the"
                            + " backup store");
        }
    }

    private InPlaceResult result(
            ClusterRecord record,
            ClusterView view,
            Optional<RestoreVerification> verified,
            Optional<Duration> untilServing,
            PhaseTimes times,
            Remedy remaining)
            throws IOException {
        InPlace committed = record.inPlace().orElseThrow();
        Optional<Journal.Operation> lastRestore =
                operations().reversed().stream()
                        .filter(operation -> operation.kind().equals("restore"))
                        .findFirst();
        Optional<LineageId> lineage =
                view.membership()
                        .map(members -> LineageId.of(members.clusterId(), record.incarnation()));
        return new InPlaceResult(
                handle.name(),
                lastRestore.map(Journal.Operation::id),
                lineage.map(LineageId::text),
                committed.revision(),
                committed.served(),
                committed.placements().size(),
                verified.map(RestoreVerification::voters).orElse(0),
                verified.map(RestoreVerification::keys),
                verified.filter(RestoreVerification::matchesSnapshot).isPresent(),
                committed.previous().backup(),
                wasDownBefore(committed.request()) ? Optional.empty() : untilServing,
                times,
                remaining);
    }

    private List<Journal.Operation> operations() throws IOException {
        return handle.state().journal().operations();
    }

    /// Returns whether the outage began before this command, so that its length is unknown.
    private boolean wasDownBefore(Request request) {
        return cluster.restoring()
                || cluster.rebuildsAllNodes()
                || request.kind() == Request.Kind.RECOVERY;
    }

    /// Adds the state in which a failure has left the cluster, and the way to continue.
    private OperatorException explain(
            OperatorException failed, ScratchSnapshot source, boolean mayBeStopped)
            throws IOException {
        if (source.verificationFailed() || failed.code() == ErrorCode.VERIFICATION_FAILED) {
            return InPlaceErrors.unverified(failed, handle.record());
        }
        if (mayBeStopped && failed.code() != ErrorCode.QUORUM_LOST) {
            return InPlaceErrors.unfinished(failed, handle.record());
        }
        return cluster.withWrittenFiles(failed);
    }

    /// A host that the cluster has left stays in the spec while it is reachable, because an undo
    /// reads its quarantined data.
    private void dropLostHosts(ClusterView view) throws IOException {
        List<HostSpec> kept =
                view.hosts().stream()
                        .filter(host -> host.reachable() || !host.spec().draining())
                        .map(HostView::spec)
                        .toList();
        if (kept.size() < view.hosts().size()) {
            handle.write(handle.managedSpec().withHosts(kept));
        }
    }

    /// Returns when the first restored member was about to start. The old members had stopped by
    /// then, so a backup with this time is later than all of their writes.
    private Optional<Instant> started(Instant begun) throws IOException {
        return operations().stream()
                .flatMap(operation -> operation.entries().stream())
                .filter(entry -> entry.step().orElse(null) instanceof PlanStep.StartMember)
                .map(JournalEntry::at)
                .filter(begun::isBefore)
                .min(Comparator.naturalOrder());
    }

    /// Quorate never releases this hold, because the backup has writes that the restore discards.
    private Optional<String> saveCurrentState(ClusterView view)
            throws IOException, InterruptedException {
        return withBackups(
                "cannot save the current state, so an undo depends on the quarantined data",
                backups -> {
                    Optional<String> archived =
                            RecoverySourceSelector.attempt(
                                    () -> holdArchived(backups, view),
                                    _ -> Optional.<String>empty());
                    if (archived.isPresent()) {
                        return archived.get();
                    }
                    String id = backUp(backups, Optional.empty());
                    backups.hold(id, HOLD_REASON);
                    progress.note(
                            "Saved the current state as backup %s, which is held until you release it"
                                    .formatted(id));
                    return id;
                });
    }

    private Optional<String> holdArchived(BackupService backups, ClusterView view)
            throws IOException, InterruptedException {
        Optional<RestoreChain> chain =
                new ArchivedState(handle, backups.scope(), progress).find(view);

        if (chain.isEmpty()) {
            return Optional.empty();
        }
        Backup base = chain.get().base();
        String id = base.id().toString();
        if (!base.held()) {
            backups.hold(id, HOLD_REASON);
        }
        progress.note(
                "The current state (revision %d) can be restored from backup %s and the archive; that backup is held until you release it"
                        .formatted(chain.get().revision(), id));
        return Optional.of(id);
    }

    private String backUp(BackupService backups, Optional<Installed> installed)
            throws IOException, InterruptedException {
        InPlacePlanner.Options options = cluster.options();
        return backups.create(options.caller(), options.timeouts().operation(), progress, installed)
                .backup()
                .id();
    }

    private interface BackupAction {
        String run(BackupService backups) throws IOException, InterruptedException;
    }

    /// Only warns of a failure, because a broken backup store must not prevent a recovery.
    private Optional<String> withBackups(String warning, BackupAction action)
            throws IOException, InterruptedException {
        try (BackupScope scope = repositories.openForWriting(handle.name(), Optional.empty())) {
            return Optional.of(action.run(new BackupService(handle.clock(), scope)));
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            progress.warning(
                    "%s: %s"
                            .formatted(
                                    warning,
                                    Text.printable(Errors.toOperatorException(failed).problem())));
            return Optional.empty();
        }
    }
}
