package dev.quorate.app.restore;

import dev.quorate.restore.keys.ActionCounts;
import dev.quorate.restore.keys.KeyWriter;

import java.util.List;

/// The result of restoring keys into a running cluster.
///
/// @param keys the number of selected keys in the backup
/// @param missing keys that did not exist in the cluster
/// @param same keys that already had the backed-up value
/// @param different keys that had a different value
/// @param leased keys that were attached to a lease
/// @param leftOut the first 100,000 of the keys that were not restored because they had a lease
/// @param skipped conflicts that the policy left unchanged
/// @param changedMeanwhile keys left unchanged because another client changed them after the plan
public record KeyRestoreResult(
        String cluster,
        long keys,
        long missing,
        long same,
        long different,
        long leased,
        List<String> leftOut,
        long written,
        long skipped,
        long changedMeanwhile) {
    static KeyRestoreResult of(KeyRestoreService.Plan plan, KeyWriter.Outcome outcome) {
        ActionCounts counts = plan.keys().summary().counts();
        return new KeyRestoreResult(
                plan.cluster(),
                counts.total(),
                counts.create(),
                counts.unchanged(),
                counts.conflict(),
                plan.remarks().leased(),
                plan.remarks().leftOut(),
                outcome.written(),
                outcome.skipped(),
                outcome.changed());
    }
}
