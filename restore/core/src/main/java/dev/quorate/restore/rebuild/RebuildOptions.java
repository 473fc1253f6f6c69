package dev.quorate.restore.rebuild;

import dev.quorate.backup.snapshot.mvcc.TombstoneRule;
import dev.quorate.backup.snapshot.rebuild.Rebuild;
import dev.quorate.manager.spec.value.EtcdVersion;

/// Controls the history and the revisions of a rebuilt snapshot.
///
/// @param historyKept whether earlier revisions stay readable
/// @param version the etcd version that will serve the data
public record RebuildOptions(RevisionBump bump, boolean historyKept, EtcdVersion version) {
    public RebuildOptions {
        if (historyKept && bump instanceof RevisionBump.To) {
            throw new IllegalArgumentException("a revision bump cannot preserve history");
        }
    }

    /// Applies the options. Without history the file is smaller, and etcd, which reads all of it at
    /// startup, starts much sooner.
    Rebuild applyTo(Rebuild plan) {
        if (historyKept) {
            return plan;
        }
        return switch (bump) {
            case RevisionBump.To(var served) -> plan.bumpedBy(served - plan.revision());
            case RevisionBump.None _ -> plan.tombstones(tombstones()).compactedAt(plan.revision());
        };
    }

    private TombstoneRule tombstones() {
        return version.keepsTombstoneAtCompactRevision()
                ? TombstoneRule.KEPT
                : TombstoneRule.DROPPED;
    }
}
