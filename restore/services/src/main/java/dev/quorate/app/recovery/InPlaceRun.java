package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupHolds;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.HoldRequest;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.inventory.InventoryService;
import dev.quorate.app.rescue.SurvivorCopy;
import dev.quorate.app.restore.PhaseTimes;
import dev.quorate.backup.capture.SnapshotBackup.Installed;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.HoldTerms;
import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.manager.claim.SettingsConfirmation;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.plan.model.PlanStep;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.ClusterStarter;
import dev.quorate.restore.PhaseClock;
import dev.quorate.restore.PhaseClock.Part;
import dev.quorate.restore.ScratchSnapshot;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.install.RestoreTool;
import dev.quorate.restore.plan.RestoreChain;
import dev.quorate.restore.rebuild.AssumedLease;
import dev.quorate.restore.verify.RestoreVerification;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/// Restores a cluster in place: it replaces the data of all members with the source of a confirmed
/// [InPlacePlan]. An undo and a [QuorumRecovery] differ only in the source that [InPlacePlanner]
/// has chosen.
///
/// 1. Take the operation lock, and refuse if the record or the spec has changed since the plan.
/// 2. Build one snapshot file for the revision, and check Quorate's login against its users.
///    Meanwhile, [LiveComparison] checks the plan against the data of the running cluster.
/// 3. Stage the new data on the hosts, next to the old data. The old members keep serving.
/// 4. Check the plan against the hosts again. If the cluster has quorum, hold a backup of its
///    current state. Store the spec of the new members of a managed cluster.
/// 5. Write the new incarnation, which identifies the new data, to the cluster record. That
///    suspends automatic repair and archiving. With the snapshot, **this is the point of no
///    return.**
/// 6. Stop the old members, quarantine their data, and move the staged data into place. Start the
///    new members, compare them with the snapshot, and return the cluster to service.
/// 7. Back up the restored cluster, and mark the record active.
///
/// A quorum recovery, and the undo of an unfinished restore, read members that can accept writes
/// until they are stopped. So they take steps 4 and 5 without a snapshot, stop the old members, and
/// compare the sources again. Steps 2 and 3 follow, and then the point of no return. After a
/// failure in between, the same command compares the sources once more.
///
/// A failure before step 5 leaves the old data in place. After the point of no return, nothing is
/// rolled back: the same command resumes at the [Phase] that the hosts show, and `restore undo` is
/// another restore, from the quarantined data or the held backup. The old data is never deleted. A
/// backup that fails in step 4 or 7 is only a warning.
public final class InPlaceRun {
    private static final String HOLD_REASON = "the state before an in-place restore";
    private static final String STAGING = "Preparing the data of the new members";

    /// The refusals of a cluster that has or may have quorum again, and so has lost no data.
    private static final Set<ErrorCode> QUORUM_IS_BACK =
            Set.of(ErrorCode.NOT_APPLICABLE, ErrorCode.QUORUM_UNCONFIRMED);

    private final InPlacePlanner planner;
    private final InPlaceCluster cluster;
    private final Cluster handle;
    private final ProgressListener progress;
    private final ClusterRegistry registry;
    private final Repositories repositories;
    private final ClusterBinaries binaries;
    private final Function<BackupScope, BackupService> backupServices;
    private final Function<Cluster, InventoryService> inventories;
    private final RestoreTool tool;
    private final PhaseClock time;
    private final SurvivorCopy survivorCopy;
    private SettingsConfirmation confirmation = SettingsConfirmation.NONE;

    /// The newest state in the backups that the running cluster has matched.
    private Optional<RecordedState> archived = Optional.empty();

    private boolean announced;

    InPlaceRun(
            InPlacePlanner planner,
            ClusterRegistry registry,
            Repositories repositories,
            ClusterBinaries binaries,
            RestoreTool tool,
            Function<BackupScope, BackupService> backupServices,
            Function<Cluster, InventoryService> inventories) {
        this.planner = planner;
        this.backupServices = backupServices;
        this.inventories = inventories;
        this.cluster = planner.observer().cluster();
        this.handle = cluster.handle();
        this.progress = cluster.progress();
        this.registry = registry;
        this.repositories = repositories;
        this.binaries = binaries;
        this.tool = tool;
        this.time = new PhaseClock(handle.clock());
        this.survivorCopy = new SurvivorCopy(handle.state());
    }

