package dev.quorate.app.recovery;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.AppContext;
import dev.quorate.app.Caller;
import dev.quorate.app.Errors;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.BackupService;
import dev.quorate.app.backup.SnapshotFileService;
import dev.quorate.app.cluster.ChangeService;
import dev.quorate.app.cluster.ClusterService;
import dev.quorate.app.cluster.RolloutService;
import dev.quorate.app.cluster.Timeouts;
import dev.quorate.app.jobs.Jobs;
import dev.quorate.app.restore.ExternalBinaries;
import dev.quorate.app.restore.RestoreRequest;
import dev.quorate.app.restore.RestoreService;
import dev.quorate.app.status.IncompleteLifecycle;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.foreign.TemporaryDirectory;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.LineageOrigin;
import dev.quorate.backup.format.ScratchDirectory;
import dev.quorate.backup.status.ArchiveWatermark;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.control.CertificateValidity;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.plan.PlanPreview;
import dev.quorate.manager.plan.model.Decision;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.StoreAddress;
import dev.quorate.manager.state.ClusterRecord;
import dev.quorate.manager.state.ClusterRecord.Previous;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.LockManager.HeldLock;
import dev.quorate.manager.state.LockManager.Role;
import dev.quorate.restore.DataReplacement;
import dev.quorate.restore.InPlaceHosts;
import dev.quorate.restore.InPlaceRestorer;
import dev.quorate.restore.KubeadmRestorer;
import dev.quorate.restore.RelatedClusters;
import dev.quorate.restore.Restorer;
import dev.quorate.restore.SnapshotRebuilder;
import dev.quorate.restore.kubeadm.ControlPlane;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.TrustedSigners;
import dev.quorate.restore.rebuild.RevisionBump;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Replaces the data of a managed or kubeadm cluster, and keeps its name, endpoints, CAs and
/// repository. Restore, undo and quorum recovery differ only in how they choose the source.
///
/// One instance serves one command. Closing it deletes the temporary files of its plan.
public final class InPlaceService implements Closeable {
    private static final String UNCHANGED = "Nothing was changed.";
    private static final String UNDO = "undo";
    private static final String RECOVERY = "recover-quorum";

    private final AppContext app;
    private final Cluster cluster;
    private final Options options;
    private final ProgressListener progress;
    private final Deque<Closeable> resources = new ArrayDeque<>();

    /// The record and the spec that the plan is based on.
    private final ClusterRecord record;

    private final ClusterSpec spec;

    /// The version that the members last ran. An unfinished restore has stored it in the spec.
    private final EtcdVersion version;

    /// The nodes of a kubeadm cluster; empty for a managed cluster.
    private final Optional<ControlPlane> kubeadm;

    /// The options that all three commands share.
    ///
    /// @param store overrides the store to restore from
    /// @param skipUnreachable whether the operator has accepted hosts that cannot be fenced
    /// @param command the command line after `quorate`
    public record Options(
            Optional<StoreAddress> store,
            AgeIdentities identities,
            Function<BackupScope, TrustedSigners> trust,
            boolean skipUnreachable,
            String command,
            Caller caller,
            Timeouts timeouts) {}

    /// The inputs of a restore that has not begun.
    ///
    /// @param request identifies the source; see [ClusterRecord.InPlace]
    /// @param origin the point at which the new lineage forks
    public record Work(
            String request, RestoreService.Plan source, String origin, Intent.Restore intent) {
        EtcdVersion version() {
            return source.preview().plan().options().version();
        }
    }

    /// Waits until no other command is changing the cluster.
    public InPlaceService(
            AppContext app, Cluster cluster, Options options, ProgressListener progress)
            throws IOException, InterruptedException {
        app.stateDirectory().sharing().requireStoppable(cluster.spec());
        new ChangeService(app).awaitReady(cluster, options.timeouts().lock(), progress);
        this.app = app;
        this.cluster = cluster;
        this.options = options;
        this.progress = progress;
        this.record = cluster.record();
        this.spec = cluster.spec();
        if (cluster.isExternal()) {
            try (var _ = progress.task("Reading the manifests on the nodes")) {
                this.kubeadm = Optional.of(ControlPlane.read(cluster, app.stateRoot()));
            }
            this.version = kubeadm.get().version().runnable();
        } else {
            this.kubeadm = Optional.empty();
            this.version = restoring() ? spec.version() : cluster.memberVersions().highest(spec);
        }
        if (!restoring()) {
            refuseIf(IncompleteLifecycle.of(cluster));
        }
    }

