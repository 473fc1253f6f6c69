package dev.quorate.restore.plan;

import dev.quorate.OperatorException;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Manifest;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LogCatalog;
import dev.quorate.backup.log.RecoveryWindow.Range;

import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Optional;

/// A restorable revision next to one that cannot be restored.
///
/// @param at the time when the revision was archived, if known
/// @param writtenBefore the time of the next snapshot, if the revision's own time is unknown
public record NearestPoint(
        LineageId lineage, long revision, Optional<Instant> at, Optional<Instant> writtenBefore) {
    public NearestPoint(LineageId lineage, long revision, Optional<Instant> at) {
        this(lineage, revision, at, Optional.empty());
    }

    static NearestPoint endOf(Range range) {
        return new NearestPoint(range.lineage(), range.last(), Optional.of(range.until()));
    }

    /// Returns this point with its time. etcd records none, so a revision that is only in the
    /// history of a snapshot gets that snapshot's time as a limit.
    NearestPoint timed(RestorableCatalog catalog, LogSearch log) {
        if (at.isPresent() || writtenBefore.isPresent()) {
            return this;
        }
        Optional<Manifest> next =
                catalog.bases(lineage).stream()
                        .map(Backup::manifest)
                        .filter(snapshot -> snapshot.revision() >= revision)
                        .min(Comparator.comparing(Manifest::takenAt));
        Optional<Instant> time =
                next.filter(snapshot -> snapshot.revision() == revision)
                        .map(Manifest::takenAt)
                        .or(() -> archivedAt(catalog, log));
        if (time.isPresent()) {
            return new NearestPoint(lineage, revision, time);
        }
        return new NearestPoint(lineage, revision, Optional.empty(), next.map(Manifest::takenAt));
    }

    private Optional<Instant> archivedAt(RestorableCatalog catalog, LogSearch log) {
        for (LogCatalog.Entry entry : catalog.segments(lineage)) {
            if (entry.last() == revision) {
                // The end of a segment is known without its identity.
                return Optional.of(entry.segment().notAfter());
            }
        }
        try {
            return log.revisionTime(lineage, revision).map(RevisionTime::notAfter);
        } catch (IOException | OperatorException _) {
            // The operator needs the refusal more than this time.
            return Optional.empty();
        }
    }

    /// Formats the point as a command-line option.
    ///
    /// @param several whether another lineage may have the same revision number
    String asOption(boolean several) {
        return "--to-revision %s (%s)".formatted(asTarget(several), timeText());
    }

    /// Formats the time, or what is known about it.
    public String timeText() {
        return at.map(time -> time.truncatedTo(ChronoUnit.MILLIS).toString())
                .or(() ->
                        writtenBefore.map(
                                limit -> "before " + limit.truncatedTo(ChronoUnit.MILLIS)))
                .orElse("time unknown");
    }

    /// Formats the point as the value of `--to-revision`.
    String asTarget(boolean several) {
        return (several ? lineage + "@" : "") + revision;
    }
}
