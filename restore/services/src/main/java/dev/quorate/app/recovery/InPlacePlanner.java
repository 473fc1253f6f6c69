package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Stopwatch;
import dev.quorate.Subcommand;
import dev.quorate.app.EtcdInstaller;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataReplacementPlanner;
import dev.quorate.manager.replace.DataReport;
import dev.quorate.manager.replace.InPlaceDriver;
import dev.quorate.manager.replace.PlanNote;
import dev.quorate.manager.replace.SourceChoice.Wanted;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.RestorePlan;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RevisionTime;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Optional;

/// Plans the replacement of a cluster's data, which [InPlaceRun] applies. The cluster keeps its
/// name, CAs and repository. Restore, undo and quorum recovery take the same steps, and differ only
/// in step 4:
///
/// 1. Inspect the hosts. If the request continues an unfinished replacement, [Resumption] plans the
///    rest of it.
/// 2. Refuse if the old members must not be replaced ([InPlaceSafeguards]).
/// 3. Let the driver place the new members.
/// 4. Select the data: the point that the operator has named, or else the best source that
///    [RecoverySourceSelector] finds.
/// 5. Check the [InPlacePrerequisites], the login and the known faults. Describe the steps, the
///    losses and the [InPlaceNotes].
///
/// Planning changes no member, but a driver may start Jobs to read volumes.
///
/// One instance serves one command. Closing it deletes the temporary files of its plan.
public final class InPlacePlanner implements Closeable {
    private final InPlaceObserver observer;
    private final SourcePlanner sources;
    private final Repositories repositories;
    private final ClusterBinaries binaries;
    private final EtcdInstaller installer;
    private final Stopwatch commandTime;
    private final Deque<Closeable> resources = new ArrayDeque<>();

    InPlacePlanner(
            InPlaceObserver observer,
            SourcePlanner sources,
            Repositories repositories,
            ClusterBinaries binaries,
            EtcdInstaller installer,
            Stopwatch commandTime) {
        this.observer = observer;
        this.sources = sources;
        this.repositories = repositories;
        this.binaries = binaries;
        this.installer = installer;
        this.commandTime = commandTime;
    }

    InPlaceObserver observer() {
        return observer;
    }

    private InPlaceCluster cluster() {
        return observer.cluster();
    }

    private Resumption resumption() {
        return new Resumption(cluster(), binaries, commandTime);
    }

    /// Returns whether a quorum recovery would read members that may have served clients, instead
    /// of dealing with an unfinished replacement. Reads no data unless there is one.
    boolean recoversFromServedMembers(Wanted from) throws IOException, InterruptedException {
        if (!cluster().restoring()) {
            return true;
        }
        DataReport report = observer.report();
        return !resumption().applies(recovery(from), report)
                && DataReplacementPlanner.mayHaveServed(cluster().record(), report);
    }

    /// Plans `restore run --in-place`.
    public InPlacePlan planRestore(RestoreTarget target) throws IOException, InterruptedException {
        String arguments =
                target.kind() + " " + target.requested() + cluster().options().otherSource();
        Request request = cluster().request(Request.Kind.RESTORE, arguments);
        DataReport report = observer.report();
        if (resumption().applies(request, report)) {
            return resumption().plan(report);
        }

        observer.safeguards()
                .requireReplaceable(
                        request,
                        Wanted.BEST,
                        observer.view(),
                        DataReplacementPlanner.mayHaveServed(cluster().record(), report));
        InPlaceDriver.Layout layout = observer.place(cluster().version());
        RestoreTarget point = pinned(target, request);
        RestoreService.Plan source =
                sources.plan(
                        cluster(),
                        request.kind(),
                        point,
                        layout,
                        observer.view(),
                        observer.highestRevision(),
                        Duration.ZERO,
                        resources);
        requireFixedBackup(target, source);
        String origin = Restorer.origin(source.restore());
        var data =
                new SelectedData(
                        Optional.of(target), RecoverySourceSelector.Choice.NONE, source, origin);
        return plan(request, data, report, layout);
    }