    /// Plans `restore run --in-place`.
    public InPlacePlan planRestore(RestoreTarget target) throws IOException, InterruptedException {
        var request = target.kind() + " " + target.requested();
        var view = observe();
        if (resumes(request, view)) {
            return resumption();
        }
        var intent = intent(view);
        var source = source(target, intent, view.revision());
        return plan(
                new Work(request, source, Restorer.origin(source.preview().plan()), intent),
                view,
                List.of(),
                Optional.empty(),
                new ArrayList<>());
    }

    /// Plans `restore undo`. The quarantined data of the old members has every write that they
    /// acknowledged, including those after the saved backup.
    public InPlacePlan planUndo() throws IOException, InterruptedException {
        if (record.inPlace().isEmpty()) {
            throw refused(
                    ErrorCode.NOTHING_TO_UNDO,
                    "cluster \"%s\" has never been restored in place".formatted(cluster.name()),
                    "quorate backup window -c %1$s  # shows the points that can be restored");
        }
        var view = observe();
        return resumes(UNDO, view)
                ? resumption()
                : planFromBest(UNDO, undoSource(), Optional.empty(), view);
    }

    /// An unfinished undo starts over with the same source, instead of undoing itself.
    private Previous undoSource() {
        var last = record.inPlace().orElseThrow();
        return last.source().filter(_ -> restoring()).orElse(last.previous());
    }

    /// Plans `dr recover-quorum`.
    ///
    /// @param from a member or [RecoverySource#BACKUP]; empty for the source that loses least
    /// @throws OperatorException if the cluster has quorum
    public InPlacePlan planRecovery(Optional<String> from)
            throws IOException, InterruptedException {
        var view = observe();
        var request = RECOVERY + from.map(name -> " from " + name).orElse("");
        if (resumes(request, view)) {
            return resumption();
        }
        requireNoQuorum(view);
        return planFromBest(request, previous(Optional.empty()), from, view);
    }

    private boolean restoring() {
        return record.state() == State.RESTORING;
    }

    /// A restore that replaces an unfinished one keeps the state from before that one.
    private Previous previous(Optional<String> backup) {
        return restoring()
                ? record.inPlace().orElseThrow().previous()
                : new Previous(record.incarnation(), backup);
    }

    /// Refuses invalid certificates first, because they make a running cluster look dead.
    private ClusterView observe() throws IOException, InterruptedException {
        var view = cluster.observe(AppContext.PROBE_TIMEOUT);
        refuseIf(
                CertificateValidity.check(
                        spec,
                        CertificateValidity.read(spec, cluster.pki(), view.at()),
                        view,
                        view.at()));
        if (kubeadm.isPresent()) {
            kubeadm.get().requireMembers(cluster, view, options.skipUnreachable());
        }
        return view;
    }

    private static void refuseIf(Optional<? extends Decision> decision) {
        if (decision.orElse(null) instanceof Refuse refuse) {
            throw new OperatorException(
                    Failure.REFUSED, refuse.code(), refuse.problem(), UNCHANGED, refuse.remedy());
        }
    }

    /// @param remedy has `%1$s` for the cluster's name
    private OperatorException refused(ErrorCode code, String problem, String remedy) {
        return new OperatorException(
                Failure.REFUSED, code, problem, UNCHANGED, remedy.formatted(cluster.name()));
    }

    private void requireNoQuorum(ClusterView view) {
        if (QuorumStarter.hasQuorum(view)) {
            throw refused(
                    ErrorCode.QUORUM_EXISTS,
                    "cluster \"%s\" has quorum, so there is nothing to recover"
                            .formatted(cluster.name()),
                    "quorate cluster status -c %1$s  # shows how to repair the other members\n"
                        + "quorate restore plan -c %1$s --to-time now-15m  # if the data is wrong");
        }
    }

    /// The same request resumes, unless the operator gives up one of the new members' hosts.
    private boolean resumes(String request, ClusterView view) throws IOException {
        if (!InPlaceRestorer.resumable(cluster)) {
            return false;
        }
        var last = record.inPlace().orElseThrow();
        var hosts = last.placements().stream().flatMap(at -> view.host(at.host()).stream());
        return last.request().equals(request)
                && (kubeadm.isPresent()
                        ? kubeadm.get().placements().equals(last.placements())
                        : hosts.filter(HostView::reachable).count() == last.placements().size());
    }