    /// Refuses a plan early that [#apply] would refuse only after it has prepared the data.
    ///
    /// @throws OperatorException if files of a kubeadm node lack the operator's consent
    public void requireConsent() {
        cluster.files().requireConsent();
    }

    /// Returns what the restore weakens: through its spec file, or because another cluster's
    /// encrypted data is backed up in plain text from now on.
    public List<SpecDiff.Change> weakenings(InPlacePlan plan) throws IOException {
        if (plan.work().isEmpty()) {
            return List.of();
        }
        var found = new ArrayList<SpecDiff.Change>();
        if (cluster.options().specFile().isPresent()) {
            found.addAll(new SettingsGate(handle.state()).weakenings(cluster.spec()));
        }
        found.addAll(cluster.exposure(plan.work().get().source()));
        return SpecDiff.oncePerField(found);
    }

    /// Runs the restore, or resumes it.
    ///
    /// @throws OperatorException [ErrorCode#CONFLICT] if the cluster has changed since the plan, or
    ///   the error of the step that failed
    public InPlaceResult apply(InPlacePlan confirmed, SettingsConfirmation ofWeakenings)
            throws IOException, InterruptedException {
        confirmation = ofWeakenings;
        time.skip();
        EtcdBinaries etcd = binariesFor(confirmed);
        try (HeldLock lock = takeOperationLock();
                survivorCopy;
                var source = new ScratchSnapshot(handle, etcd, tool);
                var _ = progress.resumable(source::describeCheckpoints)) {
            requireUnchangedSincePlan();
            var replacement = new DataReplacement(handle.state(), cluster.driver(), source, lock);
            try {
                Optional<InPlaceResult.Recovered> recovered = Optional.empty();
                Optional<String> usersLoss = Optional.empty();
                if (confirmed.work().isPresent()) {
                    ReplacementWork work = confirmed.work().get();
                    planner.observer()
                            .safeguards()
                            .requireNoNewFault(work, planner.observer().view());
                    ReplacementWork installed = begin(replacement, source, confirmed);
                    recovered = installed.recovered(handle);
                    RestoreChain used = source.chain().orElse(installed.restore().point().chain());
                    usersLoss = installed.source().users(used).loss();
                }
                return complete(
                        replacement,
                        source,
                        new Beginning(confirmed.planning(), recovered, usersLoss));
            } catch (ClosedByInterruptException interrupted) {
                throw interrupted;
            } catch (OperatorException | IOException failed) {
                boolean mayBeStopped =
                        confirmed.work().isEmpty() || !handle.record().equals(cluster.record());
                throw withSurvivorCopy(
                        explain(Errors.toOperatorException(failed), source, mayBeStopped));
            }
        }
    }

    /// Runs the steps up to the point of no return, and returns what is installed.
    private ReplacementWork begin(
            DataReplacement replacement, ScratchSnapshot source, InPlacePlan plan)
            throws IOException, InterruptedException {
        ReplacementWork confirmed = plan.work().orElseThrow();
        var comparison = new LiveComparison(cluster, plan, newestArchived());
        if (DataReplacementPlanner.sourceMayChange(cluster.record(), confirmed.request())) {
            archived = comparison.during(() -> {}, 0);
            return stopAndChoose(replacement, source, confirmed);
        }
        archived =
                comparison.during(
                        () -> buildSnapshot(source, confirmed),
                        SnapshotRebuilder.spaceMax(confirmed.restore()));
        time.end(Part.BACKUP);
        ProgressListener.Scope staging = progress.task(STAGING);
        DataReplacement.Saver afterStaging =
                (view, served) -> {
                    staging.close();
                    return beforeSuperseding(confirmed, replacement.lock(), view, served);
                };
        try {
            replacement.begin(confirmed.order(), cluster::observe, afterStaging, handle.clock());
        } finally {
            staging.close();
        }
        return confirmed;
    }

    private ReplacementWork stopAndChoose(
            DataReplacement replacement, ScratchSnapshot source, ReplacementWork confirmed)
            throws IOException, InterruptedException {
        confirmed.choice().holdSelected(survivorCopy);
        DataReplacement.Saver beforeStop =
                (view, served) -> beforeSuperseding(confirmed, replacement.lock(), view, served);
        DataReport stopped =
                replacement.stopSource(
                        confirmed.order(),
                        planner.observer()::observeAgain,
                        beforeStop,
                        handle.clock());
        time.end(Part.START);

        ReplacementWork chosen = planner.compareSourcesAgain(confirmed, stopped);
        requireNoLess(chosen, confirmed);
        survivorCopy.close();
        announceChange(chosen, confirmed);
        time.end(Part.INSTALL);

        buildSnapshot(source, chosen);
        try (var _ = progress.task(STAGING)) {
            storeNewSpec(chosen, replacement.lock());
            replacement.commit(chosen.order());
        }
        time.end(Part.INSTALL);
        return chosen;
    }

