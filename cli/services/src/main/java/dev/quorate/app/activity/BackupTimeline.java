package dev.quorate.app.activity;

import com.fasterxml.jackson.annotation.JsonUnwrapped;

import dev.quorate.Problem;
import dev.quorate.app.status.model.BackupStatus;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Interruption;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/// Shows a cluster's [RecoveryWindow], snapshots and drills over time. All lists are oldest first.
///
/// @param scannedAt when the backup store was last listed; empty if never, and then only the drills
///   are known
/// @param coverage the restorable ranges, including changes archived since the listing
public record BackupTimeline(
        Optional<Instant> scannedAt,
        List<Snapshot> snapshots,
        List<Coverage> coverage,
        List<MissingPeriod> gaps,
        List<Lineage> lineages,
        List<Drill> drills) {
    /// A range of restorable revisions, from its oldest snapshot to its last change.
    public record Coverage(@JsonUnwrapped RevisionRange revisions, Instant from, Instant to) {}

    /// Revisions that cannot be restored. The times are those of the restorable ranges around them.
    ///
    /// @param intended whether retention removed the revisions
    public record MissingPeriod(
            @JsonUnwrapped RevisionRange revisions,
            Instant from,
            Instant to,
            List<String> reasons,
            boolean intended) {}

    /// The restorable part of one revision history. A restore or a rollback starts a new lineage.
    public record Lineage(LineageId id, Instant from, Instant to) {}

    /// A restore drill.
    ///
    /// @param problem empty if the drill passed
    public record Drill(Instant at, Optional<Problem> problem, Duration seconds, long revision) {}

    public static BackupTimeline of(BackupStatus status, List<Drill> drills) {
        RecoveryWindow window = status.window();
        List<Coverage> coverage =
                window.ranges().stream()
                        .map(range -> coverage(range, status))
                        .sorted(Comparator.comparing(Coverage::from))
                        .toList();
        return new BackupTimeline(
                status.summary().map(RepositorySummary::at),
                status.summary().map(RepositorySummary::snapshots).orElse(List.of()),
                coverage,
                window.missing().stream()
                        .map(gap -> period(gap, window))
                        .sorted(Comparator.comparing(MissingPeriod::from))
                        .toList(),
                lineages(coverage),
                drills);
    }

    /// Adds what was archived since the scan to the range that the archiver continues.
    private static Coverage coverage(Range range, BackupStatus status) {
        Optional<ArchiverHeartbeat> archiver =
                status.archiver().filter(beat -> beat.isOf(range.lineage()));
        if (archiver.isEmpty() || !status.window().latest().equals(Optional.of(range))) {
            return new Coverage(range.revisions(), range.start(), range.end());
        }
        long last = Math.max(range.last(), archiver.get().archivedRevision());
        return new Coverage(
                new RevisionRange(range.lineage(), range.first(), last),
                range.start(),
                status.windowEnd().orElseThrow());
    }

    private static MissingPeriod period(MissingRange gap, RecoveryWindow window) {
        Interruption period = window.periodOf(gap);
        return new MissingPeriod(
                gap.revisions(), period.from(), period.to(), gap.reasons(), gap.intended());
    }

    private static List<Lineage> lineages(List<Coverage> coverage) {
        var lineages = new LinkedHashMap<LineageId, Lineage>();
        for (Coverage range : coverage) {
            LineageId id = range.revisions().lineage();
            lineages.merge(
                    id,
                    new Lineage(id, range.from(), range.to()),
                    (first, next) ->
                            new Lineage(
                                    id,
                                    first.from(),
                                    Collections.max(List.of(first.to(), next.to()))));
        }
        return List.copyOf(lineages.values());
    }
}
