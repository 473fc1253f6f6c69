package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.NoticeListener;
import dev.quorate.OperatorException;
import dev.quorate.SafetyCheck;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.HistoryChoice;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.restore.RestorePreflight;
import dev.quorate.app.restore.RestorePreview;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.restore.SourceEncryption;
import dev.quorate.app.restore.V2KeysCheck;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.snapshot.AuthState;
import dev.quorate.backup.snapshot.rebuild.Trailer;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.apply.MemberPreflight;
import dev.quorate.manager.claim.SettingsGate;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.control.V2Keys;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.plan.model.Intent.Placement;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.InPlace;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.DiskSpaceCheck;
import dev.quorate.restore.RelatedClusters;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.ScratchSnapshot;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.drill.RestoreReadiness;
import dev.quorate.restore.kubeadm.ControlPlaneRebuild;
import dev.quorate.restore.kubeadm.FileReview;
import dev.quorate.restore.node.Nodes;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RevisionTime;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Plans the replacement of a cluster's data. The cluster keeps its name, CAs and repository.
/// Restore, undo and quorum recovery differ only in how they choose the source. [InPlaceRun]
/// applies the plan.
///
/// One instance serves one command. Closing it deletes the temporary files of its plan.
public final class InPlacePlanner implements Closeable {

    private final ClusterRegistry registry;
    private final SourcePlanner sources;
    private final Repositories repositories;
    private final ClusterBinaries binaries;
    private final EtcdInstaller installer;
    private final Stopwatch commandTime;
    private final Deque<Closeable> resources = new ArrayDeque<>();

    /// The highest revision that this manager knew of when the command began. Later, the record has
    /// the raised revision of this replacement.
    private final long recordedRevision;

    private InPlaceCluster cluster;
    private ClusterView view;
    private V2Keys v2Keys;

    /// The highest revision that a member has reported to this command.
    private long observedRevision;

    /// Whether the operator has seen a plan. Members may have been stopped since.
    private boolean planned;

    /// Present once a replacement of an adopted cluster's data has been planned.
    private Optional<RestoredLogin> login = Optional.empty();

    private RestoredLogin.Planned plannedLogin = RestoredLogin.Planned.NOTHING;

    /// The options that all three commands share.
    ///
    /// @param fromCluster the other cluster whose backups a restore reads. The store, the
    ///   identities, the fingerprints and the history choice are then for that cluster.
    /// @param store overrides the store to restore from
    /// @param trust the fingerprints to trust in place of the cluster's key
    /// @param files the saved files that empty kubeadm nodes get
    /// @param overrides the checks that the operator has overridden
    /// @param specFile a spec with other hosts or addresses
    /// @param command the command line after `quorate`, for the lock and the journal
    /// @param resumeCommand that line without its override. A restore that starts over must repeat
    ///   the check, because other hosts may be unreachable by then.
    public record Options(
            Optional<String> fromCluster,
            Optional<StoreAddress> store,
            AgeIdentities identities,
            List<String> trust,
            HistoryChoice history,
            FileReview.Choice files,
            Set<SafetyCheck> overrides,
            Optional<Path> specFile,
            String command,
            String resumeCommand,
            Caller caller,
            Timeouts timeouts) {
        /// Returns the store with the cluster's own backups.
        StoreChoice storeChoice() {
            return fromCluster.isPresent() ? StoreChoice.CONFIGURED : givenStore();
        }

        /// Names another cluster's backups, so that a restore of yet other ones does not resume
        /// this one. Two sites may use one name.
        String otherSource() {
            String in = store.map(address -> " in " + address.id()).orElse("");
            return fromCluster.map(name -> " of " + name + in).orElse("");
        }

        private StoreChoice givenStore() {
            return store.map(StoreChoice::of).orElse(StoreChoice.CONFIGURED);
        }

        /// Opens the backups that a restore of this cluster reads.
        BackupScope openSource(Repositories repositories, String name) throws IOException {
            if (fromCluster.isEmpty()) {
                return openBackups(repositories, name);
            }
            // A cluster of that name in the state may be yet another one, such as the target.
            BackupScope scope =
                    store.isPresent() && !trust.isEmpty()
                            ? repositories.openWithoutState(fromCluster.get(), givenStore())
                            : repositories.openForReading(fromCluster.get(), givenStore());
            return scope.withIdentities(identities).choosing(history).trusting(trust);
        }

        /// Opens the cluster's own backups.
        BackupScope openBackups(Repositories repositories, String name) throws IOException {
            if (fromCluster.isPresent()) {
                return repositories.openForReading(name, StoreChoice.CONFIGURED);
            }
            return repositories
                    .openForReading(name, storeChoice())
                    .withIdentities(identities)
                    .choosing(history)
                    .trusting(trust);
        }
    }

