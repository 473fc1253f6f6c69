package dev.quorate.app.revert;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.restore.ClusterKeys;
import dev.quorate.backup.inspect.ChangeSelection;
import dev.quorate.restore.keys.KeyPlan;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.ChangeSpan;
import dev.quorate.restore.revert.ChangedKeys;
import dev.quorate.restore.revert.RevertCommands;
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
                var changed =
                        new ChangedKeys(history.name(), selection, window, history.scratch())) {
            RevertCommands commands = RevertCommands.of(history.name(), selection);
            var resolver = new WindowResolver(history, commands, window, progress, transfer);
            if (resolver.hasEndInDoubt(window) && history.awaitArchive().isPresent()) {
                resolver = new WindowResolver(history, commands, window, progress, transfer);
            }
            long end = resolver.running().current().last();
            // The backups stand in for the cluster, so a window that ends later ends with them.
            WindowBounds bounds = resolver.resolve(window, end, Instant.MIN);
            WindowReader reader =
                    resolver.reader(bounds, changed, ChangedKeys.keysMax() / SURVEY_HEAP_DIVISOR);
            reader.readWindow();
            Optional<ChangeSpan> span = reader.requireExact();
            Remedy command =
                    span.map(ChangeSpan::revisions)
                            .map(resolver.advice()::revert)
                            .orElse(Remedy.NONE);
            return new Survey(span, changed.effects(), resolver.reaches(window), command);
        }
    }

    /// Returns the error for a revision to go back to.
    public OperatorException refuseTarget(RevertCommands commands, RestoreTarget.Revision target)
            throws IOException, InterruptedException {
        try (var cluster = RunningCluster.open(clusters, history)) {
            return commands.refuseTarget(target, cluster.revision().revision());
        }
    }

    /// Decides the action for each key, and changes nothing. The caller closes the plan.
    public RevertPlan plan(RevertRequest request, ProgressListener progress)
            throws IOException, InterruptedException {
        ChangeSelection selection = request.selection();
        var changed =
                new ChangedKeys(history.name(), selection, request.window(), history.scratch());
        try (var cluster = RunningCluster.open(clusters, history);
                var live = new ClusterKeys(cluster.cluster(), Remedy.repeat())) {
            WindowPipeline.Evidence evidence =
                    new WindowPipeline(
                                    history,
                                    cluster,
                                    RevertCommands.of(history.name(), selection),
                                    request.window(),
                                    changed,
                                    progress)
                            .read();
            try (var _ = progress.task("Comparing the keys with the cluster")) {
                KeyPlan keys =
                        KeyPlan.compare(
                                changed::forEach,
                                selection.keys(),
                                live,
                                request.values(),
                                history.scratch());
                return new RevertPlan(request, evidence, changed, keys);
            }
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
        try (var cluster = RunningCluster.open(clusters, history);
                var live = new ClusterKeys(cluster.cluster(), plan.command())) {
            return new RevertRun(cluster, live, plan, history.clock(), progress).apply(caller);
        }
    }
}
