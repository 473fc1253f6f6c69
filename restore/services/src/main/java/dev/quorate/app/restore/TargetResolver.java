package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.TransferListener;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.catalog.LineageManifest;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.history.BranchSelector;
import dev.quorate.backup.history.Branches;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.LostHistory;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.repository.Successions.Replacement;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.restore.kubernetes.ObjectDeletionSearch;
import dev.quorate.restore.plan.NearestPoint;
import dev.quorate.restore.plan.Resolution;
import dev.quorate.restore.plan.RestorableCatalog;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestorePointResolver;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.rebuild.RestoreRepository;

import java.io.IOException;
import java.util.Optional;

/// Resolves one target in a [TrustedHistory], for a restore and for every other reader. It selects
/// the branch, and gives [RestorePointResolver] what this manager and the running cluster know.
public final class TargetResolver {
    private final TrustedHistory history;
    private final RestoreTarget target;
    private final BranchSelector.Selection branch;
    private final Optional<LiveRevision> live;
    private final RestorableCatalog catalog;

    /// Why newer backups may have a signer that is not trusted.
    private final Optional<String> replaced;

    /// @param seen a recent observation of the history's cluster, if the caller has one
    TargetResolver(
            TrustedHistory history,
            RestoreTarget target,
            Optional<ClusterView> seen,
            ProgressListener progress)
            throws IOException, InterruptedException {
        // Without this, the backups may be marked for a key that only the store names.
        var _ = history.requireTrust();
        this.history = history;
        this.target = target;
        this.replaced = history.replacedKey().map(Replacement::text);
        replaced.ifPresent(text ->
                progress.warning(
                        "%s; to use its newer backups, pass the newest --recovery-kit, or the fingerprint that it printed with --trust"
                                .formatted(text)));
        try (var _ = progress.task("Checking the running cluster")) {
            Optional<Long> atStart =
                    needsNewestChanges(history, target) ? history.awaitArchive() : Optional.empty();
            this.branch = selectBranch(history, target);
            Optional<LiveRevision> present =
                    seen.isPresent()
                            ? history.cluster().revision(seen.get())
                            : history.cluster().revision();
            this.live = present.map(now -> atStart.map(now::startingAt).orElse(now));
        }
        // While the cluster has quorum, some segments always wait for their upload.
        int pending =
                live.filter(LiveRevision::certain).isPresent()
                        ? 0
                        : history.cluster().pendingSegments();
        this.catalog =
                new RestorableCatalog(
                        branch.history(), history.uploadedTo(branch.history()), pending);
    }

    /// Returns a resolver for a reader of keys.
    public static TargetResolver forKeys(
            TrustedHistory history, RestoreTarget target, ProgressListener progress)
            throws IOException, InterruptedException {
        return new TargetResolver(history, target, Optional.empty(), progress);
    }

    /// Returns whether the target may depend on changes that a running archiver has yet to store.
    /// The last deletion may be only seconds old, and so may a time.
    private static boolean needsNewestChanges(TrustedHistory history, RestoreTarget target) {
        if (target instanceof RestoreTarget.Time time) {
            return !time.at().isAfter(history.clock().instant())
                    && history.all().log().segments().stream()
                            .noneMatch(entry -> entry.segment().lastNotBefore().isAfter(time.at()));
        }
        return target instanceof RestoreTarget.BeforeDelete;
    }

    /// A snapshot alone is always restorable, so it needs no branch.
    private static BranchSelector.Selection selectBranch(
            TrustedHistory history, RestoreTarget target) throws IOException, InterruptedException {
        return switch (target) {
            case RestoreTarget.Snapshot _, RestoreTarget.File _ ->
                    new BranchSelector.Selection(history.all(), Optional.empty());
            case RestoreTarget.Revision(_, var lineage) ->
                    lineage.isPresent() ? history.select(lineage.get()) : history.select();
            case RestoreTarget.Latest _,
                    RestoreTarget.Newest _,
                    RestoreTarget.Time _,
                    RestoreTarget.BeforeDelete _ ->
                    history.select();
        };
    }

    /// Returns the backups of the selected branch.
    public RestorableCatalog catalog() {
        return catalog;
    }

    TrustedHistory history() {
        return history;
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

    /// Returns the highest revision of any branch or of the running cluster.
    long highestStoredOrLive() {
        return Math.max(
                new RestorableCatalog(history.all()).highestRevision(),
                live.map(LiveRevision::revision).orElse(0L));
    }

    /// Resolves a target for a restore of the whole cluster, whose plan shows what is known about
    /// it.
    Resolution resolve() throws IOException, InterruptedException {
        return points().requireUsers(resolve(ObjectDecoder.DEFAULT));
    }

    /// Resolves a target for a reader of keys, to whom users and roles do not matter, and reports
    /// what a plan would show.
    RestorePoint pointForKeys(ObjectDecoder decoder, ProgressListener progress)
            throws IOException, InterruptedException {
        RestorePoint point = resolve(decoder).orThrow();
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
    private Resolution resolve(ObjectDecoder decoder) throws IOException, InterruptedException {
        var resolution = points().withTimes(resolveInBranch(decoder));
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

    private Resolution resolveInBranch(ObjectDecoder decoder)
            throws IOException, InterruptedException {
        var resolution = resolveOrNameOtherStore();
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
                        history.keys(branch.history(), TransferListener.none()), decoder);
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
        return points().beforeDeletion(
                        deleted, point.lineage(), start.revision(), start.explanation());
    }

    private Resolution resolveOrNameOtherStore() throws IOException, InterruptedException {
        try {
            var resolution = points().resolve(target);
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
        return history.cluster()
                .backupElsewhere()
                .map(last ->
                        "; another store has backups (last snapshot %s): use%s"
                                .formatted(
                                        Text.time(last.takenAt()),
                                        ShellText.arguments(last.options())))
                .orElse("");
    }

    public RestorePointResolver points() {
        return new RestorePointResolver(
                catalog,
                repository().logSearch(history::scratch),
                repository().snapshotSearch(history::scratch),
                repository().digestSearch(history::scratch),
                live,
                history.clock());
    }

    /// Returns the source of the data. A named backup gets no fallback, because another backup may
    /// have different users and roles.

    RestoreRepository repository() {
        return new RestoreRepository(
                history.repository(),
                history.log(),
                catalog.log(),
                target instanceof RestoreTarget.Snapshot ? Optional.empty() : Optional.of(catalog));
    }
}
