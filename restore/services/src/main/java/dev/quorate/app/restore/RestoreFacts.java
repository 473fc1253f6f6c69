package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.history.BranchSelector;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.LostHistory;
import dev.quorate.backup.history.StoredHistory;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.log.ChangeLog;
import dev.quorate.backup.repository.Successions.Replacement;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.SpoolState;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.restore.RelatedClusters;
import dev.quorate.restore.kubernetes.ObjectDeletionSearch;
import dev.quorate.restore.plan.LiveRevision;
import dev.quorate.restore.plan.NearestPoint;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RestoreRepository;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/// The inputs for planning a restore: the current contents of the backup store, and the revision of
/// the source cluster if it is running.
public final class RestoreFacts {
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);
    private static final String READING = "Reading the backup store and the cluster";

    private final BackupScope scope;
    private final InstantSource clock;
    private final RestorableCatalog catalog;
    private final ChangeLog log;
    private final Optional<LiveRevision> live;

    private final BranchSelector.Selection branch;

    /// The highest revision in any branch.
    private final long highestStored;

    /// Why newer backups may have a signer that is not trusted.
    private final Optional<String> replaced;

    private @Nullable ScratchDirectory scratch;

    private RestoreFacts(
            BackupScope scope,
            InstantSource clock,
            BranchSelector.Selection branch,
            long highestStored,
            RestorableCatalog catalog,
            ChangeLog log,
            Optional<LiveRevision> live,
            Optional<String> replaced) {
        this.replaced = replaced;
        this.scope = scope;
        this.clock = clock;
        this.branch = branch;
        this.highestStored = highestStored;
        this.catalog = catalog;
        this.log = log;
        this.live = live;
    }

    public static RestoreFacts of(
            BackupScope scope, RestoreTarget target, InstantSource clock, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = progress.task(READING)) {
            return read(scope, target, clock, cluster -> ask(cluster, clock), progress);
        }
    }

    /// @param seen a recent observation. If it shows no quorum, the members are not asked again.
    static RestoreFacts of(
            BackupScope scope,
            RestoreTarget target,
            ClusterView seen,
            InstantSource clock,
            ProgressListener progress)
            throws IOException, InterruptedException {
        boolean down = seen.voters().stream().noneMatch(MemberView::healthy);
        try (var _ = progress.task(READING)) {
            return read(
                    scope,
                    target,
                    clock,
                    cluster -> down ? unconfirmed(seen) : ask(cluster, clock),
                    progress);
        }
    }

    /// Finds the revision of an active cluster.
    private interface LiveProbe {
        Optional<LiveRevision> revision(Cluster cluster) throws IOException, InterruptedException;
    }

    private static RestoreFacts read(
            BackupScope scope,
            RestoreTarget target,
            InstantSource clock,
            LiveProbe probe,
            ProgressListener progress)
            throws IOException, InterruptedException {
        boolean active =
                scope.cluster().isPresent()
                        && scope.cluster().get().record().state() == State.ACTIVE;
        Optional<Long> atStart = Optional.empty();
        if (active && target instanceof RestoreTarget.BeforeDelete) {
            atStart = awaitArchive(scope.cluster().get(), probe);
        }
        // Read before the backup store, because a running archiver advances it.
        var highest = scope.highWatermark();
        // Without this, the history would be marked for a key that only the store names.
        var _ = scope.requireTrust();
        var all = scope.allBranches();
        var replaced = scope.replacedKey().map(Replacement::text);
        replaced.ifPresent(text ->
                progress.warning(
                        "%s; to use its newer backups, pass the newest --recovery-kit, or the fingerprint that it printed with --trust"
                                .formatted(text)));
        var log = scope.log();
        var branch = select(scope, all, target);
        var history = branch.history();
        Optional<LiveRevision> live =
                active ? probe.revision(scope.cluster().get()) : Optional.empty();
        if (atStart.isPresent() && live.isPresent()) {
            live = Optional.of(live.get().startingAt(atStart.get()));
        }
        boolean certain = live.filter(LiveRevision::certain).isPresent();
        return new RestoreFacts(
                scope,
                clock,
                branch,
                new RestorableCatalog(all).highestRevision(),
                new RestorableCatalog(
                        history,
                        highest.within(history, all),
                        certain ? 0 : pendingSegments(scope)),
                log,
                live,
                replaced);
    }

    /// Lets a running archiver store the changes up to now, so that a search finds the last
    /// deletion. Returns the cluster's present revision.
    private static Optional<Long> awaitArchive(Cluster cluster, LiveProbe probe)
            throws IOException, InterruptedException {
        Optional<LineageId> lineage =
                ArchiverHeartbeat.read(cluster.state()).flatMap(ArchiverHeartbeat::lineageId);
        if (lineage.isEmpty() || !ArchiveWait.streaming(cluster, lineage.get())) {
            return Optional.empty();
        }
        Optional<Long> revision = probe.revision(cluster).map(LiveRevision::revision);
        if (revision.isPresent()) {
            ArchiveWait.until(cluster, lineage.get(), revision.get());
        }
        return revision;
    }

    /// Selects the branch that a restore target refers to. A snapshot alone is always restorable,
    /// so it needs no branch.
    private static BranchSelector.Selection select(
            BackupScope scope, StoredHistory all, RestoreTarget target)
            throws IOException, InterruptedException {
        return switch (target) {
            case RestoreTarget.Snapshot _, RestoreTarget.File _ ->
                    new BranchSelector.Selection(all, Optional.empty());
            case RestoreTarget.Revision revision ->
                    revision.lineage().isPresent()
                            ? scope.select(all, revision.lineage().get())
                            : scope.select(all);
            case RestoreTarget.Latest _,
                    RestoreTarget.Newest _,
                    RestoreTarget.Time _,
                    RestoreTarget.BeforeDelete _ ->
                    scope.select(all);
        };
    }

    /// Returns whether the running cluster has passed through a point, as far as its revision and
    /// the choice of the branch show. Equal revisions do not mean equal data.
    Agreement compareWithCluster(RestorePoint point) throws InterruptedException {
        if (!point.lost().live()) {
            return Agreement.NOT_COMPARABLE;
        }
        if (live.orElseThrow().revision() < point.revision()) {
            return Agreement.DIFFERENT;
        }
        return branch.cluster().get();
    }

    /// Counts the segments that wait for their upload. The result is 0 while the cluster has
    /// quorum, because there are always some.
    private static int pendingSegments(BackupScope scope) throws IOException {
        return scope.cluster().isEmpty()
                ? 0
                : SpoolState.ofAnyMachine(scope.cluster().get().state()).segments();
    }

    /// Queries the cluster's revision.
    private static Optional<LiveRevision> ask(Cluster cluster, InstantSource clock)
            throws IOException, InterruptedException {
        try (var changes = cluster.etcd().newWatchClient()) {
            for (var endpoint : cluster.endpoints()) {
                try {
                    var at = clock.instant();
                    var response = changes.revision(endpoint, PROBE_TIMEOUT);
                    return Optional.of(new LiveRevision(response.revision(), true, at));
                } catch (EtcdException unanswered) {
                    // The host is a spare or its member is down. Try the next one.
                }
            }
        }
        return unconfirmed(cluster.observe(PROBE_TIMEOUT));
    }

    private static Optional<LiveRevision> unconfirmed(ClusterView view) {
        return view.revision() > 0
                ? Optional.of(new LiveRevision(view.revision(), false, view.at()))
                : Optional.empty();
    }

    /// Returns the highest known revision that clients may have seen.
    long highestRevision() throws IOException {
        return Math.max(
                highestStoredOrLive(),
                RelatedClusters.of(scope.managerState(), scope.name()).highestRevision());
    }

    /// Returns whether a point is from before the cluster lost its history, as its last backup or
    /// its revision shows. The cluster's present data is then no continuation of that point.
    public boolean isBeforeLoss(RestorePoint point) {
        if (point.lineage().imported() || catalog.backups().isLost(point.lineage())) {
            return false;
        }
        return catalog.backups().afterLostHistory().isPresent()
                || live.filter(LiveRevision::certain)
                        .filter(now -> LostHistory.lostMost(now.revision(), point.revision()))
                        .isPresent();
    }

    /// Returns whether the backups are of a cluster in the state that has a running member.
    public boolean clusterResponds() {
        return live.isPresent();
    }

    /// Like [#highestRevision], but without the records of this manager.
    long highestStoredOrLive() {
        return Math.max(highestStored, live.map(LiveRevision::revision).orElse(0L));
    }

    /// Resolves a target for a restore of the whole cluster, whose plan shows what is known about
    /// it.
    Resolution resolve(RestoreTarget target) throws IOException, InterruptedException {
        return resolver().requireUsers(resolve(target, ObjectDecoder.DEFAULT));
    }

    /// Resolves a target for a reader of keys, to whom users and roles do not matter, and reports
    /// what a plan would show.
    RestorePoint pointForKeys(
            RestoreTarget target, ObjectDecoder decoder, ProgressListener progress)
            throws IOException, InterruptedException {
        RestorePoint point = resolve(target, decoder).orThrow();
        report(point, progress);
        if (target.latest() && point.lost().live() && point.lost().last() > point.revision()) {
            progress.note(
                    "The running cluster is at revision %d. The backups end at revision %d."
                            .formatted(point.lost().last(), point.revision()));
        }
        return point;
    }

    /// Reports what a plan would show, for a command that prints none.
    public static void report(RestorePoint point, ProgressListener progress) {
        point.explanation().forEach(progress::note);
        point.warnings().forEach(progress::warning);
    }

    /// The deletion of a Kubernetes object begins before its key is removed.
    private Resolution resolve(RestoreTarget target, ObjectDecoder decoder)
            throws IOException, InterruptedException {
        var resolution = resolveInBranch(target, decoder);
        if (!(resolution instanceof Resolution.Chosen(var point))) {
            return resolution;
        }
        var explanation = branch.explanation();
        if (target instanceof RestoreTarget.Snapshot
                && !Branches.of(branch.history()).commonBackups().contains(point.chain().base())) {
            explanation =
                    Optional.of(
                            "The backups have forked. This one is in lineage %s, which no operator has chosen, and may hold the data of a clone or of an emptied member."
                                    .formatted(point.lineage()));
        }
        return new Resolution.Chosen(explanation.map(point::explainedBy).orElse(point));
    }

    private Resolution resolveInBranch(RestoreTarget target, ObjectDecoder decoder)
            throws IOException, InterruptedException {
        var resolution = resolveOrNameOtherStore(target);
        if (target.latest() && replaced.isPresent() && catalog.newest().isPresent()) {
            var last = catalog.newest().orElseThrow();
            return new Resolution.Unreachable(
                    Failure.WRONG_KEY,
                    ErrorCode.UNKNOWN_SUCCESSOR,
                    "cannot restore the latest point: %s, and the trusted key covers only revisions up to %d"
                            .formatted(replaced.get(), last.revision()),
                    catalog,
                    Optional.of(
                            new NearestPoint(last.lineage(), last.revision(), Optional.empty())),
                    Optional.empty());
        }

        if (!(target instanceof RestoreTarget.BeforeDelete deleted)
                || decoder.key(deleted.key()).isEmpty()) {
            return resolution;
        }
        var search =
                new ObjectDeletionSearch(
                        scope.history(branch.history(), TransferListener.none()), decoder);
        if (resolution instanceof Resolution.Unreachable refusal
                && refusal.code() == ErrorCode.DELETION_NOT_ARCHIVED) {
            // Just before its key is removed, a namespace is already empty.
            NearestPoint removal = refusal.before().orElseThrow();
            long intact =
                    search.start(deleted.key(), removal.lineage(), removal.revision()).revision();
            return new Resolution.Unreachable(
                    refusal.failure(),
                    refusal.code(),
                    refusal.problem(),
                    catalog,
                    Optional.of(new NearestPoint(removal.lineage(), intact, Optional.empty())),
                    Optional.empty());
        }
        if (!(resolution instanceof Resolution.Chosen(var point))) {
            return resolution;
        }
        var start = search.start(deleted.key(), point.lineage(), point.revision());
        if (start.revision() == point.revision()) {
            return resolution;
        }
        return resolver()
                .beforeDeletion(deleted, point.lineage(), start.revision(), start.explanation());
    }

    private Resolution resolveOrNameOtherStore(RestoreTarget target)
            throws IOException, InterruptedException {
        try {
            var resolution = resolver().resolve(target);
            return resolution instanceof Resolution.Unreachable missed
                            && missed.failure() == Failure.TARGET_UNREACHABLE
                            && missed.before().isEmpty()
                    ? new Resolution.Unreachable(
                            missed.failure(),
                            missed.code(),
                            missed.problem() + otherBranch() + otherStore(),
                            catalog,
                            missed.before(),
                            missed.after())
                    : resolution;
        } catch (OperatorException failed) {
            throw failed.code() == ErrorCode.NO_BACKUP || failed.code() == ErrorCode.NO_SUCH_BACKUP
                    ? failed.withProblem(failed.problem() + otherStore())
                    : failed;
        }
    }

    /// Returns a clause for a branch that has no past, or an empty string.
    private String otherBranch() {
        boolean withoutPast =
                branch.history().lineages().manifests().stream()
                        .anyMatch(
                                lineage -> lineage.forkedAs(LineageManifest.Fork.Kind.UNCONFIRMED));
        return withoutPast
                ? "; another branch may have it: backup status lists the branches, and --branch"
                        + " selects one"
                : "";
    }

    /// Returns a clause that names the store that the cluster used before, or an empty string.
    private String otherStore() throws IOException {
        return !scope.isConfiguredStore()
                ? ""
                : LatestBackup.outside(scope.cluster().orElseThrow().state(), scope.address())
                        .map(last ->
                                "; another store has backups (last snapshot %s): use%s"
                                        .formatted(
                                                Text.time(last.takenAt()),
                                                ShellText.arguments(last.options())))
                        .orElse("");
    }

    RestorePointResolver resolver() {
        return new RestoreRepository(scope.repository(), log, catalog.log())
                .resolver(catalog, this::scratch, live, clock);
    }

    /// Returns the source for a target. A named backup gets no fallback, because another backup may
    /// have different users and roles.

    public RestoreRepository source(RestoreTarget target) {
        return new RestoreRepository(
                scope.repository(),
                log,
                catalog.log(),
                target instanceof RestoreTarget.Snapshot ? Optional.empty() : Optional.of(catalog));
    }

    /// Creates the directory on first use, so that a query creates nothing.
    public ScratchDirectory scratch() throws IOException {
        if (scratch == null) {
            scratch = scope.scratch();
        }
        return scratch;
    }
}
