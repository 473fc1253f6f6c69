package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.HistoryChoice;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.host.ClusterBinaries;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterRegistry;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.replace.DataReplacement;
import dev.quorate.manager.replace.DataTarget;
import dev.quorate.manager.replace.Phase;
import dev.quorate.manager.replace.ReplacementPlanner;
import dev.quorate.manager.replace.TargetReport;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord.Request;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.kubeadm.ControlPlaneRebuild;
import dev.quorate.restore.kubeadm.FileReview;
import dev.quorate.restore.node.Nodes;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.RevisionTime;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// Plans the replacement of a cluster's data. The cluster keeps its name, CAs and repository.
/// Restore, undo and quorum recovery differ only in how they choose the source.
///
/// One instance serves one command. Closing it deletes the temporary files of its plan.
public final class InPlacePlanner implements Closeable {
    private final InPlaceCluster cluster;
    private final ClusterRegistry registry;
    private final SourcePlanner sources;
    private final ClusterBinaries binaries;
    private final InPlaceRun run;
    private final Deque<Closeable> resources = new ArrayDeque<>();

    /// The options that all three commands share.
    ///
    /// @param store overrides the store to restore from
    /// @param trust the fingerprints to trust in place of the cluster's key
    /// @param files the saved files that empty kubeadm nodes get
    /// @param skipUnreachable whether the operator has accepted hosts that cannot be fenced
    /// @param specFile a spec with other hosts or addresses
    /// @param command the command line after `quorate`
    public record Options(
            Optional<StoreAddress> store,
            AgeIdentities identities,
            List<String> trust,
            HistoryChoice history,
            FileReview.Choice files,
            boolean skipUnreachable,
            Optional<Path> specFile,
            String command,
            Caller caller,
            Timeouts timeouts) {
        BackupScope openBackups(Repositories repositories, String name) throws IOException {
            return repositories
                    .openForReading(name, store)
                    .withIdentities(identities)
                    .choosing(history)
                    .trusting(trust);
        }
    }

    /// The inputs of a replacement that has not begun.
    ///
    /// @param from the source that the operator has named
    public record Work(
            DataReplacement.Order order, RestoreService.Plan source, Optional<String> from) {
        EtcdVersion version() {
            return source.preview().inputs().plan().options().version();
        }
    }

    InPlacePlanner(
            InPlaceCluster cluster,
            ClusterRegistry registry,
            SourcePlanner sources,
            ClusterBinaries binaries,
            InPlaceRun run) {
        this.registry = registry;
        this.sources = sources;
        this.binaries = binaries;
        this.run = run;
        this.cluster = cluster;
    }

    /// Returns whether starting the intact members may restore quorum without a replacement.
    public boolean mayRestart() {
        return !cluster.restoring() && cluster.options().specFile().isEmpty();
    }

    /// Returns the nodes of an external cluster.
    public Optional<Nodes> nodes() {
        return cluster.nodes();
    }

    /// Plans `restore run --in-place`.
    public InPlacePlan planRestore(RestoreTarget target) throws IOException, InterruptedException {
        var request =
                cluster.request(Request.Kind.RESTORE, target.kind() + " " + target.requested());
        var report = cluster.target().report();
        if (resumes(request, report)) {
            return resumption(report);
        }
        var view = cluster.observe();
        var layout = cluster.layout(cluster.version(), registry);
        // `now-15m` means a later point when the same command has to start over.
        var point =
                LineageOrigin.parse(cluster.record().origin())
                        .filter(_ -> target.timed() && cluster.restoring())
                        .filter(_ ->
                                cluster.record().inPlace().orElseThrow().request().equals(request))
                        .<RestoreTarget>map(at ->
                                new RestoreTarget.Revision(
                                        at.revision(), Optional.of(at.lineage())))
                        .orElse(target);
        var source = sources.plan(cluster, point, layout, view.revision(), resources);
        var origin = Restorer.origin(source.preview().inputs().plan());
        return plan(
                request,
                source,
                origin,
                report,
                view,
                layout,
                new RecoverySources.Choice(List.of(), Optional.empty(), Optional.empty(), false));
    }

    /// Plans `restore undo`. The quarantined data of the old members has every write that they
    /// acknowledged, including those after the saved backup.
    public InPlacePlan planUndo() throws IOException, InterruptedException {
        return planFromBest(Request.UNDO, Optional.empty());
    }

