package dev.quorate.app.kube;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.KeyHistoryService;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.ChangeReport.Version;
import dev.quorate.app.restore.KeyPoint;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.Timeline;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.plan.RestoreTarget;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Lists the writes of one Kubernetes object, each compared with the version before it.
public final class ObjectHistoryService {
    private final ObjectQuery query;
    private final TrustedHistory history;
    private final KeyHistoryService keys;

    public ObjectHistoryService(ObjectQuery query, TrustedHistory history, KeyHistoryService keys) {
        this.query = query;
        this.history = history;
        this.keys = keys;
    }

    /// Lists the writes that the backups contain.
    public ChangeReport history(
            HistoryQuery window, ReportItems<Version> items, ProgressListener progress)
            throws IOException, InterruptedException {
        try (var _ = history.reuseDownloads();
                var writes = new ObjectWrites(query, history.scratch())) {
            keys.reportEnd(window, keys.read(ofObject(window), writes, progress), progress);
            return writes.report(update -> versionBefore(update, progress), items);
        }
    }

    private HistoryQuery ofObject(HistoryQuery window) {
        return window.selecting(query.keys()).withValues();
    }

    /// Reads the point before an update, because the earlier write may be older than the archive.
    private Optional<BackupKey> versionBefore(KeyEvent update, ProgressListener progress)
            throws IOException, InterruptedException {
        var target =
                new RestoreTarget.Revision(update.revision() - 1, Optional.of(update.lineage()));
        var key = new KeyScope.Key(update.key());
        try (var _ = progress.task("Reading the version before revision " + update.revision())) {
            var point = KeyPoint.resolve(history, target, query.decoder(), ProgressListener.NONE);
            // The snapshot has it unless the window has left out a write, and saves reading the
            // segments a second time.
            Optional<BackupKey> inSnapshot =
                    onlyKey(point.fetchSnapshot(key, ProgressListener.NONE));
            if (inSnapshot.filter(found -> found.precedes(BackupKey.of(update))).isPresent()) {
                return inSnapshot;
            }
            return onlyKey(point.fetch(key, ProgressListener.NONE));
        } catch (OperatorException unreachable) {
            // The history can be older than the first restorable point.
            var last = new LastVersion();
            var _ = keys.read(LastVersion.before(update), last, progress);
            if (last.found.isEmpty()) {
                progress.note(
                        "Cannot read the version before revision %d: %s"
                                .formatted(update.revision(), unreachable.problem()));
            }
            return last.found;
        }
    }

    private static Optional<BackupKey> onlyKey(StagedKeys staged)
            throws IOException, InterruptedException {
        try (staged) {
            var found = new ArrayList<BackupKey>();
            staged.keys().forEach(found::add);
            return found.stream().findFirst();
        }
    }

    /// Lists the writes that a snapshot file contains. The file is the only backup of the history.
    public ChangeReport historyOfFile(
            HistoryQuery window, ReportItems<Version> items, ProgressListener progress)
            throws IOException, InterruptedException {
        var file = history.all().backups().backups().getFirst().manifest();
        if (file.compactRevision() > 0) {
            progress.note(
                    "The file was compacted at revision %d, so earlier versions are missing."
                            .formatted(file.compactRevision()));
        }
        // The timeline of a repository leaves out imported files.
        var all =
                new TimelinePart.Stored(
                        new RevisionRange(file.lineage(), 1, file.revision()),
                        Instant.EPOCH,
                        file.takenAt(),
                        file);
        var timeline =
                new Timeline(
                        List.of(
                                new LineageHistory(
                                        file.lineage(),
                                        Optional.empty(),
                                        List.of(all),
                                        List.of())));
        try (var transfer = progress.transfer();
                var _ = history.reuseDownloads();
                var writes = new ObjectWrites(query, history.scratch())) {
            var inFile =
                    new KeyHistory(
                            history.repository(),
                            history.log(),
                            history.all().log(),
                            timeline,
                            history.scratch(),
                            transfer);
            inFile.read(ofObject(window), writes);
            return writes.report(
                    update -> {
                        var last = new LastVersion();
                        inFile.read(LastVersion.before(update), last);
                        return last.found;
                    },
                    items);
        }
    }

    /// Keeps the last version of one key.
    private static final class LastVersion implements HistoryVisitor {
        private Optional<BackupKey> found = Optional.empty();

        static HistoryQuery before(KeyEvent update) {
            return HistoryQuery.of(new KeyScope.Key(update.key()))
                    .withValues()
                    .revisions(new RevisionRange(update.lineage(), 1, update.revision() - 1));
        }

        @Override
        public void startLineage(LineageHistory lineage) {}

        @Override
        public void change(KeyEvent event) {
            found =
                    event.kind() == KeyEvent.Kind.DELETED
                            ? Optional.empty()
                            : Optional.of(BackupKey.of(event));
        }

        /// A version from before a gap would show changes from outside the window.
        @Override
        public void missing(TimelinePart.Missing gap) {
            found = Optional.empty();
        }
    }
}
