package dev.quorate.app.revert;

import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Text;
import dev.quorate.app.UnlockedOperation;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.manager.control.Cluster;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.ObjectScope;
import dev.quorate.restore.kubernetes.revert.ObjectRevertPlan;
import dev.quorate.restore.kubernetes.revert.ObjectVersions;
import dev.quorate.restore.kubernetes.revert.RevertStep;

import java.io.IOException;
import java.time.InstantSource;
import java.util.List;

/// The writes of a revert of Kubernetes objects. Closing removes its file, and ends the connection.
public final class KubeRevertPlan implements AutoCloseable {
    private static final int KEPT_COMMANDS_MAX = 10;

    private final KubeRevertRequest request;
    private final WindowPipeline.Evidence evidence;
    private final ObjectVersions versions;
    private final KubeClient api;
    private final ObjectRevertPlan objects;
    private final boolean sameCluster;

    KubeRevertPlan(
            KubeRevertRequest request,
            WindowPipeline.Evidence evidence,
            ObjectVersions versions,
            KubeClient api,
            ObjectRevertPlan objects,
            boolean sameCluster) {
        this.request = request;
        this.evidence = evidence;
        this.versions = versions;
        this.api = api;
        this.objects = objects;
        this.sameCluster = sameCluster;
    }

    public String cluster() {
        return evidence.advice().cluster();
    }

    /// Returns whether the API server is known to belong to the cluster.
    public boolean sameCluster() {
        return sameCluster;
    }

    public boolean hasChanges() {
        return objects.hasChanges();
    }

    ObjectRevertPlan objects() {
        return objects;
    }

    private RevisionRange revisions() {
        return evidence.window().orElseThrow().revisions();
    }

    private Remedy revert(ObjectScope scope) {
        return request.revert(cluster(), scope)
                .with("--revisions", revisions().argument(evidence.advice().severalLineages()));
    }

    /// Returns the command that repeats or continues this revert.
    public Remedy command() {
        return request.policy().addTo(revert(request.scope()));
    }

    /// Returns the entry for the cluster's history.
    UnlockedOperation operation(Cluster cluster, InstantSource clock) {
        String target =
                "kube revert -c %s%s --revisions %s"
                        .formatted(
                                cluster(),
                                ShellText.arguments(request.scope().arguments()),
                                revisions().argument(true));
        String options =
                ShellText.arguments(request.serverArguments())
                        + ShellText.arguments(request.accessArguments());
        return new UnlockedOperation(
                cluster,
                target,
                target + " --on-conflict " + request.policy().text() + options,
                clock);
    }

    /// @throws dev.quorate.OperatorException if there are conflicts and the policy is to fail
    public void checkConflicts() {
        List<String> conflicts =
                objects.steps().stream()
                        .filter(step -> step.conflict().isPresent())
                        .map(step -> step.key().text())
                        .toList();
        if (request.policy() == OnConflict.FAIL && !conflicts.isEmpty()) {
            throw OnConflict.refusal(
                    Text.count(conflicts.size(), "object has", "objects have")
                            + " later changes that the revert would discard",
                    conflicts,
                    revert(request.scope()));
        }
    }

    /// Returns the present state of all steps.
    public KubeRevertResult result(boolean dryRun) {
        List<KubeRevertResult.Item> items = objects.steps().stream().map(this::item).toList();
        return new KubeRevertResult(
                cluster(),
                api.server(),
                dryRun,
                evidence.window(),
                objects.writers(),
                objects.changesWithoutWriter(),
                objects.controllerChanges(),
                items,
                objects.unattributed(),
                next());
    }

    private KubeRevertResult.Item item(RevertStep step) {
        return new KubeRevertResult.Item(
                step.key(),
                step.action(),
                step.written(),
                step.detail(),
                step.conflict(),
                request.presenter().shown(step.key(), step.fields()),
                step.warnings());
    }

    private Remedy next() {
        Remedy next = objects.remedies().stream().collect(Remedy.inOrder());
        if (!objects.unattributed().isEmpty()) {
            next = next.then(includingUnknown());
        }
        return next.then(
                objects.steps().stream()
                        .filter(step -> step.action() == RevertStep.Action.KEEP)
                        .limit(KEPT_COMMANDS_MAX)
                        .map(step ->
                                revert(request.scope().only(step.key()))
                                        .comment("deletes it, with its data"))
                        .collect(Remedy.inOrder()));
    }

    /// Returns the command that also takes back the changes without a writer.
    public Remedy includingUnknown() {
        return request.policy()
                .addTo(revert(request.scope().includingUnknown()))
                .comment(
                        "includes the changes without a writer; --exclude KIND/NAME leaves one"
                                + " out");
    }

    @Override
    public void close() throws IOException {
        try (api) {
            versions.close();
        }
    }
}