    /// Plans `dr recover-quorum`.
    ///
    /// @param from a member or [RecoverySource#BACKUP]; empty for the source that loses least
    /// @throws OperatorException if the cluster has quorum
    public InPlacePlan planRecovery(Optional<String> from)
            throws IOException, InterruptedException {
        return planFromBest(
                cluster.request(Request.Kind.RECOVERY, from.map(name -> "from " + name).orElse("")),
                from);
    }

    private InPlacePlan planFromBest(Request request, Optional<String> from)
            throws IOException, InterruptedException {
        var report = cluster.target().report();
        if (resumes(request, report)) {
            return resumption(report);
        }
        var state =
                ReplacementPlanner.source(cluster.record(), report, request)
                        .orElseThrow(() ->
                                cluster.refused(
                                        ErrorCode.NOT_APPLICABLE,
                                        "cluster \"%s\" has never been restored in place",
                                        Subcommand.BACKUP_STATUS
                                                .on(cluster.record().name())
                                                .comment("shows the points that can be restored")));
        var view = cluster.observe();
        if (request.kind() == Request.Kind.RECOVERY) {
            cluster.requireNoQuorum(view, from);
        }
        var layout = cluster.layout(cluster.version(), registry);
        var work =
                new TemporaryDirectory(
                        ScratchDirectory.at(cluster.handle().state().scratch()).newFile());
        resources.push(work::close);
        var choice =
                new RecoverySources(cluster, sources.repositories(), binaries, state, work)
                        .choose(report, view, from);
        var selected = choice.selected().orElseThrow();
        var point = selected.point().orElseThrow();
        var source =
                sources.plan(
                        cluster,
                        point.target(),
                        layout,
                        Math.max(choice.highestRevision(), view.revision()),
                        resources);
        var origin =
                new LineageOrigin(
                        cluster.handle().name(),
                        point.lineage(),
                        selected.revision().orElseThrow());
        return plan(request, source, origin.toString(), report, view, layout, choice);
    }

    private boolean resumes(Request request, TargetReport report) throws IOException {
        var record = cluster.record();
        if (request.kind() != Request.Kind.RECOVERY
                && cluster.wasUnfinished(request)
                && !cluster.restoring()) {
            throw cluster.refused(
                    ErrorCode.NOT_APPLICABLE,
                    "the in-place restore of cluster \"%s\" has already finished",
                    Subcommand.CLUSTER_STATUS.on(cluster.record().name()));
        }
        return switch (ReplacementPlanner.course(record, report, request, cluster.hasSnapshot())) {
            case BEGIN -> false;
            case RESUME -> true;
            case REFUSE -> throw DataReplacement.lost(record, cluster.target().recoversQuorum());
        };
    }

    private InPlacePlan resumption(TargetReport report) throws IOException, InterruptedException {
        var record = cluster.record();
        requireBinaries(cluster.version());
        var last = record.inPlace().orElseThrow();
        var next = ReplacementPlanner.next(record.restore(), report, cluster.hasSnapshot());
        var installs = next.compareTo(Phase.SWAP) <= 0;
        var request =
                installs ? record.restore() : ReplacementPlanner.intact(record.restore(), report);
        var notes =
                new ArrayList<>(
                        next == Phase.STAGE ? cluster.planFiles(Optional.empty()) : List.of());
        notes.addFirst(
                "This resumes the restore that began at %s.%s"
                        .formatted(
                                Text.time(last.at()),
                                installs ? "" : " The restored members keep their data."));
        return new InPlacePlan(
                record.name(),
                true,
                List.of(),
                Optional.empty(),
                last.revision(),
                last.served(),
                Optional.of(Discards.unknown(last.request(), last.revision()))
                        .filter(_ -> installs),
                request.placements(),
                List.of(),
                cluster.target().remaining(request, next),
                notes,
                Optional.empty(),
                Optional.empty());
    }

