package dev.quorate.backup.retention;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog.Orphan;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Hole;
import dev.quorate.backup.retention.RetentionCandidate.Standing;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// What is to be removed from a store, and what stays, with the reasons.
///
/// @param backups those that the cluster signed; others are never touched
/// @param own the backups that the plan is about
/// @param log the segments of its archive
/// @param orphans data without a manifest, old enough to be removed
/// @param before what can be brought back now
/// @param after what can be brought back when all that was removed
public record PrunePlan(
        RetentionPlan backups,
        Map<RetentionCandidate, Backup> own,
        SegmentRetentionPlan log,
        List<Orphan> orphans,
        RecoveryWindow before,
        RecoveryWindow after) {
    public PrunePlan {
        own = Map.copyOf(own);
        orphans = List.copyOf(orphans);
    }

    public boolean nothingToDo() {
        return backups.removed().isEmpty() && log.removed().isEmpty() && orphans.isEmpty();
    }

    public Backup backup(Verdict verdict) {
        var backup = own.get(verdict.backup());
        if (backup == null) {
            throw new IllegalStateException("planned for an unknown backup " + verdict);
        }
        return backup;
    }

    public List<Manifest> unnecessary() {
        return backups.removed().stream().map(verdict -> backup(verdict).manifest()).toList();
    }

    /// What of the window that some rules promise can no longer be brought back when all that was
    /// removed.
    public List<Hole> lostOf(RetentionPolicy rules, Instant now) {
        var all = own.keySet();
        var start = rules.windowStart(all, now);
        return before.lostIn(after, "").stream()
                .filter(lost ->
                        rules.windowBase(lost.lineage(), all, start, now)
                                .filter(base -> lost.last() < base.id().revision())
                                .isEmpty())
                .toList();
    }

    /// Whether everything that goes by it went by the other, too.
    public boolean within(PrunePlan other) {
        return other.unnecessary().containsAll(unnecessary())
                && other.log().removed().containsAll(log.removed())
                && other.orphans().containsAll(orphans);
    }

    /// The verified backup of each lineage that makes older ones unnecessary.
    public Map<LineageId, Manifest> anchors() {
        var anchors = new HashMap<LineageId, Manifest>();
        backups.kept().stream()
                .filter(verdict -> verdict.backup().standing() == Standing.VERIFIED)
                .map(this::backup)
                .sorted(Comparator.comparingLong(backup -> backup.manifest().revision()))
                .forEach(backup -> anchors.put(backup.lineage(), backup.manifest()));
        return anchors;
    }
}
