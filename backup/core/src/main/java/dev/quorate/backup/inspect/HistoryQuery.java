package dev.quorate.backup.inspect;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.RevisionRange;
import dev.quorate.backup.snapshot.mvcc.KeyFilter;

import java.time.Instant;
import java.util.Optional;

/// Selects part of the key history.
///
/// @param lineage empty if the revisions apply to every lineage
/// @param since excludes changes known to be earlier
/// @param until excludes changes known to be later
/// @param values true to include values
public record HistoryQuery(
        KeyFilter keys,
        Optional<LineageId> lineage,
        long firstRevision,
        long lastRevision,
        Instant since,
        Instant until,
        boolean values,
        boolean deletionsOnly) {
    /// Returns a query for all changes to the keys.
    public static HistoryQuery of(KeyFilter keys) {
        return new HistoryQuery(
                keys, Optional.empty(), 0, Long.MAX_VALUE, Instant.MIN, Instant.MAX, false, false);
    }

    public HistoryQuery revisions(long first, long last) {
        return new HistoryQuery(keys, lineage, first, last, since, until, values, deletionsOnly);
    }

    public HistoryQuery revisions(RevisionRange range) {
        return new HistoryQuery(
                keys,
                Optional.of(range.lineage()),
                range.first(),
                range.last(),
                since,
                until,
                values,
                deletionsOnly);
    }

    public HistoryQuery times(Instant from, Instant to) {
        return new HistoryQuery(
                keys, lineage, firstRevision, lastRevision, from, to, values, deletionsOnly);
    }

    /// Returns the same part of the history for other keys.
    public HistoryQuery selecting(KeyFilter others) {
        return new HistoryQuery(
                others, lineage, firstRevision, lastRevision, since, until, values, deletionsOnly);
    }

    public HistoryQuery withValues() {
        return new HistoryQuery(
                keys, lineage, firstRevision, lastRevision, since, until, true, deletionsOnly);
    }

    public HistoryQuery deletions() {
        return new HistoryQuery(
                keys, lineage, firstRevision, lastRevision, since, until, values, true);
    }

    /// Returns whether no change after this part of the history can match the query.
    public boolean endsWithin(TimelinePart range) {
        return lineage.filter(named -> !named.equals(range.lineage())).isPresent()
                || lastRevision <= range.last()
                || until.isBefore(range.notAfter());
    }

    /// Returns whether a change that the query has found may really be outside its times.
    public boolean mayExclude(KeyEvent change) {
        return !change.bounds().isExact()
                && (change.notBefore().isBefore(since) || change.notAfter().isAfter(until));
    }

    boolean overlaps(TimelinePart range) {
        return lineage.map(range.lineage()::equals).orElse(true)
                && range.first() <= lastRevision
                && range.last() >= firstRevision
                && within(range.notBefore(), range.notAfter());
    }

    /// Returns true if a change made between the two times can match the query.
    boolean within(Instant notBefore, Instant notAfter) {
        if (notBefore.isAfter(notAfter)) {
            // The clock was set back, and either time may be right.
            return within(notAfter, notBefore);
        }
        return !notAfter.isBefore(since) && !notBefore.isAfter(until);
    }
}
