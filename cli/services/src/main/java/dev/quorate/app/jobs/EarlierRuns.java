package dev.quorate.app.jobs;

import dev.quorate.app.backup.ClusterStore;
import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.VerificationRecord;
import dev.quorate.backup.format.VerificationLevel;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.manager.control.AdoptedCluster;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Derives the last run of each job from the backup store, for a cluster in a new state directory.
/// Jobs that were missed while no daemon ran then become due.
///
/// Retention and defragmentation leave no record in the store, so they wait for their next slot.
final class EarlierRuns {

    /// Every snapshot is compared with the cluster after its upload. That is no verification job.
    private static final Duration CAPTURE_CHECK = Duration.ofMinutes(1);

    private EarlierRuns() {}

    static void record(AdoptedCluster cluster, ClusterStore store) throws IOException {

        var records = new ScheduleRecords(cluster.state());
        var catalog = store.repository().catalog();
        var backups = catalog.backups().stream().filter(Backup::selectable).toList();
        var taken = backups.stream().map(backup -> backup.manifest().takenAt()).sorted().toList();
        if (taken.isEmpty()) {
            // Without an archiver, nothing else takes the first snapshot.
            if (cluster.spec().backup().archive().isEmpty()) {
                records.recordEarlierRun(JobType.SNAPSHOT, Instant.EPOCH);
            }
            return;
        }
        records.recordEarlierRun(JobType.SNAPSHOT, taken.getLast());
        records.recordEarlierRun(
                JobType.VERIFICATION,
                verifications(backups).max(Comparator.naturalOrder()).orElse(taken.getFirst()));
        var drills = catalog.drills();
        records.recordEarlierRun(
                JobType.DRILL, drills.isEmpty() ? taken.getFirst() : drills.getFirst().at());
    }

    /// For a single run, whose predecessor has taken the last backup and then run all due jobs. A
    /// suspect backup counts too, because retention would otherwise be due at every run.
    static void recordAtLastBackup(AdoptedCluster cluster, ClusterStore store) throws IOException {

        Optional<Instant> last =
                store.repository().catalog().backups().stream()
                        .filter(Backup::trusted)
                        .map(backup -> backup.manifest().takenAt())
                        .max(Comparator.naturalOrder());
        if (last.isPresent()) {
            var records = new ScheduleRecords(cluster.state());
            records.recordEarlierRun(JobType.VERIFICATION, last.get());
            records.recordEarlierRun(JobType.RETENTION, last.get());
        }
    }

    private static Stream<Instant> verifications(List<Backup> backups) {
        return backups.stream()
                .flatMap(backup ->
                        backup.verifications().stream()
                                .filter(record -> record.level() != VerificationLevel.RESTORED)
                                .map(VerificationRecord::at)
                                .filter(
                                        backup.manifest().verifiedAt().plus(CAPTURE_CHECK)
                                                ::isBefore));
    }
}