    /// The inputs of a replacement that has not begun.
    ///
    /// @param choice the sources that an undo or a quorum recovery has compared
    /// @param discards empty if no known write is lost
    /// @param v2Loss says that keys of the v2 store are lost, whichever source is chosen
    public record Work(
            DataReplacement.Order order,
            RestoreService.Plan source,
            RecoverySourceSelector.Choice choice,
            Optional<Discards> discards,
            Optional<String> v2Loss) {
        /// Describes the acknowledged writes that are or may be lost.
        List<String> losses() {
            var losses = new ArrayList<String>();
            discards.ifPresent(lost -> losses.add(lost.description()));
            losses.addAll(choice.losses());
            return losses;
        }

        /// Returns whether the source has every write of its incarnation. An undo discards the
        /// writes of another one.
        boolean hasEveryWrite() {
            return choice.losses().isEmpty()
                    && (discards.isEmpty() || request().kind() == Request.Kind.UNDO);
        }

        /// Returns the outcome, if this is a quorum recovery.
        Optional<InPlaceResult.Recovered> recovered() {
            if (request().kind() != Request.Kind.RECOVERY) {
                return Optional.empty();
            }
            return Optional.of(new InPlaceResult.Recovered(sourceName(), withV2Loss(losses())));
        }

        List<String> withV2Loss(List<String> losses) {
            return Stream.concat(losses.stream(), v2Loss.stream()).toList();
        }

        String sourceName() {
            return choice.selected().orElseThrow().source().name();
        }

        Request request() {
            return order.request();
        }

        RestorePlan restore() {
            return restorePlan(source);
        }

        EtcdVersion version() {
            return restore().options().version();
        }

        List<Placement> members() {
            return order.layout().request().placements();
        }
    }

    /// The data that a new replacement installs.
    ///
    /// @param named the point that the operator has named; empty for an undo or a quorum recovery
    /// @param origin the point at which the new lineage forks
    private record SelectedData(
            Optional<RestoreTarget> named,
            RecoverySourceSelector.Choice choice,
            RestoreService.Plan source,
            String origin) {
        boolean namedByFile() {
            return named.orElse(null) instanceof RestoreTarget.File;
        }

        boolean namedByTime() {
            return named.orElse(null) instanceof RestoreTarget.Time;
        }

        RestorePoint point() {
            return restorePlan(source).point();
        }
    }

    InPlacePlanner(
            InPlaceCluster cluster,
            ClusterRegistry registry,
            SourcePlanner sources,
            Repositories repositories,
            ClusterBinaries binaries,
            EtcdInstaller installer,
            Stopwatch commandTime)
            throws IOException {
        this.commandTime = commandTime;
        this.registry = registry;
        this.sources = sources;
        this.repositories = repositories;
        this.installer = installer;
        this.binaries = binaries;
        this.cluster = cluster;
        this.observedRevision = cluster.view().revision();
        this.view = cluster.view();
        this.v2Keys = V2Keys.read(cluster.handle().state());
        Cluster handle = cluster.handle();
        this.recordedRevision =
                RelatedClusters.of(handle.managerState(), handle.name()).highestRevision();
    }