    private InPlacePlan plan(
            Request request,
            RestoreService.Plan source,
            String origin,
            TargetReport report,
            ClusterView view,
            DataTarget.Layout placed,
            RecoverySources.Choice choice)
            throws IOException, InterruptedException {
        var record = cluster.record();
        var restore = source.preview().inputs().plan();
        var version = restore.options().version();
        var layout = version.equals(cluster.version()) ? placed : cluster.layout(version, registry);
        var notes = new ArrayList<>(choice.notes(cluster.handle()));
        notes.addAll(layout.notes());
        notes.addAll(cluster.specChanges(version, binaries.installer()));
        requireBinaries(version);
        if (view.answers().isEmpty() && !cluster.stored().backup().escrow().isEmpty()) {
            sources.outdatedStateNote(cluster).ifPresent(notes::add);
        }
        // The age of a snapshot file's data is unknown. An undo returns to the start of the last
        // restore.
        var point = restore.point();
        var time =
                request.arguments().startsWith("file ")
                                || (request.kind() == Request.Kind.UNDO && cluster.restoring())
                        ? Instant.EPOCH
                        : request.kind() == Request.Kind.UNDO
                                ? record.inPlace().orElseThrow().at()
                                : point.time()
                                        .map(RevisionTime::notBefore)
                                        .orElse(point.chain().base().manifest().takenAt());
        notes.addAll(cluster.planFiles(Optional.of(time)));
        if (cluster.restoring()) {
            notes.add(
                    ReplacementPlanner.mayHaveServed(record, report)
                            ? "This replaces an unfinished restore. Its data is quarantined, and"
                                    + " also backed up if its members have quorum."
                            : "This replaces an unfinished restore. Writes to the old members since"
                                    + " it began are in no backup, but they are quarantined for an"
                                    + " undo.");
        } else if (request.kind() == Request.Kind.RESTORE) {
            record.inPlace()
                    .filter(last -> last.request().equals(request))
                    .filter(last ->
                            !request.arguments().startsWith("time ")
                                    || last.revision() == restore.point().revision())
                    .ifPresent(last ->
                            notes.add(
                                    "The same restore began at %s and has finished. This runs it again."
                                            .formatted(Text.time(last.at()))));
        }
        long revision = restore.point().revision();
        long served = ((RevisionBump.To) restore.options().bump()).served();
        long current = Math.max(view.revision(), backedUpRevision(cluster.handle()));
        // The check is repeated if the restore starts over, when other hosts may be unreachable.
        var command =
                cluster.options()
                        .command()
                        .replaceAll(" --(override|reason)[ =]('[^']*'|\\\\.|[^ '])+", "");
        var order = new DataReplacement.Order(request, command, layout, origin, revision, served);
        return new InPlacePlan(
                record.name(),
                false,
                choice.sources(),
                choice.selected().map(RecoverySource::name),
                revision,
                served,
                Discards.of(record, request, revision, current, QuorumStarter.hasQuorum(view)),
                layout.request().placements(),
                layout.unreachable(),
                layout.steps(),
                notes,
                Optional.of(source.preview()).filter(_ -> choice.selected().isEmpty()),
                Optional.of(new Work(order, source, choice.from())));
    }

    /// Finds or installs the etcd that prepares the data, so that a dry run fails if the restore
    /// would.
    private void requireBinaries(EtcdVersion version) throws IOException, InterruptedException {
        var _ = binaries.of(cluster.handle(), version, cluster.progress());
    }

    /// Returns the highest revision that this manager has archived or backed up, or 0.
    static long backedUpRevision(Cluster cluster) throws IOException {
        return Math.max(
                ArchiveWatermark.read(cluster.state()).map(ArchiveWatermark::revision).orElse(0L),
                LatestBackup.read(cluster.state()).map(LatestBackup::revision).orElse(0L));
    }

    /// Refuses a plan early that [#apply] would refuse only after it has prepared the data.
    ///
    /// @throws OperatorException if files of a kubeadm node lack the operator's consent
    public void requireConsent() {
        cluster.rebuild().ifPresent(ControlPlaneRebuild::requireConsent);
    }

    /// Runs the replacement, or resumes it.
    public InPlaceResult apply(InPlacePlan confirmed) throws IOException, InterruptedException {
        return run.apply(confirmed, work -> planFromBest(work.order().request(), work.from()));
    }

    @Override
    public void close() throws IOException {
        try (var _ = cluster.target()) {
            while (!resources.isEmpty()) {
                resources.pop().close();
            }
        }
    }
}
