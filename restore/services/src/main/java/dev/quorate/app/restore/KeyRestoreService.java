package dev.quorate.app.restore;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.KeyText;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.SafetyCheck;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.ResultJson;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.local.ScratchDirectory;
import dev.quorate.manager.spec.codec.SpecDiff;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.KeyPlan;
import dev.quorate.restore.keys.KeyWriter;
import dev.quorate.restore.keys.OnConflict;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.keys.WantedKey;
import dev.quorate.restore.kubernetes.ObjectSelection;
import dev.quorate.restore.plan.RestorePoint;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Reads keys as of a point in time, and exports them or writes them into a running cluster.
public final class KeyRestoreService {
    /// Limits the names held in memory.
    private static final int LEFT_OUT_NAMED_MAX = 100_000;

    private final Clusters clusters;

    private final TrustedHistory history;

    public KeyRestoreService(Clusters clusters, TrustedHistory history) {
        this.clusters = clusters;

        this.history = history;
    }

    /// The selected keys. Closing removes the downloaded files.
    public record Selection(RestorePoint point, KeyScope scope, BackupKeys keys, StagedKeys staged)
            implements AutoCloseable {
        /// Returns the keys that were last written after a revision. Close only the result.
        public Selection changedAfter(long revision) {
            return new Selection(point, scope, keys.onlyChangedAfter(revision), staged);
        }

        /// Reads the selected keys one at a time.
        public void forEach(BackupKeys.Visitor visitor) throws IOException, InterruptedException {
            keys.forEach(visitor);
        }

        @Override
        public void close() throws IOException {
            staged.close();
        }
    }

    /// The result of an export.
    public record Export(String file, long keys, boolean dryRun) {}

    /// The planned writes to a cluster. Closing removes their file.
    ///
    /// @param weakenings the end of the keys' encryption, if the cluster backs them up in plain
    ///   text
    public record Plan(
            String cluster,
            KeyPlan keys,
            Remarks remarks,
            KeyRestoreJournal journal,
            List<SpecDiff.Change> weakenings)
            implements AutoCloseable {
        public long writes() {
            return keys.summary().writes(journal.policy());
        }

        /// Returns a command that repeats this restore.
        public Remedy command() {
            return journal.resumeCommand(cluster);
        }

        /// Returns the result of writing nothing.
        public KeyRestoreResult unapplied() {
            return KeyRestoreResult.of(this, KeyWriter.Outcome.ofNothing(keys, journal.policy()));
        }

        /// @throws OperatorException [Failure#REFUSED] if there are conflicts and the policy is to
        ///   fail
        public void checkConflicts() {
            keys.requireNoConflicts(
                    journal.policy(), "a different value in cluster " + cluster, Remedy.repeat());
        }

        @Override
        public void close() throws IOException {
            keys.close();
        }
    }

    /// Counts the backed-up keys that need a remark.
    public static final class Remarks {
        private final List<String> leftOut = new ArrayList<>();
        private long leased;
        private long encrypted;

        private WantedKey add(BackupKey key, KeyScope scope) {
            WantedKey wanted = WantedKey.of(key, scope);
            if (key.lease() != 0) {
                leased++;
            }
            if (!wanted.leftAlone() && key.encryptedByKubernetes()) {
                encrypted++;
            }
            if (wanted.leftAlone() && leftOut.size() < LEFT_OUT_NAMED_MAX) {
                leftOut.add(KeyText.of(key.key()));
            }
            return wanted;
        }

        /// Returns the number of keys that were attached to a lease.
        public long leased() {
            return leased;
        }

        /// Returns the number of values that Kubernetes has encrypted.
        public long encrypted() {
            return encrypted;
        }

        List<String> leftOut() {
            return List.copyOf(leftOut);
        }
    }