    /// Replaces the observation that plans are made from, after members were started or stopped.
    ClusterView observeAgain() throws IOException, InterruptedException {
        view = cluster.observe();
        observedRevision = Math.max(observedRevision, view.revision());
        return view;
    }

    /// Returns the observation that the plan was made from.
    ClusterView view() {
        return view;
    }

    InPlaceCluster cluster() {
        return cluster;
    }

    ClusterRegistry registry() {
        return registry;
    }

    /// Returns the nodes of an adopted cluster.
    public Optional<Nodes> nodes() {
        return cluster.nodes();
    }

    /// Inspects the hosts. The volumes of a StatefulSet are first read here, so they may show a
    /// replacement that the record lacks.
    private DataReport report() throws IOException, InterruptedException {
        InPlaceDriver driver = cluster.driver();
        DataReport report;
        try {
            report = driver.report(view);
        } catch (OperatorException refused) {
            throw RestoreReadiness.refute(cluster.handle(), refused);
        }
        if (cluster.statefulSet().isPresent()
                && DataReplacement.catchUp(
                        cluster.handle().state(), report, driver::report, Set.of())) {
            cluster = cluster.withRecord(cluster.handle().record());
            return driver.report(view);
        }
        return report;
    }

    /// Returns whether a quorum recovery would read members that may have served clients, instead
    /// of dealing with an unfinished replacement. Reads no data unless there is one.
    boolean recoversFromServedMembers(Wanted from) throws IOException, InterruptedException {
        if (!cluster.restoring()) {
            return true;
        }
        DataReport report = report();
        return !resumes(recovery(from), report)
                && DataReplacementPlanner.mayHaveServed(cluster.record(), report);
    }

    /// Plans `restore run --in-place`.
    public InPlacePlan planRestore(RestoreTarget target) throws IOException, InterruptedException {
        String arguments =
                target.kind() + " " + target.requested() + cluster.options().otherSource();
        Request request = cluster.request(Request.Kind.RESTORE, arguments);
        DataReport report = report();
        if (resumes(request, report)) {
            return resumption(report);
        }

        requireReplaceable(
                request,
                Wanted.BEST,
                view,
                DataReplacementPlanner.mayHaveServed(cluster.record(), report));
        InPlaceDriver.Layout layout = place(cluster.version());
        RestoreTarget point = pinned(target, request);
        RestoreService.Plan source =
                sources.plan(
                        cluster, point, layout, view, highestRevision(), Duration.ZERO, resources);
        String origin = Restorer.origin(restorePlan(source));
        var data =
                new SelectedData(
                        Optional.of(target), RecoverySourceSelector.Choice.NONE, source, origin);
        return plan(request, data, report, layout);
    }

    /// Returns the revision of the first attempt if the same command has to start over, because
    /// `now-15m` would mean a later point by then.
    private RestoreTarget pinned(RestoreTarget target, Request request) {
        Optional<LineageOrigin> origin = LineageOrigin.parse(cluster.record().origin());
        if (origin.isEmpty()
                || !target.timed()
                || !cluster.restoring()
                || !lastReplacement().request().equals(request)) {
            return target;
        }
        return new RestoreTarget.Revision(
                origin.get().revision(), Optional.of(origin.get().lineage()));
    }

    private InPlace lastReplacement() {
        return cluster.record().inPlace().orElseThrow();
    }

    private static RestorePlan restorePlan(RestoreService.Plan source) {
        return source.preview().inputs().plan();
    }

    /// Plans `restore undo`. The quarantined data of the old members has every write that they
    /// acknowledged, including those after the saved backup.
    public InPlacePlan planUndo() throws IOException, InterruptedException {
        return planFromBest(Request.UNDO, Wanted.BEST);
    }