    /// Fails if the newly chosen source is worse than the confirmed one, or needs another etcd
    /// version. The second comparison may restore more than the operator has confirmed, but never
    /// less.
    private void requireNoLess(ReplacementWork chosen, ReplacementWork confirmed) {
        List<String> unreadable = chosen.choice().unreadableSince(confirmed.choice());
        String problem;
        if (!unreadable.isEmpty() && !chosen.hasEveryWrite()) {
            problem = "cannot read " + String.join("; ", unreadable);
        } else if (chosen.order().revision() < confirmed.order().revision()) {
            problem =
                    "the best source has revision %d, and the plan had %d"
                            .formatted(chosen.order().revision(), confirmed.order().revision());
        } else if (confirmed.hasEveryWrite() && !chosen.hasEveryWrite()) {
            problem = "writes may be lost, which the plan had ruled out";
        } else if (!chosen.version().equals(confirmed.version())) {
            problem = "the best source needs etcd " + chosen.version();
        } else {
            return;
        }
        throw ErrorCode.CONFLICT.error(
                "the sources have changed since the plan: " + Text.printable(problem),
                Remedy.repeat());
    }

    private void announceChange(ReplacementWork chosen, ReplacementWork confirmed) {
        long added = chosen.order().revision() - confirmed.order().revision();
        if (added > 0) {
            progress.note(
                    "Found %s since the plan; restoring revision %d from %s"
                            .formatted(
                                    Text.count(added, "new revision"),
                                    chosen.order().revision(),
                                    chosen.sourceName()));
        }
    }

    /// Runs after the last observation before the record supersedes the old members.
    ///
    /// @param served false if the record's incarnation has no state of its own
    /// @return the ID of the backup that has the current state
    private Optional<String> beforeSuperseding(
            ReplacementWork work, HeldLock lock, ClusterView view, boolean served)
            throws IOException, InterruptedException {
        time.end(Part.INSTALL);
        planner.observer()
                .safeguards()
                .requireReplaceable(work.request(), work.choice().from(), view, served);
        Optional<String> saved = Optional.empty();
        if (served && QuorumStarter.hasQuorum(view)) {
            saved = saveCurrentState(view).map(BackupId::toString);
        }
        storeNewSpec(work, lock);
        time.end(Part.BACKUP);
        return saved;
    }

