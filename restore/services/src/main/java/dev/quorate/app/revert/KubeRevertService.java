package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.UnlockedOperation;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.manager.state.Journal;
import dev.quorate.manager.state.JournalEntry;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.Kubeconfig;
import dev.quorate.restore.kubernetes.revert.ObjectRevertPlan;
import dev.quorate.restore.kubernetes.revert.ObjectVersions;
import dev.quorate.restore.kubernetes.revert.RevertStep;
import dev.quorate.restore.revert.RevertWindow;

import java.io.IOException;
import java.util.Optional;

/// Reverts a window of changes to Kubernetes objects, through the API server.
public final class KubeRevertService {
    private final Clusters clusters;
    private final TrustedHistory history;
    private final ObjectDecoder decoder;

    public KubeRevertService(Clusters clusters, TrustedHistory history, ObjectDecoder decoder) {
        this.clusters = clusters;
        this.history = history;
        this.decoder = decoder;
    }

    /// Decides the action for each object, and lets the server check it. The caller closes the
    /// plan.
    public KubeRevertPlan plan(
            KubeRevertRequest request,
            RevertWindow window,
            Kubeconfig config,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var versions = new ObjectVersions(request.scope(), decoder, history.scratch());
        var api = new KubeClient(config);
        try (var cluster = RunningCluster.open(clusters, history)) {
            // An unusable kubeconfig fails before the download.
            Optional<String> liveUid = api.clusterUid();
            WindowPipeline.Evidence evidence =
                    new WindowPipeline(
                                    history,
                                    cluster,
                                    request.commands(history.name()),
                                    window,
                                    versions,
                                    progress)
                            .read();
            boolean comparable = liveUid.isPresent() && versions.clusterUid().isPresent();
            if (comparable && !liveUid.equals(versions.clusterUid())) {
                throw otherCluster(config);
            }

            ObjectRevertPlan objects;
            try (var _ = progress.task("Checking the objects on the API server")) {
                objects = ObjectRevertPlan.of(versions, api, request.policy());
            }
            requireWholeDeletions(objects, evidence);
            return new KubeRevertPlan(request, evidence, versions, api, objects, comparable);
        } catch (Throwable failed) {
            try (api) {
                versions.close();
            }
            throw failed;
        }
    }

    private OperatorException otherCluster(Kubeconfig config) {
        return ErrorCode.WINDOW_NOT_IN_HISTORY.error(
                "cannot revert: the API server at %s does not belong to cluster %s, because its namespace kube-system has another UID"
                        .formatted(config.server(), history.name()),
                Remedy.shell("kubectl config get-contexts")
                        .comment("then add --context or --kubeconfig"));
    }

    /// The objects of a namespace are deleted after its deletion has begun. A window that ends
    /// between them would leave some out.
    private static void requireWholeDeletions(
            ObjectRevertPlan objects, WindowPipeline.Evidence evidence) {
        if (objects.deletionsEnd() == 0) {
            return;
        }
        RevisionRange window = evidence.window().orElseThrow().revisions();
        throw ErrorCode.DELETION_AMBIGUOUS.error(
                "cannot revert %s: the deletion of a namespace or a definition begins in them, and continues to revision %d"
                        .formatted(window.text(), objects.deletionsEnd()),
                evidence.advice()
                        .revert(
                                new RevisionRange(
                                        window.lineage(), window.first(), objects.deletionsEnd()))
                        .comment("includes all of it"));
    }

    /// Writes the objects, and records who did so.
    public KubeRevertResult apply(KubeRevertPlan plan, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        plan.checkConflicts();
        KubeRevertResult planned = plan.result(false);
        if (planned.window().isEmpty()) {
            return planned;
        }
        try (var cluster = RunningCluster.open(clusters, history)) {
            UnlockedOperation operation = plan.operation(cluster.cluster(), history.clock());
            operation.closeKilled();
            if (!plan.hasChanges()) {
                return planned;
            }
            try (var _ =
                            progress.interruptible(
                                    "Objects that were already written remain.",
                                    plan.command().comment("writes the others"));
                    var _ = progress.task("Writing " + Text.count(planned.writes(), "object"))) {
                return operation.run("objects", caller, journal -> write(plan, planned, journal));
            }
        }
    }

    private KubeRevertResult write(
            KubeRevertPlan plan, KubeRevertResult planned, Journal.Writer journal)
            throws IOException, InterruptedException {
        journal.unplanned(
                JournalEntry.Type.INTENT,
                "write " + Text.count(planned.writes(), "object"),
                "at " + planned.server(),
                history.clock().instant());
        plan.objects().apply();
        KubeRevertResult result = plan.result(false);
        journal.unplanned(
                JournalEntry.Type.DONE,
                "write " + Text.count(result.written(), "object"),
                result.count(RevertStep.Action.FAIL) + " failed",
                history.clock().instant());
        return result;
    }
}