    private InPlacePlan resumption() throws IOException, InterruptedException {
        var last = record.inPlace().orElseThrow();
        var steps =
                kubeadm.isPresent()
                        ? KubeadmRestorer.steps(kubeadm.get().installed(record))
                        : steps(cluster.preview(InPlaceRestorer.intent(record), spec));
        return new InPlacePlan(
                cluster.name(),
                true,
                List.of(),
                Optional.empty(),
                last.revision(),
                last.served(),
                Optional.empty(),
                last.placements(),
                List.of(),
                steps,
                List.of(
                        "This resumes the restore that began at %s."
                                .formatted(Text.time(last.at()))),
                Optional.empty(),
                Optional.empty());
    }

    private static List<String> steps(PlanPreview preview) {
        return preview.steps().stream().map(next -> PlanPreview.summary(next.step())).toList();
    }

    private Intent.Restore intent(ClusterView view) throws IOException {
        var incarnation = app.clusters().incarnation(cluster.name());
        if (kubeadm.isPresent()) {
            return new Intent.Restore(incarnation, kubeadm.get().placements());
        }
        requireSilent(view);
        if (!options.skipUnreachable()) {
            requireFenceable(view, List.of());
        }
        var history = cluster.history(new Intent.Repair(), cluster.state().appliedIndexes());
        var used = new ArrayList<>(List.of(cluster.name() + "-" + history.namesUsed()));
        record.inPlace().ifPresent(last -> last.placements().forEach(at -> used.add(at.member())));
        var placements = new InPlaceHosts(spec, view).placements(used);
        if (placements.isEmpty()) {
            throw refused(
                    ErrorCode.NO_FREE_HOST,
                    "cannot restore in place: no host of the cluster is reachable and usable",
                    "quorate cluster status -c %1$s\n"
                            + "quorate restore plan -c %1$s --latest  # to restore on other hosts");
        }
        return new Intent.Restore(incarnation, placements);
    }

    /// No override applies here: a member that answers Quorate can also answer clients.
    private void requireSilent(ClusterView view) {
        var unfenced = new InPlaceHosts(spec, view).unfenced().stream();
        var hosts = unfenced.filter(HostView::anyEtcdResponds).map(HostView::name).toList();
        if (!hosts.isEmpty()) {
            throw refused(
                    ErrorCode.HOST_UNREACHABLE,
                    "cannot stop etcd on %s, where it still responds and would keep serving the old data"
                            .formatted(String.join(", ", hosts)),
                    "quorate host check -c %1$s  # then restore access, or stop etcd there or power"
                            + " off the host");
        }
    }

    private void requireFenceable(ClusterView view, List<String> accepted) {
        var hosts = new ArrayList<String>();
        for (var host : new InPlaceHosts(spec, view).unfenced()) {
            if (!accepted.contains(host.name())) {
                var cause = host.reachable() ? "no identity record" : host.inspectionError();
                hosts.add("%s (%s)".formatted(host.name(), cause));
            }
        }
        if (!hosts.isEmpty()) {
            var override =
                    " --override %s --reason lost".formatted(ClusterService.UNREACHABLE_HOSTS);
            var again = options.command() + (options.skipUnreachable() ? "" : override);
            throw new OperatorException(
                    Failure.REFUSED,
                    ErrorCode.HOST_UNREACHABLE,
                    "cannot stop the members on these hosts, which could keep serving the old data:"
                            + " "
                            + String.join(", ", hosts),
                    UNCHANGED,
                    "quorate host check -c %s\nquorate %s".formatted(cluster.name(), again)
                            + "  # only if these hosts are off or cut off from clients");
        }
    }