    /// Refuses `--to-backup latest`. The restore first backs up the present data, so the same
    /// command would select that backup after an interruption.
    private static void requireFixedBackup(RestoreTarget target, RestoreService.Plan source) {
        if (target.equals(new RestoreTarget.Snapshot(Catalog.LATEST))) {
            throw ErrorCode.USAGE.error(
                    "a restore in place needs the ID of the backup, because it takes a newer backup"
                            + " first",
                    Remedy.repeat()
                            .with("--to-backup", source.restore().base().id())
                            .comment("the newest backup"));
        }
    }

    /// Returns the revision of the first attempt if the same command has to start over, because
    /// `now-15m` would mean a later point by then.
    private RestoreTarget pinned(RestoreTarget target, Request request) {
        Optional<LineageOrigin> origin = LineageOrigin.parse(cluster().record().origin());
        if (origin.isEmpty()
                || !target.timed()
                || !cluster().restoring()
                || !cluster().lastReplacement().request().equals(request)) {
            return target;
        }
        return new RestoreTarget.Revision(
                origin.get().revision(), Optional.of(origin.get().lineage()));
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
        return cluster()
                .request(
                        Request.Kind.RECOVERY,
                        from instanceof Wanted.Named(var name) ? "from " + name : "");
    }

    /// Compares the sources of an undo or a quorum recovery again, after their members were
    /// stopped. The named source and the places of the new members stay as they were confirmed.
    ///
    /// @param stopped the report after the stop
    ReplacementWork compareSourcesAgain(ReplacementWork confirmed, DataReport stopped)
            throws IOException, InterruptedException {
        // The scratch disk needs room for only one comparison.
        releaseSources();
        Previous state = cluster().handle().record().inPlace().orElseThrow().source().orElseThrow();
        InPlaceDriver.Layout layout = confirmed.order().layout();
        SelectedData data =
                selectBest(confirmed.request(), state, confirmed.choice().from(), stopped, layout);
        return work(confirmed.request(), data, layout).after(confirmed);
    }

    private InPlacePlan planFromBest(Request request, Wanted from)
            throws IOException, InterruptedException {
        DataReport report = observer.report();
        if (resumption().applies(request, report)) {
            return resumption().plan(report);
        }
        Previous state =
                DataReplacementPlanner.source(cluster().record(), report, request)
                        .orElseThrow(this::neverRestored);

        observer.safeguards()
                .requireReplaceable(
                        request,
                        from,
                        observer.view(),
                        DataReplacementPlanner.mayHaveServed(cluster().record(), report));
        InPlaceDriver.Layout layout = observer.place(cluster().version());
        SelectedData data = selectBest(request, state, from, report, layout);
        return plan(request, data, report, layout);
    }

