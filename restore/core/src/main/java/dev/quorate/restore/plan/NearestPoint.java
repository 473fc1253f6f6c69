package dev.quorate.restore.plan;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/// A restorable revision next to one that cannot be restored.
///
/// @param at the time when the revision was archived, if known
public record NearestPoint(LineageId lineage, long revision, Optional<Instant> at) {
    static NearestPoint endOf(Range range) {
        return new NearestPoint(range.lineage(), range.last(), Optional.of(range.until()));
    }

    /// Formats the point as a command-line option.
    ///
    /// @param several whether another lineage may have the same revision number
    String asOption(boolean several) {
        return "--to-revision %s%s"
                .formatted(
                        asTarget(several),
                        at.map(time -> " (%s)".formatted(time.truncatedTo(ChronoUnit.MILLIS)))
                                .orElse(""));
    }

    /// Formats the point as the value of `--to-revision`.
    String asTarget(boolean several) {
        return (several ? lineage + "@" : "") + revision;
    }
}