    private InPlacePlan planFromBest(
            String request, Previous state, Optional<String> from, ClusterView view)
            throws IOException, InterruptedException {
        var intent = intent(view);
        var work = new TemporaryDirectory(ScratchDirectory.at(cluster.state().scratch()).newFile());
        resources.push(work::close);
        var sources =
                new RecoverySources(app, cluster, state, () -> binaries(version), work, progress)
                        .find(
                                view,
                                kubeadm.map(ControlPlane::nodes).orElse(List.of()),
                                options.store());
        var trusted = sources.stream().filter(source -> source.problem().isEmpty()).toList();
        long best = highestRevision(trusted);
        var selected =
                (from.isPresent()
                                ? sources.stream()
                                        .filter(source -> source.name().equals(from.get()))
                                : trusted.stream()
                                        .filter(source -> source.revision().orElseThrow() == best))
                        .filter(source -> source.revision().isPresent())
                        .findFirst()
                        .orElseThrow(() -> noSource(sources, from));
        var point = selected.point().orElseThrow();
        long revision = selected.revision().orElseThrow();
        var notes = new ArrayList<String>();
        if (revision < best) {
            notes.add(
                    "Another source has %s more. Without --from, that one is used."
                            .formatted(Text.count(best - revision, "revision")));
        }
        int spooled = SpoolState.ofAnyMachine(cluster.state()).segments();
        if (spooled > 0 && cluster.daemon().isEmpty()) {
            notes.add(
                    "The backups lack %s on the daemon's machine, which may be newer. To upload them first, run there: quorate daemon run"
                            .formatted(Text.count(spooled, "archive segment")));
        }
        if (!(point.target() instanceof RestoreTarget.File)) {
            notes.add(
                    "Writes after revision %d were not backed up and are lost."
                            .formatted(revision));
        } else if (request.startsWith(RECOVERY)) {
            notes.add(
                    "Writes that %s did not know to be committed are lost, even if clients saw them acknowledged."
                            .formatted(selected.name()));
        }
        var source =
                source(point.target(), intent, Math.max(highestRevision(sources), view.revision()));
        return plan(
                new Work(
                        request,
                        source,
                        new LineageOrigin(cluster.name(), point.lineage(), revision).toString(),
                        intent),
                view,
                sources,
                Optional.of(selected.name()),
                notes);
    }

    private static long highestRevision(List<RecoverySource> sources) {
        return sources.stream().flatMap(source -> source.revision().stream()).reduce(0L, Math::max);
    }

    private OperatorException noSource(List<RecoverySource> sources, Optional<String> from) {
        var found =
                sources.stream()
                        .map(source -> source.name() + ": " + source.problem().orElse("usable"))
                        .collect(Collectors.joining("; "));
        return new OperatorException(
                from.isPresent() ? Failure.BAD_INPUT : Failure.TARGET_UNREACHABLE,
                ErrorCode.NO_RECOVERY_SOURCE,
                "%s (%s)"
                        .formatted(
                                from.map(name -> "cannot recover from " + name)
                                        .orElse("no member's data and no backup can be recovered"),
                                found),
                UNCHANGED,
                from.isPresent()
                        ? "run the same command with a usable source, or without --from"
                        : "quorate backup window -c %1$s  # shows older data, if there is any\nquorate restore run -c %1$s --from-file FILE --in-place  # if you have a snapshot file"
                                .formatted(cluster.name()));
    }

    /// @param seen the highest revision that the members are known to have reached
    private RestoreService.Plan source(RestoreTarget target, Intent.Restore intent, long seen)
            throws IOException, InterruptedException {
        RestoreService service;
        if (target instanceof RestoreTarget.File(var file)) {
            var staged = new SnapshotFileService(app).stage(file, progress);
            resources.push(staged::close);
            service =
                    new RestoreService(
                            app,
                            staged.scope(),
                            new TrustedSigners.Known(staged.scope().trustedKey().orElseThrow()));
        } else {
            var scope =
                    BackupScope.openForReading(app, cluster.name(), options.store())
                            .withIdentities(options.identities());
            resources.push(scope::close);
            service = new RestoreService(app, scope, options.trust().apply(scope));
        }
        long highest =
                Math.max(
                        seen,
                        RelatedClusters.of(app.stateDirectory(), cluster.name()).highestRevision());
        var destination =
                new RestoreRequest.InPlace(cluster.name(), intent.placements().size(), highest);
        return service.plan(
                new RestoreRequest(target, destination, Optional.of(version), false, false),
                options.timeouts().lock(),
                progress);
    }

