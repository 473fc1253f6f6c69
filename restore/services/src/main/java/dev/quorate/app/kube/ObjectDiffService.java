package dev.quorate.app.kube;

import dev.quorate.OperatorException;
import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.ChangeReport.Difference;
import dev.quorate.app.restore.KeyRestoreService.Selection;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.inspect.HistoryQuery;
import dev.quorate.backup.inspect.HistoryVisitor;
import dev.quorate.backup.inspect.KeyEvent;
import dev.quorate.backup.inspect.KeyHistory;
import dev.quorate.backup.inspect.KeyScope;
import dev.quorate.backup.inspect.Timeline.LineageHistory;
import dev.quorate.backup.inspect.TimelinePart;
import dev.quorate.backup.kubernetes.ResourceKey;
import dev.quorate.io.Sha256;
import dev.quorate.restore.keys.BackupKey;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.plan.RestorePoint;

import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Optional;

/// Compares the Kubernetes objects at two points. Only the values that differ are held in memory.
public final class ObjectDiffService {
    private final ObjectQuery query;

    public ObjectDiffService(ObjectQuery query) {
        this.query = query;
    }

    /// Compares points that have no history between them, such as two files.
    public ChangeReport<Difference> diff(BackupKeys from, BackupKeys to)
            throws IOException, InterruptedException {
        return compare(from, to).report();
    }

    /// Compares two points of one cluster's backups, and takes the writers from the revisions
    /// between them.
    public ChangeReport<Difference> diff(
            TrustedHistory history, Selection from, Selection to, ProgressListener progress)
            throws IOException, InterruptedException {
        ChangedObjects changed = compare(from.keys(), to.keys());
        if (changed.needsRevisions()) {
            Optional<String> unread =
                    readRevisions(history, from.point(), to.point(), changed, progress);
            unread.ifPresent(cause ->
                    progress.note(
                            "Some writers come from the two versions alone, because " + cause));
        }
        return changed.report();
    }

    private ChangedObjects compare(BackupKeys from, BackupKeys to)
            throws IOException, InterruptedException {
        var changed = new ChangedObjects(query);
        SelectionCheck check = query.newCheck();
        var digests = new HashMap<ResourceKey, byte[]>();
        query.forEach(from, check::selects, (key, stored) -> digests.put(key, digest(stored)));

        var updated = new HashMap<ResourceKey, BackupKey>();
        query.forEach(
                to,
                check::selects,
                (key, stored) -> {
                    byte[] earlier = digests.remove(key);
                    if (Arrays.equals(earlier, digest(stored)) || changed.countIfTransient(key)) {
                        return;
                    }
                    if (earlier == null) {
                        changed.addCreated(key, stored);
                    } else {
                        updated.put(key, stored);
                    }
                });
        check.requireExists("at either point");

        query.forEach(
                from,
                query.filter()::matches,
                (key, stored) -> {
                    BackupKey later = updated.remove(key);
                    if (later != null) {
                        changed.addUpdated(key, stored, later);
                    } else if (digests.containsKey(key) && !changed.countIfTransient(key)) {
                        changed.addDeleted(key, stored);
                    }
                });
        return changed;
    }

    private static byte[] digest(BackupKey stored) {
        return Sha256.newDigest().digest(stored.value());
    }

    /// Reads the revisions between two points, up to the first gap. Returns why some were not read.
    private static Optional<String> readRevisions(
            TrustedHistory history,
            RestorePoint from,
            RestorePoint to,
            ChangedObjects changed,
            ProgressListener progress)
            throws IOException, InterruptedException {
        if (!from.lineage().equals(to.lineage()) || from.revision() > to.revision()) {
            return Optional.of("the second point does not follow the first in one lineage");
        }
        var range = new RevisionRange(to.lineage(), from.revision() + 1, to.revision());
        try (var transfer = progress.transfer()) {
            KeyHistory keys = history.keys(history.select(range.lineage()).history(), transfer);
            // A timeline reports no gap before its first or after its last revision.
            boolean covered =
                    keys.timeline()
                            .history(range.lineage())
                            .filter(known ->
                                    known.ranges().getFirst().first() <= range.first()
                                            && range.last() <= known.last())
                            .isPresent();
            if (!covered) {
                return Optional.of("the backups lack the history of " + range.text());
            }
            var reader = new UntilGap(changed);
            keys.read(HistoryQuery.of(KeyScope.all()).withValues().revisions(range), reader);
            return reader.gap.map(gap -> "the backups lack the history of " + gap.text());
        } catch (OperatorException unreadable) {
            // The comparison itself is complete without the history.
            return Optional.of("the history cannot be read: " + unreadable.problem());
        }
    }

    private static final class UntilGap implements HistoryVisitor {
        private final ChangedObjects changed;
        private Optional<RevisionRange> gap = Optional.empty();

        UntilGap(ChangedObjects changed) {
            this.changed = changed;
        }

        @Override
        public void startLineage(LineageHistory lineage) {}

        @Override
        public void change(KeyEvent event) {
            if (gap.isEmpty()) {
                changed.addRevision(event);
            }
        }

        @Override
        public void missing(TimelinePart.Missing missing) {
            gap = gap.or(() -> Optional.of(missing.revisions()));
        }
    }
}