    /// Plans `dr recover-quorum`.
    ///
    /// @param from may name a member or [RecoverySource#BACKUP]
    /// @throws OperatorException if the cluster has quorum
    InPlacePlan planRecovery(Wanted from) throws IOException, InterruptedException {
        return planFromBest(recovery(from), from);
    }

    private Request recovery(Wanted from) {
        return cluster.request(
                Request.Kind.RECOVERY,
                from instanceof Wanted.Named(var name) ? "from " + name : "");
    }

    /// Compares the sources of an undo or a quorum recovery again, after their members were
    /// stopped. The named source and the places of the new members stay as they were confirmed.
    ///
    /// @param stopped the report after the stop
    Work compareSourcesAgain(Work confirmed, DataReport stopped)
            throws IOException, InterruptedException {
        // The scratch disk needs room for only one comparison.
        releaseSources();
        Previous state = cluster.handle().record().inPlace().orElseThrow().source().orElseThrow();
        InPlaceDriver.Layout layout = confirmed.order().layout();
        SelectedData data =
                selectBest(confirmed.request(), state, confirmed.choice().from(), stopped, layout);
        return work(confirmed.request(), data, layout);
    }

    private InPlacePlan planFromBest(Request request, Wanted from)
            throws IOException, InterruptedException {
        DataReport report = report();
        if (resumes(request, report)) {
            return resumption(report);
        }
        Previous state =
                DataReplacementPlanner.source(cluster.record(), report, request)
                        .orElseThrow(this::neverRestored);

        requireReplaceable(
                request,
                from,
                view,
                DataReplacementPlanner.mayHaveServed(cluster.record(), report));
        InPlaceDriver.Layout layout = place(cluster.version());
        SelectedData data = selectBest(request, state, from, report, layout);
        return plan(request, data, report, layout);
    }

    /// Refuses if the state of the old members forbids the replacement. This runs for the plan, and
    /// again for the last observation before they are superseded.
    ///
    /// @param served false if an unfinished replacement has superseded them already
    void requireReplaceable(Request request, Wanted from, ClusterView seen, boolean served)
            throws IOException, InterruptedException {
        if (request.kind() == Request.Kind.RECOVERY) {
            if (served) {
                cluster.requireNoQuorum(seen, from);
            }
        } else if (!cluster.restoring()) {
            cluster.requireResponsive(seen);
        }
        checkV2Keys(request, seen);
    }

    /// Refuses a new replacement that would lose v2 keys, unless the operator overrides that. The
    /// command that resumes a replacement has no override, and may have to plan again.
    private void checkV2Keys(Request request, ClusterView seen) throws IOException {
        v2Keys = V2Keys.refresh(cluster.handle(), seen);
        boolean overridden = cluster.options().overrides().contains(SafetyCheck.V2_KEYS);
        if (!overridden && !cluster.wasUnfinished(request)) {
            v2Check().requireNoLoss(request);
        }
    }

    private V2KeysCheck v2Check() {
        return new V2KeysCheck(v2Keys, cluster.record(), cluster.version());
    }

    private OperatorException neverRestored() {
        return cluster.refused(
                ErrorCode.NOT_APPLICABLE,
                "cluster \"%s\" has never been restored in place",
                Subcommand.BACKUP_STATUS
                        .on(cluster.record().name())
                        .comment("shows the points that can be restored"));
    }

