package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.BackupScope;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.EncryptionConfig;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.Kubeconfig;
import dev.quorate.restore.kubernetes.ObjectDeletionSearch;
import dev.quorate.restore.kubernetes.ObjectOutcome;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;
import dev.quorate.restore.kubernetes.ObjectRestorer;
import dev.quorate.restore.kubernetes.ObjectSelection;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.plan.TrustedSigners;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Re-creates deleted Kubernetes objects from the backups, through an API server.
public record KubeRestoreService(
        AppContext app, BackupScope scope, TrustedSigners trust, EncryptionConfig encryption) {
    /// The planned or actual outcome of a restore.
    ///
    /// @param sameCluster whether the server is known to belong to the cluster that was backed up
    public record Result(
            String server,
            boolean sameCluster,
            String lineage,
            long revision,
            List<ObjectOutcome> items) {
        public long count(Action action) {
            return items.stream().filter(item -> item.action() == action).count();
        }
    }

    /// A restore that has not changed anything yet. Closing it closes the connection.
    ///
    /// @param mismatch why the server may belong to another cluster
    public record Plan(
            Kubeconfig config,
            KubeClient api,
            RestorePoint point,
            Optional<String> mismatch,
            ObjectRestorer restorer)
            implements AutoCloseable {
        public Result result() {
            return new Result(
                    config.server(),
                    mismatch.isEmpty(),
                    point.lineage().text(),
                    point.revision(),
                    restorer.outcomes());
        }

        @Override
        public void close() {
            api.close();
        }
    }

    /// Reads the objects and compares them with the cluster. The caller closes the plan.
    ///
    /// @param target empty for the last revision before the deletion began
    public Plan plan(
            ObjectSelection selection,
            Optional<RestoreTarget> target,
            Kubeconfig config,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var api = new KubeClient(config);
        try {
            var liveUid = api.clusterUid();
            ObjectRestorer.requireNotTerminating(api, selection);
            var wanted = target.isPresent() ? target.get() : beforeDeletion(selection, progress);
            var decoder = new ObjectDecoder(encryption);
            try (var keys =
                    new KeyRestoreService(app, scope, trust)
                            .select(wanted, KeyScope.all(), Optional.of(decoder), progress)) {
                var contents = selection.read(keys.keys(), decoder);
                if (contents.entries().isEmpty()) {
                    throw notFound(
                            Failure.NOT_FOUND,
                            ErrorCode.KUBE_OBJECT_NOT_FOUND,
                            "%s does not exist at revision %d"
                                    .formatted(selection.text(), keys.point().revision()));
                }
                var mismatch =
                        Optional.of(
                                        "the UID of namespace kube-system is %s at %s, and %s in the backup"
                                                .formatted(
                                                        liveUid.orElse("unknown"),
                                                        config.server(),
                                                        contents.clusterUid().orElse("unknown")))
                                .filter(_ ->
                                        liveUid.isEmpty()
                                                || !liveUid.equals(contents.clusterUid()));
                return new Plan(
                        config,
                        api,
                        keys.point(),
                        mismatch,
                        ObjectRestorer.plan(api, contents.entries()));
            }
        } catch (Throwable failed) {
            api.close();
            throw failed;
        }
    }

    /// Validates the objects on the server without creating them.
    public Result validate(Plan plan) throws InterruptedException {
        plan.restorer().validate();
        return plan.result();
    }

    public Result apply(Plan plan, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ =
                        progress.interruptible(
                                "Objects that were already created remain, and a second run skips"
                                        + " them.");
                var _ = progress.task("Creating objects")) {
            plan.restorer().apply();
        }
        return plan.result();
    }

    private RestoreTarget beforeDeletion(ObjectSelection selection, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var transfer = progress.transfer()) {
            var key =
                    new ObjectDeletionSearch(scope.history(transfer), new ObjectDecoder(encryption))
                            .deletedKey(selection, app.clock().instant());
            return new RestoreTarget.BeforeDelete(
                    key.orElseThrow(() ->
                            notFound(
                                    Failure.TARGET_UNREACHABLE,
                                    ErrorCode.NO_SUCH_DELETE,
                                    "no deletion of %s found in the backups; it may be in a gap or not archived yet"
                                            .formatted(selection.text()))),
                    Optional.empty());
        }
    }

    private OperatorException notFound(Failure failure, ErrorCode code, String problem) {
        return new OperatorException(
                failure,
                code,
                problem,
                "Nothing was changed.",
                "quorate kube deleted -c %s  # lists deletions and the commands that undo them"
                        .formatted(scope.name()));
    }
}
