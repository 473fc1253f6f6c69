package dev.quorate.app.kube;

import dev.quorate.app.ProgressListener;
import dev.quorate.app.backup.TrustedHistory;
import dev.quorate.app.kube.ChangeReport.Difference;
import dev.quorate.app.restore.KeyPoint;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.restore.keys.BackupKeys;
import dev.quorate.restore.keys.StagedKeys;
import dev.quorate.restore.plan.RestorePoint;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Compares the Kubernetes objects at two points. It holds the positions of their values, and
/// decodes one object at a time.
public final class ObjectDiffService {
    private final ObjectQuery query;

    public ObjectDiffService(ObjectQuery query) {
        this.query = query;
    }

    /// Compares points that have no history between them, such as two files.
    ///
    /// @param from selected with [ObjectQuery#keys], as `to` is
    public ChangeReport diff(BackupKeys from, BackupKeys to, ReportItems<Difference> items)
            throws IOException, InterruptedException {
        return new ObjectDifferences(query, null)
                .report(ChangedObject.between(query, from, to), items);
    }

    /// Compares two points of one cluster's backups, and takes the writers from the revisions
    /// between them.
    public ChangeReport diff(
            TrustedHistory history,
            KeyPoint from,
            KeyPoint to,
            ReportItems<Difference> items,
            ProgressListener progress)
            throws IOException, InterruptedException {
        try (StagedKeys later = to.fetch(query.keys(), progress)) {
            var comparison = new Comparison(history, from.point(), to.point(), later, progress);
            Optional<BackupKeys> onTheWay = later.keysAt(from.point().chain());
            if (onTheWay.isPresent()) {
                return compare(comparison, onTheWay.get(), items);
            }
            try (StagedKeys earlier = from.fetch(query.keys(), progress)) {
                return compare(comparison, earlier.keys(), items);
            }
        }
    }

    private record Comparison(
            TrustedHistory history,
            RestorePoint from,
            RestorePoint to,
            StagedKeys later,
            ProgressListener progress) {}

    private ChangeReport compare(
            Comparison points, BackupKeys earlier, ReportItems<Difference> items)
            throws IOException, InterruptedException {
        List<ChangedObject> changed = ChangedObject.between(query, earlier, points.later().keys());
        RestorePoint from = points.from();
        RestorePoint to = points.to();
        boolean ordered = from.lineage().equals(to.lineage()) && from.revision() <= to.revision();

        try (var puts = new PutsBetween(query.decoder(), points.history().scratch())) {
            var differences = new ObjectDifferences(query, ordered ? puts : null);
            Optional<String> unread =
                    Optional.of("the second point does not follow the first in one lineage");
            if (ordered) {
                for (ChangedObject object : changed) {
                    if (differences.needsPuts(object)) {
                        puts.follow(object.key());
                    }
                }
                var range = new RevisionRange(to.lineage(), from.revision() + 1, to.revision());
                unread = puts.read(points.history(), range, points.later(), points.progress());
            }

            ChangeReport report = differences.report(changed, items);
            if (unread.isPresent() && differences.hasUntracedWriters()) {
                points.progress()
                        .note(
                                "Some writers come from the two versions alone, because "
                                        + unread.get());
            }
            return report;
        }
    }
}