    private InPlacePlan plan(
            Work work,
            ClusterView view,
            List<RecoverySource> sources,
            Optional<String> selected,
            List<String> notes)
            throws IOException, InterruptedException {
        var steps =
                kubeadm.isPresent()
                        ? kubeadmSteps(work, view, notes)
                        : managedSteps(work, view, notes);
        if (restoring()) {
            notes.add(
                    "This replaces an unfinished restore. Its data is quarantined, and also backed"
                            + " up if its members have quorum.");
        }
        var source = work.source().preview();
        if (selected.isPresent()) {
            notes.add("Watchers must relist, and lease TTLs restart.");
        }
        long served = ((RevisionBump.To) source.plan().options().bump()).served();
        long current =
                Math.max(
                        view.revision(),
                        Math.max(
                                ArchiveWatermark.read(cluster.state())
                                        .map(ArchiveWatermark::revision)
                                        .orElse(0L),
                                LatestBackup.read(cluster.state())
                                        .map(LatestBackup::revision)
                                        .orElse(0L)));
        var discarded =
                record.inPlace()
                        .filter(_ -> work.request().equals(UNDO))
                        .map(last -> Math.max(0, current - last.served()));
        return new InPlacePlan(
                cluster.name(),
                false,
                sources,
                selected,
                source.plan().point().revision(),
                served,
                discarded,
                work.intent().placements(),
                unfenced(view),
                steps,
                notes,
                Optional.of(source).filter(_ -> selected.isEmpty()),
                Optional.of(work));
    }

    private List<String> unfenced(ClusterView view) {
        return new InPlaceHosts(spec, view).unfenced().stream().map(HostView::name).toList();
    }

    /// Checks the restore of a managed cluster, adds its notes, and returns its steps.
    private List<String> managedSteps(Work work, ClusterView view, List<String> notes)
            throws IOException, InterruptedException {
        var members = work.intent().placements();
        var preview = PlanPreview.ofInPlace(spec, view, work.intent());
        refuseIf(Optional.of(preview.end()));
        var unfenced = unfenced(view);
        if (!unfenced.isEmpty()) {
            notes.add(
                    "The members on %s cannot be stopped now. If they return, they can serve old data until the daemon or `cluster apply` stops them."
                            .formatted(String.join(", ", unfenced)));
        }
        if (members.size() < spec.members()) {
            notes.add(
                    "Only %s usable, so the spec is changed to %s. When more are, run: quorate cluster scale %d -c %s"
                            .formatted(
                                    Text.count(members.size(), "host is", "hosts are"),
                                    Text.count(members.size(), "member"),
                                    spec.members(),
                                    cluster.name()));
        }
        if (members.stream()
                .anyMatch(at -> view.host(at.host()).filter(HostView::owned).isEmpty())) {
            notes.add(
                    "The endpoints may change. Afterward, compare your clients with: quorate"
                            + " cluster endpoints -c "
                            + cluster.name());
        }
        var restored = work.version();
        if (!restored.equals(version)) {
            notes.add(
                    "etcd %s cannot read this backup, so the cluster and its spec are changed to etcd %s."
                            .formatted(version, restored));
            var flags = new RolloutService(app).removedFlags(spec, restored, progress).orElse(null);
            if (flags != null) {
                throw refused(
                        flags.code(),
                        "this backup needs another etcd version, and " + flags.problem(),
                        "quorate cluster apply -f FILE -c %1$s  # without these flags; or restore a"
                                + " later point");
            }
        } else if (!version.equals(spec.version())) {
            notes.add(
                    "The members last ran etcd %s, so the spec is changed from %s to that version."
                            .formatted(version, spec.version()));
        }
        return steps(preview);
    }

    /// Checks the restore of a kubeadm cluster, adds its notes, and returns its steps.
    private List<String> kubeadmSteps(Work work, ClusterView view, List<String> notes) {
        if (!work.version().equals(version)) {
            throw refused(
                    ErrorCode.VERSION_SKEW,
                    "cannot restore a backup of etcd %s: the nodes run etcd %s"
                            .formatted(work.version(), kubeadm.orElseThrow().version()),
                    "quorate backup list -c %1$s  # shows the other backups");
        }
        notes.add(
                "The Kubernetes API is unavailable for a minute or two. The kubelet on each control"
                        + " plane node is restarted; workloads keep running.");
        if (view.membership().isEmpty() && !restoring()) {
            notes.add(
                    "etcd does not respond to this machine. If it is running, repair the connection"
                            + " first: the API servers start only after Quorate has verified the"
                            + " restored etcd.");
        }
        return KubeadmRestorer.steps(false);
    }

