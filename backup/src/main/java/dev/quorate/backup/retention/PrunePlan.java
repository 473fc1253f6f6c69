package dev.quorate.backup.retention;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog.Orphan;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.MissingRange;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The objects that a prune removes and retains, with the reasons.
///
/// @param backups the decisions for backups that the cluster signed; other backups are never
///   touched
/// @param catalogEntries the catalog entries of those backups
/// @param log the decisions for archive segments
/// @param orphans data without a manifest that is old enough to remove
/// @param before the recovery window now
/// @param after the recovery window after the prune
public record PrunePlan(
        RetentionPlan backups,
        Map<RetentionCandidate, Backup> catalogEntries,
        SegmentRetentionPlan log,
        List<Orphan> orphans,
        RecoveryWindow before,
        RecoveryWindow after) {
    public PrunePlan {
        catalogEntries = Map.copyOf(catalogEntries);
        orphans = List.copyOf(orphans);
    }

    public boolean nothingToDo() {
        return backups.removed().isEmpty() && log.removed().isEmpty() && orphans.isEmpty();
    }

    public Backup backup(Verdict verdict) {
        var backup = catalogEntries.get(verdict.backup());
        if (backup == null) {
            throw new IllegalStateException("plan contains an unknown backup: " + verdict);
        }
        return backup;
    }

    public List<Manifest> expired() {
        return backups.removed().stream().map(verdict -> backup(verdict).manifest()).toList();
    }

    /// Returns the revisions within the policy's recovery window that this plan would make
    /// unrestorable.
    public List<MissingRange> lostWithinWindow(RetentionPolicy policy, Instant now) {
        var all = catalogEntries.keySet();
        var start = policy.windowStart(all, now);
        return before.lostIn(after, "").stream()
                .filter(lost ->
                        policy.windowBase(lost.lineage(), all, start, now)
                                .filter(base -> lost.last() < base.id().revision())
                                .isEmpty())
                .toList();
    }

    /// Returns true if this plan removes nothing beyond what the other plan removes.
    public boolean isSubsetOf(PrunePlan other) {
        return other.expired().containsAll(expired())
                && other.log().removed().containsAll(log.removed())
                && other.orphans().containsAll(orphans);
    }

    /// Returns each lineage's newest retained verified backup, which supersedes the older ones.
    public Map<LineageId, Manifest> anchors() {
        var anchors = new HashMap<LineageId, Manifest>();
        backups.kept().stream()
                .filter(verdict -> verdict.backup().state() == VerificationState.VERIFIED)
                .map(this::backup)
                .sorted(Comparator.comparingLong(backup -> backup.manifest().revision()))
                .forEach(backup -> anchors.put(backup.lineage(), backup.manifest()));
        return anchors;
    }
}
