package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.ChangeSpan;
import dev.quorate.restore.revert.ChangedKeys;
import dev.quorate.restore.revert.RevertWindow;
import dev.quorate.restore.revert.WindowBounds;
import dev.quorate.restore.revert.WindowReader;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/// Reverts a window of changes in a running cluster, and keeps all others.
public final class RevertService {

    /// A survey runs in the daemon, and gets only this share of its heap.
    private static final int SURVEY_HEAP_DIVISOR = 8;

    private final Clusters clusters;
    private final TrustedHistory history;

    /// The selected changes of a window, as far as the backups have them.
    ///
    /// @param window empty if there are none
    /// @param complete false if the window ends after the backups
    /// @param command reverts exactly these changes; empty if there are none
    public record Survey(
            Optional<ChangeSpan> window,
            ChangedKeys.Effects keys,
            boolean complete,
            Remedy command) {}

    public RevertService(Clusters clusters, TrustedHistory history) {
        this.clusters = clusters;
        this.history = history;
    }

    /// Counts the keys that a window has changed. It reads neither their earlier values nor the
    /// cluster's.
    public Survey survey(ChangeSelection selection, RevertWindow window, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer();
                var changed = new ChangedKeys(selection.deletionsOnly(), history.scratch())) {
            var resolver = new WindowResolver(history, selection, window, progress, transfer);
            long end = resolver.running().current().last();
            // The backups stand in for the cluster, so a window that ends later ends with them.
            WindowBounds bounds = resolver.resolve(window, end, Instant.MIN);
            WindowReader reader = resolver.reader(bounds, changed);
            reader.readWindow(ChangedKeys.keysMax() / SURVEY_HEAP_DIVISOR);
            Optional<ChangeSpan> span = reader.requireExact();
            Remedy command =
                    span.map(found -> resolver.advice().revert(found.revisions()))
                            .orElse(Remedy.NONE);
            return new Survey(span, changed.effects(), resolver.reaches(window), command);
        }
    }

    /// Returns the error for a revision to go back to, with the command that takes back all later
    /// changes.
    public OperatorException refuseTarget(ChangeSelection selection, RestoreTarget.Revision target)
            throws IOException, InterruptedException {

        long now;
        try (var cluster = RunningCluster.open(clusters, history, Remedy.repeat())) {
            now = cluster.revision().revision();
        }
        Remedy remedy =
                Subcommand.BACKUP_LOG
                        .on(history.name())
                        .withAll(selection.keys().option())
                        .comment("shows the revisions of the changes");
        if (now > target.revision()) {
            String lineage = target.lineage().map(named -> named + "@").orElse("");
            remedy =
                    Subcommand.REVERT
                            .on(history.name())
                            .withAll(selection.arguments())
                            .with("--revisions", lineage + (target.revision() + 1) + "-" + now)
                            .comment("takes back all changes since then");
        }
        return ErrorCode.USAGE.error(
                "revert has no --to-revision: it takes back a range of revisions", remedy);
    }

    /// Decides the action for each key, and changes nothing. The caller closes the plan.
    public RevertPlan plan(RevertRequest request, ProgressListener progress)
            throws IOException, InterruptedException {
        // A revert writes a key twice only over another client's write, which must remain.
        boolean lastChangeCounts =
                request.selection().deletionsOnly()
                        || request.window() instanceof RevertWindow.Operation;
        var changed = new ChangedKeys(lastChangeCounts, history.scratch());
        try (var cluster = RunningCluster.open(clusters, history, Remedy.repeat());
                var _ = history.repository().reader().reuse().open()) {
            return new RevertPlanner(history, cluster, request, changed, progress).plan();
        } catch (Throwable failed) {
            changed.close();
            throw failed;
        }
    }

    /// Writes the keys of a plan.
    public RevertResult apply(RevertPlan plan, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        plan.checkConflicts();
        if (plan.evidence().window().isEmpty()) {
            return plan.unapplied(false);
        }
        try (var cluster = RunningCluster.open(clusters, history, plan.command())) {
            return new RevertRun(cluster, plan, history.clock(), progress).apply(caller);
        }
    }
}
