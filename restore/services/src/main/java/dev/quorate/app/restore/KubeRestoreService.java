package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Problem;
import dev.quorate.Remedy;
import dev.quorate.ShellText;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.app.Caller;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.UnlockedOperation;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.JournalEntry.Type;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.kubernetes.KubeClient;
import dev.quorate.restore.kubernetes.Kubeconfig;
import dev.quorate.restore.kubernetes.ObjectDeletionSearch;
import dev.quorate.restore.kubernetes.ObjectOutcome;
import dev.quorate.restore.kubernetes.ObjectOutcome.Action;
import dev.quorate.restore.kubernetes.ObjectRestorer;
import dev.quorate.restore.kubernetes.ObjectSelection;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Re-creates deleted Kubernetes objects from the backups, through an API server.
public final class KubeRestoreService {
    private final Optional<Cluster> cluster;
    private final TrustedHistory history;
    private final ObjectDecoder decoder;

    /// @param cluster the cluster that was backed up, if it is in the state directory, for the
    ///   record of the restore
    public KubeRestoreService(
            Optional<Cluster> cluster, TrustedHistory history, ObjectDecoder decoder) {
        this.cluster = cluster;
        this.history = history;
        this.decoder = decoder;
    }

    /// The planned or actual outcome of a restore.
    ///
    /// @param sameCluster whether the server is known to belong to the cluster that was backed up
    public record Result(
            String server,
            boolean sameCluster,
            LineageId lineage,
            long revision,
            List<ObjectOutcome> items) {
        public long count(Action action) {
            return items.stream().filter(item -> item.action() == action).count();
        }

        /// Returns whether no object has failed or differs from the backup.
        public boolean exact() {
            return count(Action.FAILED) == 0 && items.stream().noneMatch(ObjectOutcome::differs);
        }

        /// Summarizes the objects that were not created.
        public String others() {
            return "%d already existed, %d skipped, %d failed"
                    .formatted(count(Action.EXISTS), count(Action.SKIPPED), count(Action.FAILED));
        }
    }

    /// A restore that has not changed anything yet. Closing it closes the connection.
    ///
    /// @param mismatch why the server may belong to another cluster
    public record Plan(
            ObjectSelection selection,
            Kubeconfig config,
            KubeClient api,
            RestorePoint point,
            Optional<Problem> mismatch,
            ObjectRestorer restorer)
            implements AutoCloseable {
        public Result result() {
            return new Result(
                    config.server(),
                    mismatch.isEmpty(),
                    point.lineage(),
                    point.revision(),
                    restorer.outcomes());
        }

        @Override
        public void close() {
            api.close();
        }
    }

    /// Reads the objects and compares them with the cluster. The caller closes the plan.
    public Plan plan(
            ObjectSelection selection,
            RestoreTarget target,
            Kubeconfig config,
            ProgressListener progress)
            throws IOException, InterruptedException {
        return planFor(selection, _ -> resolve(target, progress), config, progress);
    }

    /// Like [#plan], for the point before the objects were last deleted.
    public Plan planUndeletion(
            ObjectSelection selection, Kubeconfig config, ProgressListener progress)
            throws IOException, InterruptedException {
        return planFor(
                selection, api -> beforeDeletion(selection, api, progress), config, progress);
    }

    private interface TargetSearch {
        KeyPoint find(KubeClient api) throws IOException, InterruptedException;
    }