    /// Downloads and verifies the data for a target. The caller closes the selection.
    ///
    /// @throws OperatorException [Failure#NOT_FOUND] if none of the keys exists at the target
    public Selection select(RestoreTarget target, KeyScope keys, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = history.reuseDownloads()) {
            KeyPoint point = KeyPoint.resolve(history, target, ObjectDecoder.DEFAULT, progress);
            StagedKeys staged = point.fetch(keys, progress);
            if (staged.keys().selectionIsEmpty()) {
                staged.close();
                throw noSuchKey(keys, point.point());
            }
            return new Selection(point.point(), keys, staged.keys(), staged);
        }
    }

    private OperatorException noSuchKey(KeyScope keys, RestorePoint point) {
        String problem =
                switch (keys) {
                    case KeyScope.Key _ -> keys.text() + " does not exist";
                    case KeyScope.Prefix(var prefix) when prefix.length == 0 -> "there are no keys";
                    case KeyScope.Prefix _ -> "there are no " + keys.text();
                };
        return ErrorCode.NO_SUCH_KEY.error(
                "%s at revision %d".formatted(problem, point.revision()),
                Subcommand.BACKUP_LOG
                        .on(history.name())
                        .withAll(keys.option())
                        .comment("lists the changes at other revisions"));
    }

    /// Writes the keys to a new file with mode 0600, one [KeyItem] per line.
    public Export export(Selection selection, Path path, boolean dryRun)
            throws IOException, InterruptedException {
        var file = path.toAbsolutePath().normalize();
        if (Files.exists(file)) {
            throw ErrorCode.FILE_EXISTS.error(
                    file + " already exists",
                    Remedy.check("choose another file name, or move the existing file"));
        }
        long[] count = {0};
        if (dryRun) {
            selection.keys().forEach(_ -> count[0]++);
            return new Export(file.toString(), count[0], true);
        }
        Path partial = ScratchDirectory.beside(file).newHiddenFile();
        try (var channel = DurableFiles.create(partial)) {
            var out = new BufferedOutputStream(Channels.newOutputStream(channel));
            selection
                    .keys()
                    .forEach(key -> {
                        out.write(ResultJson.mapper().writeValueAsBytes(KeyItem.of(key)));
                        out.write('\n');
                        count[0]++;
                    });
            out.flush();
            channel.force(true);
            // An atomic move would replace a file that was created in the meantime.
            Files.move(partial, file);
        } finally {
            Files.deleteIfExists(partial);
        }
        return new Export(file.toString(), count[0], false);
    }

    /// Compares the keys with a cluster without changing anything.
    ///
    /// @param accessArguments the store, identity and trust options needed to repeat the command
    public Plan plan(
            Selection selection, String cluster, OnConflict policy, List<String> accessArguments)
            throws IOException, InterruptedException {
        var keys = selection.keys();
        var point = selection.point();
        var arguments = new ArrayList<>(accessArguments);
        if (keys.changedAfter() > 0) {
            arguments.addAll(List.of("--changed-after", Long.toString(keys.changedAfter())));
        }
        var journal =
                new KeyRestoreJournal(
                        history.name(),
                        selection.scope(),
                        point.revision(),
                        point.lineage(),
                        policy,
                        arguments,
                        history.clock());
        try (Cluster target = clusters.registry().open(cluster);
                var live = new ClusterKeys(target, journal.resumeCommand(cluster))) {
            List<SpecDiff.Change> exposure = exposure(point, target);
            var remarks = new Remarks();
            KeyPlan plan =
                    KeyPlan.compare(
                            visitor ->
                                    keys.forEach(key ->
                                            visitor.visit(remarks.add(key, selection.scope()))),
                            selection.scope(),
                            live,
                            false,
                            history.scratch());
            return new Plan(
                    cluster,
                    plan,
                    remarks,
                    journal,
                    plan.summary().writes(policy) == 0 ? List.of() : exposure);
        }
    }

    /// Returns the loss of encryption for another cluster's keys, if there is one.
    private List<SpecDiff.Change> exposure(RestorePoint point, Cluster target) throws IOException {
        boolean ownBackups =
                target.name().equals(history.name())
                        && target.pki().signer().verifyingKey().equals(history.requireTrust());
        if (ownBackups) {
            return List.of();
        }
        return new SourceEncryption(point.chain().base().manifest(), history.cluster().spec())
                .exposureTo(target.recipients());
    }

    /// Writes the keys, and closes the journal entries of killed runs of the same restore.
    public KeyRestoreResult apply(Plan plan, Caller caller)
            throws IOException, InterruptedException {
        plan.checkConflicts();
        var journal = plan.journal();
        try (Cluster cluster = clusters.registry().open(plan.cluster());
                var live = new ClusterKeys(cluster, plan.command())) {
            KeyRestoreResult result = plan.unapplied();
            if (plan.writes() > 0) {
                var writer = new KeyWriter(live, journal.policy());
                result =
                        KeyRestoreResult.of(
                                plan,
                                journal.record(
                                        cluster,
                                        plan.writes(),
                                        caller,
                                        () -> writer.write(plan.keys())));
            }
            journal.closeKilled(cluster);
            return result;
        }
    }

    /// Refuses Kubernetes objects. Writing their keys bypasses validation and admission, and one
    /// value that the API server cannot decrypt breaks the listing of its whole kind.
    ///
    /// @param accessArguments the store and identity options for the suggested commands
    public void requireNoKubernetesObjects(Selection selection, List<String> accessArguments)
            throws IOException, InterruptedException {
        selection.forEach(key -> {
            if (BackupKey.isKubernetesObject(key.key(), key.value())) {
                var command =
                        ResourceKey.parse(key.key())
                                .map(object ->
                                        selection.scope() instanceof KeyScope.Key
                                                        || object.namespace().isEmpty()
                                                ? new ObjectSelection(
                                                        object.qualifiedResource(),
                                                        object.namespace(),
                                                        object.name())
                                                : ObjectSelection.ofNamespace(object.namespace()))
                                .map(objects ->
                                        Subcommand.KUBE_RESTORE
                                                .on(history.name())
                                                .withAll(objects.arguments()))
                                // The kube commands do not know this key, so only the whole cluster
                                // is safe.
                                .orElse(Subcommand.RESTORE_PLAN.on(history.name()));
                throw ErrorCode.NOT_APPLICABLE.error(
                        "cannot write %s: it is a Kubernetes object, and writing its key bypasses the API server"
                                .formatted(KeyText.of(key.key())),
                        command.with(
                                        "--to-revision",
                                        selection.point().lineage()
                                                + "@"
                                                + selection.point().revision())
                                .withAll(accessArguments)
                                .then(
                                        Remedy.check(
                                                "to write the keys anyway, check that the API"
                                                        + " server can read and decrypt them, then"
                                                        + " run:"))
                                .then(Remedy.repeat().overriding(SafetyCheck.KUBERNETES_KEYS)));
            }
        });
    }
}