    private SelectedData selectBest(
            Request request,
            Previous state,
            Wanted from,
            DataReport report,
            InPlaceDriver.Layout layout)
            throws IOException, InterruptedException {
        var work =
                new TemporaryDirectory(
                        ScratchDirectory.at(cluster.handle().state().scratch()).newFile());
        resources.push(work::close);
        Stopwatch comparing = Stopwatch.start(cluster.handle().clock());
        RecoverySourceSelector.Choice choice =
                new RecoverySourceSelector(cluster, repositories, binaries, state, work)
                        .choose(request, report, view, from);
        RecoverySource.Usable selected = choice.selected().orElseThrow();
        RecoverySource.Point point = selected.point();
        boolean again = DataReplacementPlanner.sourceMayChange(cluster.record(), request);
        RestoreService.Plan source =
                sources.plan(
                        cluster,
                        point.target(),
                        layout,
                        view,
                        Math.max(choice.highestRevision(), highestRevision()),
                        again ? comparing.elapsed() : Duration.ZERO,
                        resources);
        var origin =
                new LineageOrigin(cluster.handle().name(), point.lineage(), selected.revision());
        return new SelectedData(Optional.empty(), choice, source, origin.toString());
    }

    private boolean resumes(Request request, DataReport report) throws IOException {
        ClusterRecord record = cluster.record();
        if (request.kind() != Request.Kind.RECOVERY
                && cluster.wasUnfinished(request)
                && !cluster.restoring()) {
            throw cluster.refused(
                    ErrorCode.NOT_APPLICABLE,
                    "the in-place restore of cluster \"%s\" has already finished",
                    Subcommand.CLUSTER_STATUS.on(cluster.record().name()));
        }
        return switch (DataReplacementPlanner.course(
                record, report, request, cluster.hasSnapshot())) {
            case BEGIN -> false;
            case RESUME -> true;
            case REFUSE -> throw DataReplacement.lost(record);
        };
    }

    private InPlacePlan resumption(DataReport report) throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();

