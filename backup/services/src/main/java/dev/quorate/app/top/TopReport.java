package dev.quorate.app.top;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The writes of a period, ranked.
///
/// @param source `backups`, or `member` for the revisions since a member's last compaction
/// @param period empty without writes
/// @param warnings the reasons why the counts may not be those of the requested period
public record TopReport(
        String source,
        Optional<Period> period,
        long writes,
        long deletions,
        long bytes,
        Rankings rankings,
        List<String> warnings) {

    /// The first and the last write that were counted. A snapshot does not have their times.
    public record Period(
            long firstRevision, long lastRevision, Optional<Instant> from, Optional<Instant> to) {}

    /// Kubernetes objects are in the first four rankings, and all other keys in the last two.
    public record Rankings(
            Ranking kinds,
            Ranking namespaces,
            Ranking objects,
            Ranking fieldManagers,
            Ranking prefixes,
            Ranking keys) {}
}
