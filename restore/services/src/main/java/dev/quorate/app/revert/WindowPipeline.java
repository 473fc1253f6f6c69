package dev.quorate.app.revert;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.TransferListener;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.restore.KeyPoint;
import dev.quorate.backup.format.Agreement;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.history.LiveRevision;
import dev.quorate.backup.history.RecordedState;
import dev.quorate.backup.kubernetes.ObjectDecoder;
import dev.quorate.manager.state.Journal;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.plan.RestoreTarget;
import dev.quorate.restore.revert.ChangeCollector;
import dev.quorate.restore.revert.ChangeSpan;
import dev.quorate.restore.revert.ChangedKeys;
import dev.quorate.restore.revert.RevertAdvice;
import dev.quorate.restore.revert.RevertCommands;
import dev.quorate.restore.revert.RevertWindow;
import dev.quorate.restore.revert.WindowBounds;
import dev.quorate.restore.revert.WindowReader;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongPredicate;

/// Reads the history that a revert of keys or of Kubernetes objects needs, and changes nothing:
///
/// 1. Check that the running cluster continues the backups.
/// 2. Resolve the window to revisions, and read its changes.
/// 3. Read the later changes, from the backups and from the cluster.
/// 4. Read the values from before the window.
///
/// @param named the window as the operator has named it
record WindowPipeline(
        TrustedHistory history,
        RunningCluster cluster,
        RevertCommands commands,
        RevertWindow named,
        ChangeCollector changed,
        ProgressListener progress) {
    /// What is known about the history, beside the changes in the collector.
    ///
    /// @param window the selected changes; empty if there are none
    /// @param lineage that of the running cluster
    /// @param seenUpTo the last revision whose changes the collector has
    record Evidence(
            Optional<ChangeSpan> window,
            List<RevisionRange> unknownLater,
            LineageId lineage,
            long seenUpTo,
            RevertAdvice advice) {}

    Evidence read() throws IOException, InterruptedException {
        try (var _ = history.reuseDownloads()) {
            Evidence evidence;
            try (var transfer = progress.transfer()) {
                evidence = readHistory(transfer);
            }
            if (changed.needsValuesBefore()) {
                readValuesBefore(evidence.window().orElseThrow().revisions());
            }
            return evidence;
        }
    }

    private Evidence readHistory(TransferListener transfer)
            throws IOException, InterruptedException {
        // Read first, so that `--until now` does not move while the archive catches up.
        LiveRevision atStart = cluster.revision();
        RevertWindow window = named;
        LongPredicate included = _ -> true;
        if (window instanceof RevertWindow.Operation(String id)) {
            WrittenRevisions written = writtenBy(id);
            window = written.extent();
            included = written.revisions()::contains;
        }

        var resolver = new WindowResolver(history, commands, named, progress, transfer);
        if ((!resolver.reaches(window) || resolver.hasEndInDoubt(window)) && awaitArchive()) {
            resolver = new WindowResolver(history, commands, named, progress, transfer);
        }
        long now = cluster.revision().revision();
        requireSameHistory(resolver, now);
        WindowBounds bounds = resolver.resolve(window, atStart.revision(), atStart.at());
        return readChanges(
                resolver, new WindowBounds(bounds.certain(), bounds.possible(), included), now);
    }

    private WrittenRevisions writtenBy(String id) throws IOException {
        List<Journal.Operation> operations = cluster.operations();
        WrittenRevisions.warnOfUnrecorded(operations, id, progress);
        Optional<WrittenRevisions> written = WrittenRevisions.of(operations, id);
        if (written.isEmpty()) {
            throw ErrorCode.NOT_FOUND.error(
                    "the history of cluster %s has no revert %s that has written keys"
                            .formatted(history.name(), id),
                    Subcommand.CLUSTER_HISTORY
                            .on(history.name())
                            .with("-o", "yaml")
                            .comment("has the IDs"));
        }

        return written.get();
    }

    private boolean awaitArchive() throws IOException, InterruptedException {
        try (var _ = progress.task("Waiting for the archive")) {
            return history.awaitArchive().isPresent();
        }
    }

    /// Equal IDs and revisions do not mean equal data, and the values of another history are wrong.
    private void requireSameHistory(WindowResolver resolver, long live)
            throws IOException, InterruptedException {
        RecordedState end = resolver.end();
        Agreement agreement = Agreement.DIFFERENT;
        if (live >= end.revision()) {
            try (var _ = progress.task("Comparing the cluster with its backups")) {
                agreement = history.cluster().continues(end);
            }
        }
        switch (agreement) {
            case EQUAL -> {}
            case DIFFERENT ->
                    throw ErrorCode.WINDOW_NOT_IN_HISTORY.error(
                            "cannot revert: cluster %s has another history than its backups, which end at revision %d; it was restored or re-created since"
                                    .formatted(history.name(), end.revision()),
                            Subcommand.BACKUP_NOW
                                    .on(history.name())
                                    .comment("backs up its present history")
                                    .then(resolver.advice().log()));
            case NOT_COMPARABLE ->
                    throw resolver.advice()
                            .notBackedUp(
                                    "cannot confirm that cluster %s continues its backups, which end at revision %d"
                                            .formatted(history.name(), end.revision()),
                                    Remedy.repeat());
        }
    }

    /// @param now the cluster's revision
    private Evidence readChanges(WindowResolver resolver, WindowBounds bounds, long now)
            throws IOException, InterruptedException {
        RevisionRange stored = resolver.running().current();
        WindowReader reader = resolver.reader(bounds, changed, ChangedKeys.keysMax());
        reader.readWindow();
        boolean endsLater = bounds.possible().last() > stored.last();
        if (!endsLater) {
            // A refusal need not wait for the later changes.
            var _ = reader.requireExact();
        }

        List<RevisionRange> unknown = changed.needsLaterChanges() ? reader.readLater() : List.of();
        var recent = new RevisionRange(stored.lineage(), stored.last() + 1, now);
        if ((endsLater || changed.needsLaterChanges())
                && !cluster.readChanges(recent, reader::addLive)) {
            throw resolver.advice()
                    .notBackedUp(
                            "cannot read the changes of %s, which the backups do not have yet"
                                    .formatted(recent.text()),
                            Remedy.repeat());
        }
        return new Evidence(
                reader.requireExact(), unknown, stored.lineage(), now, resolver.advice());
    }

    private void readValuesBefore(RevisionRange window) throws IOException, InterruptedException {
        long before = window.first() - 1;
        var target = new RestoreTarget.Revision(before, Optional.of(window.lineage()));
        KeyPoint point;
        try {
            point = KeyPoint.resolve(history, target, ObjectDecoder.DEFAULT, progress);
        } catch (OperatorException unreachable) {
            // Its remedy names other targets, which a revert does not have.
            throw unreachable
                    .withProblem(
                            "cannot read the values from before the window: "
                                    + unreachable.problem())
                    .withRemedy(Subcommand.BACKUP_STATUS.on(history.name()));
        }
        try (StagedKeys staged = point.fetch(changed.neededBefore(), progress)) {
            if (!changed.addValuesBefore(staged.keys())) {
                throw ErrorCode.ARCHIVE_MISMATCH.error(
                        "cannot revert: the window changes a key that does not exist at revision %d of the backups"
                                .formatted(before),
                        Subcommand.BACKUP_VERIFY.on(history.name()));
            }
        }
    }
}