    private Plan planFor(
            ObjectSelection selection,
            TargetSearch target,
            Kubeconfig config,
            ProgressListener progress)
            throws IOException, InterruptedException {
        var api = new KubeClient(config);
        try (var _ = history.reuseDownloads()) {
            var liveUid = api.clusterUid();
            ObjectRestorer.requireNotTerminating(api, selection);

            KeyPoint found = target.find(api);
            try (StagedKeys keys = found.fetch(selection.keys(decoder), progress)) {
                var contents = selection.read(keys.keys(), decoder);
                if (contents.entries().isEmpty()) {
                    throw notFound(
                            ErrorCode.NO_SUCH_OBJECT,
                            "%s does not exist at revision %d"
                                    .formatted(selection.text(), found.point().revision()));
                }
                Optional<Problem> mismatch = Optional.empty();
                if (liveUid.isEmpty() || !liveUid.equals(contents.clusterUid())) {
                    mismatch =
                            Optional.of(
                                    new Problem(
                                            "the UID of namespace kube-system is %s at %s, and %s in the backup"
                                                    .formatted(
                                                            liveUid.orElse("unknown"),
                                                            config.server(),
                                                            contents.clusterUid()
                                                                    .orElse("unknown"))));
                }
                return new Plan(
                        selection,
                        config,
                        api,
                        found.point(),
                        mismatch,
                        ObjectRestorer.plan(api, selection, contents));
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

    /// Creates the objects, and records that in the history of the cluster that was backed up.
    ///
    /// @param options the options needed to repeat the command
    public Result apply(Plan plan, List<String> options, Caller caller, ProgressListener progress)
            throws IOException, InterruptedException {
        if (!history.cluster().exists() || !cluster.orElseThrow().state().writable()) {
            return create(plan, progress);
        }
        var operation = operation(plan, options);
        return operation.run(
                "objects",
                caller,
                journal -> {
                    journal.unplanned(
                            Type.INTENT,
                            "create " + Text.count(plan.result().count(Action.CREATE), "object"),
                            "at " + plan.config().server(),
                            history.clock().instant());
                    var result = create(plan, progress);
                    journal.unplanned(
                            Type.DONE,
                            "create " + Text.count(result.count(Action.CREATED), "object"),
                            result.others(),
                            history.clock().instant());
                    return result;
                });
    }

    /// Closes the history entries of killed runs of the same restore.
    public void closeKilled(Plan plan, List<String> options) throws IOException {
        if (history.cluster().exists()) {
            operation(plan, options).closeKilled();
        }
    }

    private UnlockedOperation operation(Plan plan, List<String> options) {
        String target =
                "kube restore -c %s%s --to-revision %s@%d"
                        .formatted(
                                history.name(),
                                ShellText.arguments(plan.selection().arguments()),
                                plan.point().lineage(),
                                plan.point().revision());
        return new UnlockedOperation(
                cluster.orElseThrow(),
                target,
                target + ShellText.arguments(options),
                history.clock());
    }

    private Result create(Plan plan, ProgressListener progress)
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

    private KeyPoint beforeDeletion(
            ObjectSelection selection, KubeClient api, ProgressListener progress)
            throws IOException, InterruptedException {
        Optional<KeyEvent> deletion;
        try (var transfer = progress.transfer()) {
            deletion =
                    new ObjectDeletionSearch(history.keys(transfer), decoder)
                            .lastDeletion(selection, history.clock().instant());
        }
        if (deletion.isPresent()) {
            return before(deletion.get(), selection, api, progress);
        }

        String problem = "no deletion of %s found in the backups".formatted(selection.text());
        if (!atLatestPoint(selection, progress).entries().isEmpty()) {
            throw notFound(ErrorCode.NO_SUCH_DELETE, problem + "; it may not be archived yet");
        }
        String hint =
                selection.targetNamespace().isEmpty()
                        ? "add -n NAMESPACE unless the kind is cluster-scoped"
                        : "check the name, or give a target if the deletion is in a gap";
        throw notFound(
                ErrorCode.NO_SUCH_OBJECT,
                "%s, and it does not exist at the latest point; %s".formatted(problem, hint));
    }

    /// A second run finds the object created again, and a busy cluster is always ahead of its
    /// backups. The object's UID shows that it has not been deleted once more.
    private KeyPoint before(
            KeyEvent deletion, ObjectSelection selection, KubeClient api, ProgressListener progress)
            throws IOException, InterruptedException {
        try {
            var last = new RestoreTarget.BeforeDelete(deletion.key(), Optional.empty());
            return resolve(last, progress);
        } catch (OperatorException refused) {
            if (refused.code() != ErrorCode.DELETION_NOT_ARCHIVED
                    || !ObjectRestorer.stillExists(
                            api, selection, atLatestPoint(selection, progress))) {
                throw refused;
            }
        }
        var until = new RestoreTarget.Time(deletion.notAfter(), deletion.notAfter().toString());
        var archived = new RestoreTarget.BeforeDelete(deletion.key(), Optional.of(until));
        return resolve(archived, progress);
    }

    private ObjectSelection.Contents atLatestPoint(
            ObjectSelection selection, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var latest =
                resolve(new RestoreTarget.Newest(), progress)
                        .fetch(selection.keys(decoder), progress)) {
            return selection.read(latest.keys(), decoder);
        }
    }

    private KeyPoint resolve(RestoreTarget target, ProgressListener progress)
            throws IOException, InterruptedException {
        return KeyPoint.resolve(history, target, decoder, progress);
    }

    private OperatorException notFound(ErrorCode code, String problem) {
        Remedy list = Subcommand.KUBE_DELETED.on(history.name());
        if (!decoder.prefix().isEmpty()) {
            list = list.with("--etcd-prefix", decoder.prefix());
        }
        return code.error(problem, list.comment("lists deletions and the commands that undo them"));
    }
}
