package dev.quorate.app.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.Text;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.MissingRange;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;

/// The recovery window: the revision ranges that can be restored, and the gaps between them.
///
/// @param healthy false if there is an unintended gap or a suspicious object in the archive
public record WindowInfo(
        List<Range> items, List<Gap> gaps, List<Unusable> unusable, @JsonIgnore boolean healthy) {
    /// A range of restorable revisions.
    ///
    /// @param snapshots the revisions of the snapshots in the range
    public record Range(
            String lineage,
            long firstRevision,
            long lastRevision,
            Instant until,
            List<Long> snapshots) {}

    /// A range of revisions that cannot be restored.
    ///
    /// @param intended whether retention removed the revisions
    public record Gap(
            String lineage,
            long firstRevision,
            long lastRevision,
            List<String> reasons,
            @JsonIgnore boolean intended) {}

    /// An object in the archive that cannot be used.
    public record Unusable(String object, String reason) {
        static List<Unusable> of(LogCatalog log) {
            return log.unusable().stream()
                    .map(object -> new Unusable(object.key().text(), object.reason()))
                    .toList();
        }

        public String warning() {
            return "cannot use %s: %s".formatted(object, Text.printable(reason));
        }
    }

    static WindowInfo of(RecoveryWindow window, LogCatalog log) {
        // Lineages are ordered by time, and the ranges within each by revision.
        var order = window.newest().reversed().stream().map(RecoveryWindow.Range::lineage).toList();
        return new WindowInfo(
                window.ranges().stream()
                        .sorted(Comparator.comparingInt(range -> order.indexOf(range.lineage())))
                        .map(WindowInfo::range)
                        .toList(),
                window.missing().stream().map(WindowInfo::gap).toList(),
                Unusable.of(log),
                log.problems().isEmpty()
                        && window.missing().stream().allMatch(MissingRange::intended));
    }

    private static Range range(RecoveryWindow.Range range) {
        return new Range(
                range.lineage().text(), range.first(), range.last(), range.until(), range.bases());
    }

    private static Gap gap(MissingRange hole) {
        return new Gap(
                hole.lineage().text(), hole.first(), hole.last(), hole.reasons(), hole.intended());
    }
}