    private EtcdBinaries binaries(EtcdVersion wanted) throws IOException, InterruptedException {
        return kubeadm.isPresent()
                ? new ExternalBinaries(app, cluster)
                        .of(wanted, exact -> app.binaries(exact, progress))
                : app.binaries(wanted, progress);
    }

    /// Runs the restore, or resumes it.
    public InPlaceResult apply(InPlacePlan confirmed) throws IOException, InterruptedException {
        var plan = confirmed;
        var binaries = binaries(plan.work().map(Work::version).orElse(version));
        DataReplacement restorer =
                kubeadm.isPresent()
                        ? new KubeadmRestorer(
                                cluster, kubeadm.get(), binaries, app.clock(), progress::note)
                        : new InPlaceRestorer(cluster, binaries);
        var user = options.caller().user();
        DataReplacement.Report report;
        try (var lock =
                        cluster.lock(
                                Role.OPERATION,
                                options.command(),
                                user,
                                options.timeouts().lock());
                var _ = progress.resumable()) {
            if (!cluster.record().equals(record) || !cluster.spec().equals(spec)) {
                throw changed();
            }
            var stops = undoesRunningControlPlane(plan);
            if (stops) {
                try {
                    KubeadmRestorer.stop(kubeadm.orElseThrow(), lock);
                    plan = planUndo();
                    if (plan.revision() < confirmed.revision()) {
                        throw noSource(plan.sources(), confirmed.source());
                    }
                } catch (OperatorException failed) {
                    throw unfinished(failed);
                }
            }
            if (plan.work().isPresent()) {
                try {
                    restorer.begin(prepare(restorer, plan, plan.work().get(), lock), lock);
                } catch (OperatorException failed) {
                    throw stops ? unfinished(failed) : failed;
                }
            }
            try {
                report =
                        restorer.replaceMembers(
                                options.command(),
                                user,
                                options.timeouts().operation(),
                                lock,
                                progress.steps());
            } catch (OperatorException failed) {
                throw unfinished(failed);
            }
            // Without a backup in the new lineage, --latest would mean the data that was just
            // replaced.
            withBackups("cannot back up the restored cluster", this::backUp);
            for (var id : cluster.record().inPlace().orElseThrow().expired()) {
                withBackups("cannot release the hold", backups -> backups.release(id).id());
            }
            restorer.finish(lock);
        }
        try {
            Jobs.of(app, each -> app.binaries(each, progress), options.identities()).scan(cluster);
        } catch (OperatorException | IOException failed) {
            progress.note(
                    "warning: status shows the old recovery window until the daemon can list the"
                            + " backup store");
        }
        var done = cluster.record();
        // Otherwise the outage began before this command.
        var outage =
                Optional.of(report.took())
                        .filter(_ ->
                                !restoring()
                                        && !done.inPlace()
                                                .orElseThrow()
                                                .request()
                                                .startsWith(RECOVERY));
        var saved = done.inPlace().orElseThrow().previous().backup();

        var verified = report.verification();
        return new InPlaceResult(
                cluster.name(),
                report.operation(),
                LineageId.of(verified.clusterId(), done.incarnation()).text(),
                plan.revision(),
                plan.servedRevision(),
                plan.members().size(),
                verified.voters(),
                verified.keys(),
                verified.matchesSnapshot(),
                saved,
                outage);
    }

    /// A restore may have been killed before it stopped the API servers. They accept writes until
    /// they are stopped, so the undo must read the data again afterward.
    private boolean undoesRunningControlPlane(InPlacePlan plan)
            throws IOException, InterruptedException {
        return kubeadm.isPresent()
                && plan.work().filter(work -> work.request().equals(UNDO)).isPresent()
                && restoring()
                && kubeadm.get().uses(undoSource().incarnation(), record);
    }

