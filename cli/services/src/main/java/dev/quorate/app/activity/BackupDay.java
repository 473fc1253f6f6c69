package dev.quorate.app.activity;

import java.time.LocalDate;

/// The results of a cluster's snapshots on one day in UTC. All counts are 0 if none was attempted.
///
/// @param warnings the scheduled snapshots that were stored with a warning
/// @param failed the scheduled snapshots that failed, or were deferred because the cluster was down
public record BackupDay(LocalDate date, int succeeded, int warnings, int failed) {
    BackupDay plus(BackupDay other) {
        return new BackupDay(
                date,
                succeeded + other.succeeded,
                warnings + other.warnings,
                failed + other.failed);
    }

    BackupDay max(BackupDay other) {
        return new BackupDay(
                date,
                Math.max(succeeded, other.succeeded),
                Math.max(warnings, other.warnings),
                Math.max(failed, other.failed));
    }
}
