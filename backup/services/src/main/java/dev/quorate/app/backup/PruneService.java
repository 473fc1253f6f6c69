package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.retention.PrunePlan;
import dev.quorate.backup.retention.Pruner;
import dev.quorate.backup.retention.RetentionPolicy;
import dev.quorate.backup.retention.SegmentRetentionPlan;
import dev.quorate.manager.state.LockManager.Role;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/// Removes the backups and archive segments that the retention policy no longer requires.
public final class PruneService {
    private final InstantSource clock;
    private final BackupScope.Writable scope;

    public PruneService(InstantSource clock, BackupScope.Writable scope) {
        this.clock = clock;
        this.scope = scope;
    }

    /// A planned prune.
    ///
    /// @param configured the policy in the spec
    /// @param lost revisions that the spec's retention policy covers but the plan removes
    public record Plan(
            PrunePlan details,
            RetentionPolicy policy,
            RetentionPolicy configured,
            List<RevisionRange> lost) {
        /// Returns whether the prune keeps less than the spec. Even if no revision is lost, the
        /// times of the changes go with their segments.
        public boolean keepsLessThanSpec() {
            return policy.keepsLessThan(configured);
        }

        /// Returns the result of a dry run, or of a plan that removes nothing.
        public Result unapplied(boolean dryRun) {
            return result(dryRun, Pruner.Result.NOTHING);
        }

        private Result result(boolean dryRun, Pruner.Result done) {
            var kept = new ArrayList<Item>();
            var removed = new ArrayList<Item>();
            for (var verdict : details.backups().verdicts()) {
                var manifest = details.backup(verdict).manifest();
                boolean notDeleted =
                        !verdict.kept() && !dryRun && !done.backups().contains(manifest);
                (verdict.kept() || notDeleted ? kept : removed)
                        .add(
                                new Item(
                                        manifest.id().toString(),
                                        notDeleted
                                                ? "failed the checks before its removal"
                                                : verdict.reason(),
                                        manifest.stored().bytes()));
            }
            return new Result(
                    dryRun,
                    kept,
                    removed,
                    details.orphans().stream().map(orphan -> orphan.data().text()).toList(),
                    details.log().lineages().stream().map(Segments::of).toList(),
                    lost,
                    details.storedBytes(),
                    details.storedBytes() - (dryRun ? details.removedBytes() : done.bytes()),
                    done.bytes(),
                    done);
        }
    }

    /// The result of a prune or a dry run.
    public record Result(
            boolean dryRun,
            List<Item> kept,
            List<Item> removed,
            List<String> orphans,
            List<Segments> archive,
            List<RevisionRange> lostRevisions,
            long storedBytesBefore,
            long storedBytesAfter,
            long freedBytes,
            @JsonIgnore Pruner.Result done) {}

    /// A backup, and the reason to keep or remove it.
    public record Item(String id, String reason, long bytes) {}

    /// The archive segments of one lineage that are kept and removed.
    public record Segments(
            LineageId lineage,
            String reason,
            long keptSegments,
            int removedSegments,
            long removedBytes) {
        static Segments of(SegmentRetentionPlan.OfLineage plan) {
            return new Segments(
                    plan.lineage(),
                    plan.reason(),
                    plan.kept(),
                    plan.removed().size(),
                    plan.removedBytes());
        }
    }

    /// Plans a prune. `keep` and `window` override the spec if they are not null.
    public Plan plan(
            @Nullable Integer keep,
            @Nullable Duration window,
            Caller caller,
            ProgressListener progress)
            throws IOException {
        var configured = ClusterStore.retention(scope.repository(), scope.requireOwnership());
        var policy =
                new RetentionPolicy(
                        keep == null ? configured.keep() : keep,
                        window == null ? configured.window() : window,
                        configured.unthinnedHours(),
                        configured.daily(),
                        configured.weekly());
        try (var _ = progress.task(BackupService.READING)) {
            var plan = pruner(policy, caller).plan();
            return new Plan(
                    plan,
                    policy,
                    configured,
                    MissingRange.revisionsOf(plan.lostWithinWindow(configured, clock.instant())));
        }
    }

    /// @throws dev.quorate.OperatorException if this manager may delete nothing in the store
    public void requireAllowed() throws IOException {
        scope.repository().requireDeletable();
    }

    /// Applies a plan. The lock is taken only now, so a confirmation prompt never blocks a backup.
    public Result apply(Plan plan, Caller caller, Duration lockTimeout, ProgressListener progress)
            throws IOException, InterruptedException {
        var cluster = scope.owner();
        try (var lock =
                        cluster.lock(
                                Role.BACKUP,
                                "backup prune -c " + cluster.name(),
                                caller.user(),
                                lockTimeout);
                var _ = progress.task("Removing expired backups and segments")) {
            return plan.result(
                    false,
                    pruner(plan.policy(), caller).executeConfirmed(plan.details(), lock::check));
        }
    }

    private Pruner pruner(RetentionPolicy policy, Caller caller) throws IOException {
        var cluster = scope.owner();
        return new ClusterPruner(scope.stores(), cluster, caller.user(), clock)
                .of(scope.repository(), scope.address(), policy)
                .thinningIn(cluster.state().scratch());
    }
}
