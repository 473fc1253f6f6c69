package dev.quorate.backup.retention;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog.Orphan;
import dev.quorate.backup.catalog.Gap;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.retention.RetentionCandidate.VerificationState;
import dev.quorate.backup.retention.RetentionPlan.Verdict;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The objects that a prune removes and retains, with the reasons.
///
/// @param backups the decisions for backups that the cluster signed; other backups are never
///   touched
/// @param catalogEntries the catalog entries of those backups
/// @param log the decisions for archive segments
/// @param expiredGaps the unintended gaps that lie before the recovery window
/// @param orphans data without a manifest that is old enough to remove
/// @param before the recovery window now
/// @param after the recovery window after the prune
public record PrunePlan(
        RetentionPlan backups,
        Map<RetentionCandidate, Backup> catalogEntries,
        SegmentRetentionPlan log,
        List<Gap> expiredGaps,
        List<Orphan> orphans,
        RecoveryWindow before,
        RecoveryWindow after) {
    public PrunePlan {
        catalogEntries = Map.copyOf(catalogEntries);
        expiredGaps = List.copyOf(expiredGaps);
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

    /// Returns the backups that are removed although they have a hold.
    Set<Manifest> expiredHolds() {
        return backups.removed().stream()
                .map(this::backup)
                .filter(Backup::held)
                .map(Backup::manifest)
                .collect(Collectors.toSet());
    }

    /// Returns the snapshots that are removed because the archive covers them.
    List<Manifest> thinned() {
        return backups.removed().stream()
                .filter(Verdict::thinned)
                .map(verdict -> backup(verdict).manifest())
                .toList();
    }

    /// Returns the retained snapshot that takes the place of a thinned one.
    Manifest retainedBefore(Manifest thinned) {
        var order = Comparator.comparingLong(Manifest::revision).thenComparing(Manifest::id);
        return backups.kept().stream()
                .filter(verdict -> verdict.backup().verified())
                .map(verdict -> backup(verdict).manifest())
                .filter(kept ->
                        kept.lineage().equals(thinned.lineage())
                                && order.compare(kept, thinned) < 0)
                .max(order)
                .orElseThrow();
    }

    /// Returns the size in bytes of the cluster's snapshots, segments and incomplete uploads.
    public long storedBytes() {
        return catalogEntries.values().stream().mapToLong(at -> at.manifest().storedBytes()).sum()
                + log.lineages().stream().mapToLong(SegmentRetentionPlan.OfLineage::bytes).sum()
                + orphans.stream().mapToLong(Orphan::bytes).sum();
    }

    public long removedBytes() {
        return expired().stream().mapToLong(Manifest::storedBytes).sum()
                + log.lineages().stream()
                        .mapToLong(SegmentRetentionPlan.OfLineage::removedBytes)
                        .sum()
                + orphans.stream().mapToLong(Orphan::bytes).sum();
    }

    /// Limits a large unattended prune; see [RetentionPlan#postponedFrom]. The archive has a limit
    /// of its own, because a shorter window can expire most of it but few of the thinned snapshots.
    Optional<Instant> postponedFrom() {
        return Stream.concat(backups.postponedFrom().stream(), archivePostponedFrom().stream())
                .min(Comparator.naturalOrder());
    }

    private Optional<Instant> archivePostponedFrom() {
        List<LogCatalog.Entry> removed = log.removed();
        int kept = log.lineages().stream().mapToInt(SegmentRetentionPlan.OfLineage::kept).sum();
        if (removed.size() <= kept) {
            return Optional.empty();
        }
        Instant oldest =
                removed.stream()
                        .map(entry -> entry.segment().notAfter())
                        .min(Comparator.naturalOrder())
                        .orElseThrow();
        return catalogEntries.keySet().stream()
                .filter(RetentionCandidate::verified)
                .map(backup -> backup.id().takenAt())
                .filter(oldest.plus(RetentionPlan.AT_ONCE)::isBefore)
                .min(Comparator.naturalOrder());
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
        return Set.copyOf(other.expired()).containsAll(expired())
                && Set.copyOf(other.log().removed()).containsAll(log.removed())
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