    private OperatorException neverRestored() {
        return cluster()
                .refused(
                        ErrorCode.NOT_APPLICABLE,
                        "cluster \"%s\" has never been restored in place",
                        Subcommand.BACKUP_STATUS
                                .on(cluster().record().name())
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
                new TemporaryDirectory(ScratchDirectory.at(cluster().handle().state().scratch()));
        resources.push(work::close);
        Stopwatch comparing = Stopwatch.start(cluster().handle().clock());
        RecoverySourceSelector.Choice choice =
                new RecoverySourceSelector(cluster(), repositories, binaries, state, work)
                        .choose(request, report, observer.view(), from);
        RecoverySource.Usable selected = choice.selected().orElseThrow();
        RecoverySource.Point point = selected.point();
        boolean comparesAgainAfterStop =
                DataReplacementPlanner.sourceMayChange(cluster().record(), request);
        RestoreService.Plan source =
                sources.plan(
                        cluster(),
                        request.kind(),
                        point.target(),
                        layout,
                        observer.view(),
                        Math.max(choice.highestRevision(), observer.highestRevision()),
                        comparesAgainAfterStop ? comparing.elapsed() : Duration.ZERO,
                        resources);
        var origin =
                new LineageOrigin(cluster().handle().name(), point.lineage(), selected.revision());
        return new SelectedData(Optional.empty(), choice, source, origin.toString());
    }

    private InPlacePlan plan(
            Request request, SelectedData data, DataReport report, InPlaceDriver.Layout placed)
            throws IOException, InterruptedException {
        ClusterRecord record = cluster().record();
        RecoverySourceSelector.Choice choice = data.choice();
        RestoreService.Plan source = data.source();
        RestorePlan restore = source.restore();
        EtcdVersion version = restore.options().version();
        // A refusal here concerns only this backup, so it is not recorded for status.
        InPlaceDriver.Layout layout =
                version.equals(cluster().version())
                        ? placed
                        : cluster().layout(version, observer.registry(), observer.view());
        var notes = new ArrayList<>(choice.notes(cluster().handle()));
        notes.addAll(new InPlaceNotes(cluster()).onOtherCluster(source));

        observer.safeguards().v2Check().unchecked().ifPresent(notes::add);
        notes.addAll(cluster().specChanges(version, installer));
        var prerequisites = new InPlacePrerequisites(cluster(), binaries);
        prerequisites.requireToBegin(layout.request(), source);
        notes.addAll(observer.safeguards().requireUsable(request, source, observer.view()));
        prerequisites.recordMet(layout);
        notes.addAll(cluster().files().plan(FileRebuild.DataTime.at(dataTime(request, data))));
        observer.safeguards().requireEncryptionKeys(request, source).ifPresent(notes::add);
        new InPlaceNotes(cluster()).onLastReplacement(request, data, report).ifPresent(notes::add);

        var allNotes = new ArrayList<>(layout.notes());
        allNotes.addAll(PlanNote.ofAll(notes));
        var losses = new ArrayList<>(choice.losses());
        if (data.named().isEmpty()) {
            // This plan shows no preview, which says both for a named target.
            data.point().users().loss().ifPresent(losses::addFirst);
            if (!data.fromFile()) {
                allNotes.addAll(PlanNote.ofAll(data.point().warnings()));
            }
            allNotes.add(PlanNote.routine("Watchers must relist, and lease TTLs restart."));
        }

        ReplacementWork work = work(request, data, layout);
        Duration planning = commandTime.elapsed();
        RestoreService.Plan timed = source.plannedIn(planning);
        Optional<RestoreService.Plan> named = data.named().map(_ -> timed);
        return new InPlacePlan(
                Optional.of(work),
                named,
                planning,
                new InPlacePreview(
                        record.name(),
                        cluster().options().fromCluster(),
                        /* resumed= */ false,
                        choice.sources(),
                        choice.selected().map(usable -> usable.source().name()),
                        work.order().revision(),
                        work.order().served(),
                        work.discards(),
                        work.withV2Loss(losses),
                        layout.request().placements(),
                        layout.unreachable(),
                        layout.steps(),
                        allNotes,
                        named.map(RestoreService.Plan::preview),
                        Optional.of(timed.preview().estimate())));
    }

    private ReplacementWork work(Request request, SelectedData data, InPlaceDriver.Layout layout)
            throws IOException, InterruptedException {
        RestorePlan restore = data.source().restore();
        long revision = restore.point().revision();
        long served = ((RevisionBump.To) restore.options().bump()).served();
        String command = cluster().options().resumeCommand();
        var order =
                new DataReplacement.Order(
                        request, command, layout, data.origin(), revision, served);
        return new ReplacementWork(
                order,
                data.source(),
                data.choice(),
                discards(request, data),
                observer.safeguards().v2Check().loss(request));
    }

    private Optional<Discards> discards(Request request, SelectedData data)
            throws IOException, InterruptedException {
        boolean afterLoss =
                data.named().isPresent() && data.source().resolver().isBeforeLoss(data.point());
        if (cluster().options().fromCluster().isPresent() || afterLoss) {
            return Optional.of(
                    Discards.everything(cluster().handle(), observer.view(), repositories));
        }
        return Discards.of(
                cluster().record(),
                request,
                data.point().revision(),
                observer.reachedRevision(),
                QuorumStarter.hasQuorum(observer.view()));
    }

    /// Returns when the restored data was current, or [Instant#EPOCH] if that is unknown.
    private Instant dataTime(Request request, SelectedData data) {
        if (data.namedByFile()) {
            return Instant.EPOCH;
        }
        if (request.kind() == Request.Kind.UNDO) {
            // An undo returns to the start of the last restore.
            return cluster().restoring() ? Instant.EPOCH : cluster().lastReplacement().at();
        }
        RestorePoint point = data.point();
        Manifest base = point.chain().base().manifest();
        return point.time().map(RevisionTime::notBefore).orElse(base.takenAt());
    }

    @Override
    public void close() throws IOException {
        try (var _ = cluster().driver()) {
            releaseSources();
        }
    }

    private void releaseSources() throws IOException {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }
}
