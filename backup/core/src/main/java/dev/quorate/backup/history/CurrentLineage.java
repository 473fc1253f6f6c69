package dev.quorate.backup.history;

import dev.quorate.Warning;
import dev.quorate.backup.format.LineageId;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// The lineage of the last backup, which the [HistoryLedger] keeps to report when a cluster's
/// history was replaced.
///
/// @param since the time of the first backup in this lineage
/// @param previous the lineage before it; empty for the first one
/// @param unverified the last time that a snapshot could not be compared with the earlier backups
public record CurrentLineage(
        LineageId lineage,
        Instant since,
        Optional<LineageId> previous,
        Optional<Unverified> unverified) {
    /// How long a replaced or unverified history is reported, so that it is still visible on the
    /// next working day.
    public static final Duration REPORTED = Duration.ofDays(3);

    /// @param revision the end of the earlier backups
    /// @param archivedRevision the end of the archive, if etcd has compacted it
    public record Unverified(long revision, Instant at, Optional<Long> archivedRevision) {
        public String message() {
            return "continuity after revision %d is unverified: the next backup could not be compared with that revision, as after a compaction or a takeover, so a rollback outside Quorate cannot be ruled out"
                    .formatted(revision);
        }
    }

    /// Returns the record of a lineage about which there is nothing to report.
    static CurrentLineage begun(LineageId lineage, Instant since) {
        return new CurrentLineage(lineage, since, Optional.empty(), Optional.empty());
    }

    CurrentLineage with(Unverified doubt) {
        return new CurrentLineage(lineage, since, previous, Optional.of(doubt));
    }

    /// Returns the last failed comparison, if it is recent.
    public Optional<Unverified> unverifiedAt(Instant now) {
        return unverified.filter(last -> now.isBefore(last.at().plus(REPORTED)));
    }

    /// Describes why this lineage replaced the previous one, if it did.
    public Optional<Warning> change() {
        return previous.map(old ->
                        "the cluster was restored or re-created outside Quorate (%s); backups continue in lineage %s, and the replaced data is in lineage %s"
                                .formatted(
                                        old.clusterId().equals(lineage.clusterId())
                                                ? "its history no longer matches the backups"
                                                : "its ID changed",
                                        lineage,
                                        old))
                .map(Warning::new);
    }
}
