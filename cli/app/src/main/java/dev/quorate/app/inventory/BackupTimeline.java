package dev.quorate.app.inventory;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// A cluster's snapshots, restorable ranges, gaps and drills over time. All lists are oldest first.
///
/// @param scannedAt when the backup store was last listed; empty if never, and then only the drills
///   are known
/// @param coverage the restorable ranges, including changes archived since the listing
public record BackupTimeline(
        Optional<Instant> scannedAt,
        List<Snapshot> snapshots,
        List<Coverage> coverage,
        List<Gap> gaps,
        List<Lineage> lineages,
        List<Drill> drills) {
    /// A snapshot in the store.
    ///
    /// @param level `corrupt`, `checksum`, `structure`, `hashkv` or `restored`
    /// @param suspect whether a restore skips it by default, because it shows signs of data loss
    public record Snapshot(
            String id,
            String lineage,
            long revision,
            Instant takenAt,
            String level,
            boolean suspect,
            long storedBytes) {}

    /// A range of restorable revisions, from its oldest snapshot to its last change.
    public record Coverage(
            String lineage, Instant from, Instant to, long firstRevision, long lastRevision) {}

    /// Revisions that cannot be restored. The times are those of the restorable ranges around them.
    ///
    /// @param intended whether retention removed the revisions
    public record Gap(
            String lineage,
            Instant from,
            Instant to,
            long firstRevision,
            long lastRevision,
            List<String> reasons,
            boolean intended) {}

    /// The restorable part of one revision history. A restore or a rollback starts a new lineage.
    public record Lineage(String id, Instant from, Instant to) {}

    /// A restore drill.
    ///
    /// @param problem empty if the drill passed
    public record Drill(Instant at, Optional<String> problem, Duration seconds, long revision) {}
}
