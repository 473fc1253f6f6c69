package dev.quorate.app.status.model;

import dev.quorate.app.status.model.Condition.Reason;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The reasons why a restore may give less than the records in the state directory promise.
///
/// @param lastSuspectAt when the newest suspect snapshot was taken
public record BackupDoubts(
        boolean storeUnreachable, boolean backupsMissing, Optional<Instant> lastSuspectAt) {
    public static final BackupDoubts NONE = new BackupDoubts(false, false, Optional.empty());

    /// Returns the doubts that the snapshots raise.
    ///
    /// @param scanned the snapshots of the last scan
    /// @param unscanned the backups that this manager has taken since then
    public static BackupDoubts of(
            List<RepositorySummary.Snapshot> scanned, List<LatestBackup> unscanned) {
        Stream<Instant> suspect =
                Stream.concat(
                        scanned.stream()
                                .filter(RepositorySummary.Snapshot::suspect)
                                .map(RepositorySummary.Snapshot::takenAt),
                        unscanned.stream()
                                .filter(LatestBackup::suspect)
                                .map(LatestBackup::takenAt));
        return new BackupDoubts(false, false, suspect.max(Comparator.naturalOrder()));
    }

    /// Returns these doubts with what the cluster's conditions say about the store.
    public BackupDoubts given(List<Condition> conditions) {
        List<Reason> reasons = conditions.stream().map(Condition::reason).toList();
        return new BackupDoubts(
                reasons.contains(Reason.STORE_UNREACHABLE),
                reasons.contains(Reason.BACKUPS_MISSING),
                lastSuspectAt);
    }
}