    /// Does everything that can be done while the old members run, and returns the new record.
    private ClusterRecord prepare(
            DataReplacement restorer, InPlacePlan plan, Work work, HeldLock lock)
            throws IOException, InterruptedException {
        var source = work.source().preview().plan();
        try {
            try (var transfer = progress.transfer()) {
                restorer.prepare(
                        new SnapshotRebuilder(
                                work.source().sources().source(source.point().target()),
                                source,
                                app.clock()),
                        work.intent(),
                        lock,
                        transfer);
            }
            var view = observe();
            if (work.request().startsWith(RECOVERY)) {
                requireNoQuorum(view);
            }
            var current = QuorumStarter.hasQuorum(view);
            if (kubeadm.isPresent()) {
                if (!ControlPlane.read(cluster, app.stateRoot()).equals(kubeadm.get())) {
                    throw changed();
                }
                // The old members of an unfinished restore are not in the record's lineage.
                current &= !restoring() || kubeadm.get().installed(record);
            } else {
                requireSilent(view);
                requireFenceable(view, plan.unreachableHosts());
                refuseIf(Optional.of(PlanPreview.ofInPlace(spec, view, work.intent()).end()));
            }
            var saved = current ? save() : Optional.<String>empty();
            if (kubeadm.isEmpty()) {
                Restorer.keepAccess(cluster, source.point().chain().base().manifest(), app.clock());
            }
            var superseded =
                    Stream.concat(record.superseded().stream(), Stream.of(record.incarnation()))
                            .toList();
            var earlier = record.inPlace().map(ClusterRecord.InPlace::held).orElse(List.of());
            var held =
                    Stream.concat(restoring() ? earlier.stream() : Stream.empty(), saved.stream());
            return record.restoring(
                    work.intent().incarnation(),
                    work.origin(),
                    new ClusterRecord.InPlace(
                            app.clock().instant(),
                            work.request(),
                            options.command(),
                            plan.members(),
                            plan.revision(),
                            plan.servedRevision(),
                            superseded,
                            previous(saved),
                            work.request().equals(UNDO)
                                    ? Optional.of(undoSource())
                                    : Optional.empty(),
                            held.toList(),
                            restoring() ? record.inPlace().orElseThrow().expired() : earlier));
        } catch (OperatorException | IOException failed) {
            try {
                restorer.discard(work.intent(), lock);
            } catch (OperatorException | IOException left) {
                failed.addSuppressed(left);
            }
            throw failed;
        }
    }

    private OperatorException changed() {
        return new OperatorException(
                Failure.BUSY,
                ErrorCode.CONFLICT,
                "cluster \"%s\" changed after this plan was made".formatted(cluster.name()),
                "Nothing was changed by this command.",
                "run the same command again to get a new plan");
    }

    private Optional<String> save() throws IOException, InterruptedException {
        return withBackups(
                "cannot save the current state, so an undo depends on the quarantined data",
                backups -> {
                    var id = backUp(backups);
                    backups.hold(id, "the state before an in-place restore");
                    progress.note(
                            "Saved the current state as backup %s, which is held until the next in-place restore"
                                    .formatted(id));
                    return id;
                });
    }

    private String backUp(BackupService backups) throws IOException, InterruptedException {
        return backups.create(options.caller(), options.timeouts().operation(), progress)
                .backup()
                .id();
    }

    private interface BackupAction {
        String run(BackupService backups) throws IOException, InterruptedException;
    }

    /// Only warns of a failure, because a broken backup store must not prevent a recovery.
    private Optional<String> withBackups(String warning, BackupAction action)
            throws IOException, InterruptedException {
        try (var scope = BackupScope.openForWriting(app, cluster.name(), Optional.empty())) {
            return Optional.of(action.run(new BackupService(app, scope)));
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (OperatorException | IOException failed) {
            progress.note(
                    "warning: %s: %s"
                            .formatted(
                                    warning,
                                    Text.printable(Errors.toOperatorException(failed).problem())));
            return Optional.empty();
        }
    }

    /// Replaces the advice for a new cluster, which is to destroy it and start over.
    private OperatorException unfinished(OperatorException failed) throws IOException {
        var advice =
                failed.remedy()
                        .lines()
                        .filter(line ->
                                line.matches("(quorate (member logs|host check)|ssh|sudo) .*"));
        return failed.withUnchanged(
                        "The restore has not finished, so the cluster may be stopped, and no"
                                + " backups are taken. The data from before it was not deleted.")
                .withRemedy(
                        Stream.concat(
                                        advice,
                                        IncompleteLifecycle.of(cluster)
                                                .map(Refuse::remedy)
                                                .stream())
                                .collect(Collectors.joining("\n")));
    }

    @Override
    public void close() throws IOException {
        while (!resources.isEmpty()) {
            resources.pop().close();
        }
    }
}