        InPlace last = lastReplacement();
        Phase next = DataReplacementPlanner.next(record.restore(), report, cluster.hasSnapshot());
        boolean installs = next.compareTo(Phase.SWAP) <= 0;
        Intent.Restore request =
                installs
                        ? record.restore()
                        : DataReplacementPlanner.intact(record.restore(), report);
        requireToResume(request, report, next);
        var notes =
                new ArrayList<>(
                        next == Phase.STAGE
                                ? cluster.planFiles(ControlPlaneRebuild.DataTime.RESUMED)
                                : List.of());
        notes.addFirst(
                "This resumes the restore that began at %s.%s"
                        .formatted(
                                Text.time(last.at()),
                                installs ? "" : " The restored members keep their data."));
        Optional<Discards> discards = Optional.empty();
        if (installs && cluster.options().fromCluster().isPresent()) {
            discards = Optional.of(Discards.everything(record.name()));
        } else if (installs) {
            discards = Optional.of(Discards.unknown(last.request(), last.revision()));
        }
        return new InPlacePlan(
                record.name(),
                cluster.options().fromCluster(),
                true,
                List.of(),
                Optional.empty(),
                last.revision(),
                last.served(),
                discards,
                List.of(),
                request.placements(),
                List.of(),
                cluster.driver().remaining(request, next),
                notes,
                Optional.empty(),
                Optional.empty(),
                commandTime.elapsed(),
                Optional.empty());
    }

    private InPlacePlan plan(
            Request request, SelectedData data, DataReport report, InPlaceDriver.Layout placed)
            throws IOException, InterruptedException {
        ClusterRecord record = cluster.record();
        RecoverySourceSelector.Choice choice = data.choice();
        RestoreService.Plan source = data.source();
        RestorePlan restore = restorePlan(source);
        EtcdVersion version = restore.options().version();
        InPlaceDriver.Layout layout =
                version.equals(cluster.version())
                        ? placed
                        : cluster.layout(version, registry, view);
        var notes = new ArrayList<>(choice.notes(cluster.handle()));
        notes.addAll(notesOnOtherCluster(source));
        notes.addAll(layout.notes());
        v2Check().unchecked().ifPresent(notes::add);
        notes.addAll(cluster.specChanges(version, installer));
        try {
            requireToBegin(layout.request(), source);
        } catch (OperatorException refused) {
            throw RestoreReadiness.refute(cluster.handle(), refused);
        }
        if (!planned) {
            // The users of one backup say nothing about the readiness of the installation.
            planLogin(request, source);
            requireNoKnownFault(request, source);
            planned = true;
        }
        if (login.isPresent() && request.kind() == Request.Kind.RESTORE) {
            login.get().describeAddresses(view, restore.base()).ifPresent(notes::add);
        }
        notes.addAll(plannedLogin.notes());
        if (layout.unreachable().isEmpty() && cluster.options().specFile().isEmpty()) {
            RestoreReadiness.confirm(cluster.handle());
        }

        notes.addAll(cluster.planFiles(ControlPlaneRebuild.DataTime.at(dataTime(request, data))));
        if (cluster.restoring()) {
            notes.add(unfinishedRestoreNote(request, report));
        } else if (repeatsLastRestore(request, data)) {
            notes.add(
                    "The same restore began at %s and has finished. This runs it again."
                            .formatted(Text.time(lastReplacement().at())));
        }
        Work work = work(request, data, layout);
        Duration planning = commandTime.elapsed();
        RestorePreview.Reachable preview = source.preview().plannedIn(planning);

        return new InPlacePlan(
                record.name(),
                cluster.options().fromCluster(),
                false,
                choice.sources(),
                choice.selected().map(usable -> usable.source().name()),
                work.order().revision(),
                work.order().served(),
                work.discards(),
                work.withV2Loss(choice.losses()),
                layout.request().placements(),
                layout.unreachable(),
                layout.steps(),
                notes,
                data.named().isPresent() ? Optional.of(preview) : Optional.empty(),
                Optional.of(preview.estimate()),
                planning,
                Optional.of(work));
    }

    private List<String> notesOnOtherCluster(RestoreService.Plan source) throws IOException {
        if (cluster.options().fromCluster().isEmpty()) {
            return List.of();
        }
        String other = cluster.options().fromCluster().get();
        String name = cluster.handle().name();
        var notes = new ArrayList<String>();
        if (source.sources().clusterResponds()) {
            notes.add(
                    "Cluster %s is still running. Stop it before clients use %s, or two of them can hold the same lock."
                            .formatted(other, name));
        }
        if (!exposure(source).isEmpty()) {
            notes.add(SourceEncryption.describeExposure(other, name));
        }
        return notes;
    }

    /// Returns the loss of encryption for another cluster's data, if there is one.
    List<SpecDiff.Change> exposure(RestoreService.Plan source) throws IOException {
        if (cluster.options().fromCluster().isEmpty()) {
            return List.of();
        }
        return source.exposureTo(
                new SettingsGate(cluster.handle().state()).recipients(cluster.spec()));
    }

    private Work work(Request request, SelectedData data, InPlaceDriver.Layout layout)
            throws IOException, InterruptedException {
        RestorePlan restore = restorePlan(data.source());
        long revision = restore.point().revision();
        long served = ((RevisionBump.To) restore.options().bump()).served();
        String command = cluster.options().resumeCommand();
        var order =
                new DataReplacement.Order(
                        request, command, layout, data.origin(), revision, served);
        return new Work(
                order,
                data.source(),
                data.choice(),
                discards(request, data),
                v2Check().loss(request));
    }

    private Optional<Discards> discards(Request request, SelectedData data)
            throws IOException, InterruptedException {
        boolean afterLoss =
                data.named().isPresent() && data.source().sources().isBeforeLoss(data.point());
        if (cluster.options().fromCluster().isPresent() || afterLoss) {
            return Optional.of(Discards.everything(cluster.handle(), view, repositories));
        }
        return Discards.of(
                cluster.record(),
                request,
                data.point().revision(),
                reachedRevision(),
                QuorumStarter.hasQuorum(view));
    }

    /// Returns the highest revision that the old members are known to have reached.
    private long reachedRevision() throws IOException {
        return Math.max(observedRevision, backedUpRevision(cluster.handle().state()));
    }

    /// Returns the highest revision that any client may have seen, also in a related cluster.
    private long highestRevision() throws IOException {
        return Math.max(recordedRevision, reachedRevision());
    }

    /// Returns when the restored data was current, or [Instant#EPOCH] if that is unknown.
    private Instant dataTime(Request request, SelectedData data) {
        if (data.namedByFile()) {
            return Instant.EPOCH;
        }
        if (request.kind() == Request.Kind.UNDO) {
            // An undo returns to the start of the last restore.
            return cluster.restoring() ? Instant.EPOCH : lastReplacement().at();
        }
        RestorePoint point = data.point();
        Manifest base = point.chain().base().manifest();
        return point.time().map(RevisionTime::notBefore).orElse(base.takenAt());
    }

    private String unfinishedRestoreNote(Request request, DataReport report) {
        if (DataReplacementPlanner.mayHaveServed(cluster.record(), report)) {
            return "This replaces an unfinished restore. Its data is quarantined, and"
                    + " also backed up if its members have quorum.";
        }
        if (request.kind() != Request.Kind.RESTORE) {
            return "This replaces an unfinished restore whose members have never served clients.";
        }
        return "This replaces an unfinished restore. Writes to the old members since"
                + " it began are in no backup, but they are quarantined for an"
                + " undo.";
    }

    private boolean repeatsLastRestore(Request request, SelectedData data) {
        if (request.kind() != Request.Kind.RESTORE || cluster.record().inPlace().isEmpty()) {
            return false;
        }
        InPlace last = lastReplacement();
        // A relative time can mean another revision than it did the last time.
        boolean samePoint = !data.namedByTime() || last.revision() == data.point().revision();
        return last.request().equals(request) && samePoint;
    }

    private InPlaceDriver.Layout place(EtcdVersion version)
            throws IOException, InterruptedException {
        try {
            return cluster.layout(version, registry, view);
        } catch (OperatorException refused) {
            throw RestoreReadiness.refute(cluster.handle(), refused);
        }
    }

    private void planLogin(Request request, RestoreService.Plan source)
            throws IOException, InterruptedException {
        if (!(cluster.spec() instanceof AdoptedSpec adopted)) {
            return;
        }
        boolean recovery = request.kind() == Request.Kind.RECOVERY;
        login =
                Optional.of(
                        new RestoredLogin(
                                cluster.handle(),
                                adopted.access(),
                                cluster.progress(),
                                recovery || waivesFaults(request)));
        // A recovery restores the newest users, and a second download would extend the outage.
        if (!recovery) {
            boolean continued =
                    cluster.options().fromCluster().isEmpty()
                            && source.preview().lost().revisionCompared();
            plannedLogin =
                    login.get()
                            .plan(
                                    view,
                                    restorePlan(source).base(),
                                    continued,
                                    () -> readUsers(source));
        }
    }

    private AuthState readUsers(RestoreService.Plan source)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.handle().state().scratch());
        try (var transfer = cluster.progress().transfer()) {
            return rebuilder(source).readUsers(scratch, transfer);
        }
    }

    /// Repeats the check of Quorate's login with the users of the snapshot that will be installed.
    void requireLogin(ScratchSnapshot built) throws IOException, InterruptedException {
        if (login.isPresent()) {
            var _ = login.get().require(built::readUsers);
        }
    }

    private void requireNoKnownFault(Request request, RestoreService.Plan source)
            throws IOException, InterruptedException {
        try {
            knownFaults(source).require(waivesFaults(request), cluster.progress());
        } catch (OperatorException refused) {
            throw RestoreReadiness.refute(cluster.handle(), refused);
        }
    }

    /// Repeats the check for known faults after the prompt, before any member is stopped.
    void requireNoNewFault(Work confirmed) throws IOException, InterruptedException {
        if (!waivesFaults(confirmed.request())) {
            knownFaults(confirmed.source()).require(/* waived= */ false, new NoticeListener() {});
        }
    }

    private MemberPreflight.Findings knownFaults(RestoreService.Plan source)
            throws IOException, InterruptedException {
        if (cluster.renewing()) {
            // No etcd runs, and the rebuild of the nodes reports their certificates.
            return MemberPreflight.Findings.NONE;
        }
        boolean needsLogin = restorePlan(source).base().auth().enabled() && !plannedLogin.checked();
        return preflight().knownFaults(view, needsLogin);
    }

    /// Returns whether known faults are ignored: in an undo, in a resume, or with an override. No
    /// fault may leave the operator in an unfinished or unwanted restore.
    private boolean waivesFaults(Request request) {
        return request.kind() == Request.Kind.UNDO
                || cluster.restoring()
                || cluster.options().overrides().contains(SafetyCheck.PREFLIGHT);
    }

    private RestorePreflight preflight() {
        return new RestorePreflight(
                cluster.handle(),
                cluster.spec(),
                binaries,
                RestorePreflight.Depth.FULL,
                cluster.progress());
    }

    /// Runs the preflight. A database that has filled its disk with history is far smaller once it
    /// is restored, so a lack of space counts only for the true size.
    private void requireToBegin(Intent.Restore request, RestoreService.Plan source)
            throws IOException, InterruptedException {
        RestorePreflight preflight = preflight();
        RestorePlan plan = restorePlan(source);
        InPlaceDriver driver = cluster.driver();
        try {
            preflight.require(
                    preflight.toBegin(driver, request, plan, SnapshotRebuilder.bytesMax(plan)));
        } catch (OperatorException refused) {
            if (refused.code() != ErrorCode.SCRATCH_SPACE) {
                throw refused;
            }
            // If not even an empty database fits, measuring would be in vain.
            preflight.require(preflight.toBegin(driver, request, plan, 0));
            preflight.require(preflight.toBegin(driver, request, plan, measureDatabase(source)));
        }
    }

    private long measureDatabase(RestoreService.Plan source)
            throws IOException, InterruptedException {
        var scratch = ScratchDirectory.at(cluster.handle().state().scratch());
        Path file = scratch.newFile();
        try (var transfer = cluster.progress().transfer()) {
            var _ = rebuilder(source).writeTo(file, Trailer.OMITTED, scratch, scratch, transfer);
            return Files.size(file);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    SnapshotRebuilder rebuilder(RestoreService.Plan source) throws IOException {
        RestorePlan plan = restorePlan(source);
        return new SnapshotRebuilder(
                source.sources().source(plan.point().target()), plan, cluster.handle().clock());
    }

    /// Runs the part of the preflight that the remaining phases need.
    private void requireToResume(Intent.Restore request, DataReport report, Phase next)
            throws IOException, InterruptedException {
        RestorePreflight preflight = preflight();
        if (next.compareTo(Phase.SWAP) > 0) {
            preflight.require(List.of(preflight.etcd(cluster.version())));
            return;
        }
        var needed =
                new ArrayList<>(preflight.toInstall(cluster.driver(), request, cluster.version()));
        if (next == Phase.STAGE) {
            long bytes = Files.size(cluster.handle().state().snapshot(request.incarnation()));
            needed.add(
                    cluster.driver()
                            .space(report.unstaged(request), DiskSpaceCheck.memberBytes(bytes)));
        }
        preflight.require(needed);
    }

    /// Returns the highest revision that this manager has archived or backed up, or 0.
    static long backedUpRevision(StoredClusterState state) throws IOException {
        return Math.max(
                ArchiveWatermark.read(state).map(ArchiveWatermark::revision).orElse(0L),
                LatestBackup.read(state).map(LatestBackup::revision).orElse(0L));
    }

    @Override
    public void close() throws IOException {
        try (var _ = cluster.driver()) {
            releaseSources();
        }
    }

    private void releaseSources() throws IOException {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }
}
