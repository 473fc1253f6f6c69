package dev.quorate.backup.retention;

import dev.quorate.backup.format.BackupId;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.LogCatalog.Entry;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/// The retention decision for archive segments. Segments before the recovery window's base snapshot
/// are not needed to restore any point in the window.
///
/// @param lineages sorted by lineage ID
public record SegmentRetentionPlan(List<OfLineage> lineages) {
    public SegmentRetentionPlan {
        lineages = List.copyOf(lineages);
    }

    /// The decision for one lineage.
    ///
    /// @param base the window's base snapshot; empty if all segments are retained
    /// @param bytes the size of all its segments
    /// @param removed segments that end at or before the base's revision, oldest first
    /// @param reason a short explanation for the operator
    public record OfLineage(
            LineageId lineage,
            Optional<BackupId> base,
            int kept,
            long bytes,
            List<Entry> removed,
            String reason) {
        public OfLineage {
            removed = List.copyOf(removed);
        }

        public long removedBytes() {
            return removed.stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
        }
    }

    public List<Entry> removed() {
        return lineages.stream().flatMap(lineage -> lineage.removed().stream()).toList();
    }

    /// @param all all backups of the cluster
    /// @param start the start of the recovery window
    public static SegmentRetentionPlan of(
            RetentionPolicy policy,
            Collection<RetentionCandidate> all,
            LogCatalog log,
            Instant start,
            Instant now) {
        var names = new TreeSet<LineageId>();
        log.segments().forEach(entry -> names.add(entry.lineage()));
        var lineages = new ArrayList<OfLineage>();
        for (var lineage : names) {
            var segments =
                    log.segments().stream()
                            .filter(entry -> entry.lineage().equals(lineage))
                            .toList();
            var base = policy.windowBase(lineage, all, start, now);
            lineages.add(
                    base.isPresent()
                            ? of(lineage, segments, base.get(), start, now)
                            : withoutBase(lineage, segments));
        }
        return new SegmentRetentionPlan(lineages);
    }

    private static OfLineage of(
            LineageId lineage,
            List<Entry> segments,
            RetentionCandidate base,
            Instant start,
            Instant now) {
        var id = base.id();
        var removed = new ArrayList<Entry>();
        for (var entry : segments) {
            var received = entry.segment().notAfter();
            if (received.isBefore(start) && entry.last() <= id.revision()) {
                removed.add(entry);
            } else if (!received.isBefore(start) && !received.isAfter(now)) {
                // Later segments are newer, even if a slow clock gave them older timestamps.
                break;
            }
        }
        return new OfLineage(
                lineage,
                Optional.of(id),
                segments.size() - removed.size(),
                bytes(segments),
                removed,
                "the window starts at snapshot %s (revision %d)".formatted(id, id.revision()));
    }

    private static OfLineage withoutBase(LineageId lineage, List<Entry> segments) {
        return new OfLineage(
                lineage,
                Optional.empty(),
                segments.size(),
                bytes(segments),
                List.of(),
                "no verified snapshot is older than the window");
    }

    private static long bytes(List<Entry> segments) {
        return segments.stream().mapToLong(entry -> entry.segment().objectBytes()).sum();
    }
}