    /// Runs the steps after the point of no return. Each of them may be repeated.
    private InPlaceResult complete(
            DataReplacement replacement, ScratchSnapshot source, Beginning beginning)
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
        PhaseTimes times = PhaseTimes.of(beginning.planning(), time.phases(), time.of(Part.BACKUP));
        var ending =
                new Ending(
                        source.verification(),
                        untilServing,
                        times,
                        source.assumedLeases(),
                        remaining);
        return result(record, committed, view, beginning, ending);
    }

    private EtcdBinaries binariesFor(InPlacePlan plan) throws IOException, InterruptedException {
        EtcdVersion version = plan.work().map(ReplacementWork::version).orElse(cluster.version());
        return binaries.of(handle, version, progress);
    }

    private HeldLock takeOperationLock() throws IOException {
        ReplacementOptions options = cluster.options();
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

    private void buildSnapshot(ScratchSnapshot source, ReplacementWork work)
            throws IOException, InterruptedException {

        try (var transfer = progress.transfer()) {
            time.assign(
                    Part.FETCH,
                    source.build(
                            cluster.rebuilder(work.source()),
                            cluster.spec(),
                            work.members(),
                            transfer));
        }
        planner.observer().safeguards().requireLogin(source);
        time.end(Part.REBUILD);
    }

    private void storeNewSpec(ReplacementWork work, HeldLock lock)
            throws IOException, InterruptedException {
        if (!(handle instanceof ManagedCluster managed
                && cluster.spec() instanceof ManagedSpec spec)) {
            return;
        }
        Backup base = work.restore().point().chain().base();
        ClusterStarter.keepAccess(managed, base.manifest(), handle.clock());
        lock.check();
        registry.change(handle, spec.withVersion(work.version()), confirmation);
    }

    /// Runs the remaining phases, and returns the time until the cluster was back in service.
    private Optional<Duration> swapStartAndVerify(DataReplacement replacement, InPlace committed)
            throws IOException, InterruptedException {
        InstantSource clock = handle.clock();
        Instant begun = clock.instant();
        var servingAt = new AtomicReference<>(begun);
        List<Placement> intact =
                replacement.run(
                        phase -> {
                            time.end(partOf(phase));
                            if (phase != Phase.VERIFY) {
                                servingAt.set(clock.instant());
                            }
                        },
                        () -> announceService(servingAt.get()));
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

    /// Tells the operator once that the outage is over. The rest of the command can take minutes.
    private void announceService(Instant lastPhaseEnded) {
        if (!announced && cluster.driver().servingSince(lastPhaseEnded).isPresent()) {
            announced = true;
            progress.note(
                    "Cluster \"%s\" serves clients again; checks and a backup follow"
                            .formatted(handle.name()));
        }
    }

    private static Part partOf(Phase phase) {
        return switch (phase) {
            case STAGE -> Part.INSTALL;
            case VERIFY -> Part.VERIFY;
            case STOP, SWAP, START, PUBLISH, DONE, LOST -> Part.START;
        };
    }

    /// Backs up the restored cluster, and only warns of a failure. Without a backup in the new
    /// lineage, `--latest` would mean the data that was just replaced.
    ///
    /// The installed snapshot is uploaded if every member has reported its revision and HashKV. A
    /// kubeadm cluster and a resumed restore get a snapshot from a member instead.
    private void backUpRestoredData(ScratchSnapshot source, InPlace committed)
            throws IOException, InterruptedException {
        Optional<Installed> installed = started(committed.at()).flatMap(source::installed);
        var _ =
                withBackups(
                        "cannot back up the restored cluster",
                        (_, backups) ->
                                installed.isPresent()
                                        ? backUp(backups, installed.get())
                                        : backUp(backups));
    }

    private void refreshRecoveryWindow() throws IOException, InterruptedException {
        try {
            var _ = inventories.apply(handle).scan();
        } catch (OperatorException | IOException failed) {
            progress.warning(
                    "status shows the old recovery window until the daemon can list the"
                            + " backup store");
        }
    }

    private InPlaceResult result(
            ClusterRecord record,
            InPlace committed,
            ClusterView view,
            Beginning beginning,
            Ending ending)
            throws IOException {
        Optional<RestoreVerification> verified = ending.verified();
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
                lineage,
                committed.revision(),
                committed.served(),
                committed.placements().size(),
                verified.map(RestoreVerification::voters).orElse(0),
                verified.map(RestoreVerification::keys),
                verified.filter(RestoreVerification::matchesSnapshot).isPresent(),
                committed.previous().backup().flatMap(BackupId::parse),
                wasDownBefore(committed.request()) ? Optional.empty() : ending.untilServing(),
                beginning.recovered(),
                beginning.usersLoss(),
                ending.times(),
                ending.assumedLeases(),
                ending.remaining());
    }

    private List<Journal.Operation> operations() throws IOException {
        return handle.state().journal().operations();
    }

    /// Returns whether the outage began before this command, so that its length is unknown.
    private boolean wasDownBefore(Request request) {
        return cluster.restoring()
                || !QuorumStarter.hasQuorum(cluster.view())
                || cluster.files().rebuildsAllNodes()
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

    private OperatorException withSurvivorCopy(OperatorException failed) throws IOException {
        if (QUORUM_IS_BACK.contains(failed.code())) {
            return failed;
        }
        return failed.withRemedy(failed.remedy().or(survivorCopy.keep()));
    }

    /// Removes the draining hosts that are unreachable from the spec. A host that the cluster has
    /// left stays in the spec while it is reachable, because an undo reads its quarantined data.
    private void dropLostHosts(ClusterView view) throws IOException {
        List<HostSpec> kept =
                view.hosts().stream()
                        .filter(host -> host.reachable() || !host.spec().draining())
                        .map(HostView::spec)
                        .toList();
        if (kept.size() < view.hosts().size() && handle instanceof ManagedCluster managed) {
            managed.write(managed.spec().withHosts(kept));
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

    /// Holds a backup of the current state, taking one if necessary, and returns its ID. Quorate
    /// never releases this hold, because the backup has writes that the restore discards.
    private Optional<BackupId> saveCurrentState(ClusterView view)
            throws IOException, InterruptedException {
        return withBackups(
                "cannot save the current state, so an undo depends on the quarantined data",
                (scope, backups) -> {
                    Optional<BackupId> held =
                            RecoverySourceSelector.attempt(
                                    () -> holdArchived(scope, view),
                                    _ -> Optional.<BackupId>empty());
                    if (held.isPresent()) {
                        return held.get();
                    }
                    BackupId id = backUpAndHold(backups);
                    progress.note(
                            "Saved the current state as backup %s, which is held until you release it"
                                    .formatted(id));
                    return id;
                });
    }

    /// Returns empty if the store fails. [#saveCurrentState] reports that.
    private Optional<RecordedState> newestArchived() throws IOException, InterruptedException {
        ClusterView view = planner.observer().view();
        if (!QuorumStarter.hasQuorum(view)) {
            return Optional.empty();
        }
        return RecoverySourceSelector.attempt(
                () -> {
                    try (BackupScope scope =
                            repositories.openForReading(handle.name(), StoreChoice.CONFIGURED)) {
                        return new ArchivedState(handle, scope, progress).newest(view);
                    }
                },
                _ -> Optional.empty());
    }

    /// Holds the newest backup if it leads to the current state. Returns empty if that backup has a
    /// hold already: one release would otherwise end both, and the operator's hold may expire.
    private Optional<BackupId> holdArchived(BackupScope scope, ClusterView view)
            throws IOException, InterruptedException {
        if (archived.isEmpty()) {
            return Optional.empty();
        }
        Optional<RestoreChain> chain =
                new ArchivedState(handle, scope, progress).find(view, archived.get());

        if (chain.isEmpty()) {
            return Optional.empty();
        }
        Backup base = chain.get().base();
        BackupId id = base.id();
        BackupHolds.Outcome hold =
                new BackupHolds(scope).place(base.manifest(), HoldTerms.untilReleased(HOLD_REASON));
        if (!hold.changed()) {
            return Optional.empty();
        }
        hold.missed().ifPresent(this::warn);
        progress.note(
                "The current state (revision %d) can be restored from backup %s and the archive; that backup is held until you release it"
                        .formatted(chain.get().revision(), id));
        return Optional.of(id);
    }

    private BackupId backUpAndHold(BackupService backups) throws IOException, InterruptedException {
        ReplacementOptions options = cluster.options();
        var hold = new HoldRequest(Optional.empty(), HOLD_REASON, Optional.empty());
        BackupService.Created created =
                backups.create(options.caller(), options.timeouts().operation(), progress, hold);
        created.missedHold().ifPresent(this::warn);
        return created.backup().source().id();
    }

    private void warn(BackupHolds.Missed missed) {
        progress.warning(
                "%s; the next copy to that store adds the hold"
                        .formatted(Text.printable(missed.problem())));
    }

    private BackupId backUp(BackupService backups, Installed installed)
            throws IOException, InterruptedException {
        ReplacementOptions options = cluster.options();
        return backups.create(options.caller(), options.timeouts().operation(), progress, installed)
                .backup()
                .source()
                .id();
    }

    private BackupId backUp(BackupService backups) throws IOException, InterruptedException {
        ReplacementOptions options = cluster.options();
        return backups.create(options.caller(), options.timeouts().operation(), progress)
                .backup()
                .source()
                .id();
    }

    /// The part of the result from the steps before the point of no return.
    private record Beginning(
            Duration planning,
            Optional<InPlaceResult.Recovered> recovered,
            Optional<String> usersLoss) {}

    /// The part of the result from the steps after the point of no return.
    private record Ending(
            Optional<RestoreVerification> verified,
            Optional<Duration> untilServing,
            PhaseTimes times,
            List<AssumedLease> assumedLeases,
            Remedy remaining) {}

    private interface BackupAction {
        BackupId run(BackupScope scope, BackupService backups)
                throws IOException, InterruptedException;
    }

    /// Runs an action on the backups. A failure is only a warning, because a broken backup store
    /// must not prevent a recovery.
    private Optional<BackupId> withBackups(String warning, BackupAction action)
            throws IOException, InterruptedException {
        try (BackupScope scope =
                repositories.openForWriting(handle.name(), StoreChoice.CONFIGURED)) {
            return Optional.of(action.run(scope, backupServices.apply(scope)));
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
