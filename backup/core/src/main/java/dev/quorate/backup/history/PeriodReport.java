package dev.quorate.backup.history;

import dev.quorate.backup.format.LineageId;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;

/// Reports what the trusted records of a store show about one cluster in a period of UTC days.
///
/// @param signer the fingerprint of the trusted key
/// @param ignoredObjects the number of untrusted, invalid and unreadable objects
public record PeriodReport(
        String cluster,
        String store,
        String signer,
        Counts backups,
        List<Day> days,
        List<Loss> gaps,
        List<Drill> drills,
        List<Prune> prunes,
        long ignoredObjects) {

    /// Counts backups, including those that were pruned since.
    ///
    /// @param verified those at the level `structure` or higher
    /// @param compared the verified backups at the level `hashkv` or `restored`
    public record Counts(
            long taken, long encrypted, long verified, long compared, long corrupt, long suspect) {
        public static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0);

        public Counts plus(Counts other) {
            return new Counts(
                    taken + other.taken,
                    encrypted + other.encrypted,
                    verified + other.verified,
                    compared + other.compared,
                    corrupt + other.corrupt,
                    suspect + other.suspect);
        }
    }

    public enum DayStatus {
        BACKED_UP,
        /// Each recorded backup of the day is corrupt or suspect.
        DOUBTFUL,
        /// The records are complete for the day, and have no backup.
        NO_BACKUP,
        UNKNOWN,
        /// The day is not over, and has no backup yet.
        IN_PROGRESS
    }

    public record Day(LocalDate date, DayStatus status, Counts backups) {}

    /// Revisions that cannot be restored, for another reason than retention.
    public record Loss(
            LineageId lineage,
            long firstRevision,
            long lastRevision,
            String reason,
            Instant detectedAt,
            boolean accepted) {}

    /// A drill without the cause of its failure, which may name keys.
    ///
    /// @param recoverySeconds empty if the drill failed
    public record Drill(
            Instant at, long revision, boolean passed, Optional<Duration> recoverySeconds) {}

    public record Prune(Instant at, String store, int backups, int segments) {}

    public long count(DayStatus status) {
        return days.stream().filter(day -> day.status() == status).count();
    }

    public long failedDrills() {
        return drills.stream().filter(drill -> !drill.passed()).count();
    }

    /// Returns whether anything in the period is wrong or unknown.
    public boolean hasFindings() {
        return backups.taken() == 0
                || backups.corrupt() + backups.suspect() > 0
                || count(DayStatus.BACKED_UP) + count(DayStatus.IN_PROGRESS) < days.size()
                || !gaps.isEmpty()
                || failedDrills() > 0
                || ignoredObjects > 0;
    }
}
