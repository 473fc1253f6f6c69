package dev.quorate.app.status.model;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Problem;
import dev.quorate.Text;
import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.log.LatestDrill;
import dev.quorate.backup.log.MissingRange;
import dev.quorate.backup.log.RecoveryWindow;
import dev.quorate.backup.log.RecoveryWindow.Range;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;
import dev.quorate.restore.drill.RestoreReadiness;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The backup and recovery status of a cluster, including its RPO. It is computed from the state
/// directory, without contacting the backup store.
///
/// @param createdAt when the cluster was created; there is nothing older to lose
/// @param newest the newest snapshot that a restore would select by default
/// @param summary the result of the last repository scan
/// @param archiving whether the archiver is running and can watch the cluster
public record BackupStatus(
        ClusterSpec spec,
        Instant createdAt,
        boolean daemonRunning,
        Optional<Newest> newest,
        Optional<RepositorySummary> summary,
        Optional<ArchiverHeartbeat> archiver,
        boolean archiving,
        List<Schedule> schedules,
        Optional<LatestDrill> drill,
        Optional<RestoreReadiness> readiness,
        Optional<SecondaryReport> secondary,
        BackupDoubts doubts,
        Instant now) {
    /// The JSON form of the status.
    record Report(
            Optional<String> lastSnapshotId,
            Optional<Instant> lastSnapshotAt,
            Optional<String> lastSnapshotLevel,
            Optional<Instant> nextSnapshotAt,
            Optional<LatestDrill.Report> lastDrill,
            Optional<Instant> nextDrillAt,
            Optional<ReadinessReport> restoreInPlace,
            boolean archiving,
            Optional<Long> archivedRevision,
            Duration rpoSeconds,
            Optional<Long> rpoObjectiveSeconds,
            boolean objectiveMissed,
            Optional<Instant> windowStart,
            Optional<Instant> windowEnd,
            List<MissingRange> gaps,
            Optional<SecondaryReport> secondary) {}

    record ReadinessReport(
            Instant at,
            long ageSeconds,
            boolean ready,
            boolean configured,
            List<String> missing,
            List<String> notChecked) {
        static ReadinessReport of(RestoreReadiness last, Instant now) {
            return new ReadinessReport(
                    last.at(),
                    Duration.between(last.at(), now).toSeconds(),
                    last.ready(),
                    last.configured(),
                    last.missing().stream().map(RestoreReadiness.Missing::problem).toList(),
                    last.notChecked());
        }
    }

    /// Returns the newest backup, from the repository scan if that is newer than the local record
    /// of the last backup.
    public static Optional<Newest> newest(
            Optional<LatestBackup> latest, Optional<RepositorySummary> summary, Instant now) {
        var unscanned =
                latest.flatMap(LatestBackup::selectable)
                        .filter(backup -> summary.filter(scan -> scan.covers(backup)).isEmpty())
                        .map(backup ->
                                new Newest(
                                        backup.id(),
                                        backup.revision(),
                                        backup.takenAt(),
                                        backup.level(),
                                        backup.storedAt()));
        return Stream.of(summary.flatMap(RepositorySummary::newest), unscanned)
                .flatMap(Optional::stream)
                .max(RepositorySummary.newestAt(now, Newest::takenAt));
    }

    /// Returns the status as of `start`, or of the newest record if that is later.
    public BackupStatus asOf(Instant start) {
        Instant time = storedUntil().filter(start::isBefore).orElse(start);
        return new BackupStatus(
                spec,
                createdAt,
                daemonRunning,
                newest,
                summary,
                archiver,
                archiving,
                schedules,
                drill,
                readiness,
                secondary,
                doubts,
                time);
    }

    /// Returns the status with a problem for which an in-place restore would be refused now.
    public BackupStatus withRestoreObstacle(String problem) {
        return new BackupStatus(
                spec,
                createdAt,
                daemonRunning,
                newest,
                summary,
                archiver,
                archiving,
                schedules,
                drill,
                readiness.map(last -> last.refutedBy(problem, now)),
                secondary,
                doubts,
                now);
    }

    /// Returns the status with the provisos that follow from all of the cluster's conditions.
    public BackupStatus given(List<Condition> conditions) {
        return new BackupStatus(
                spec,
                createdAt,
                daemonRunning,
                newest,
                summary,
                archiver,
                archiving,
                schedules,
                drill,
                readiness,
                secondary,
                doubts.given(conditions),
                now);
    }

    /// Returns the time up to which the archive has every write, if a restore can use it.
    public Optional<Instant> archivedUntil() {
        return usableArchive()
                .flatMap(ArchiverHeartbeat::currentAsOf)
                .filter(time -> !time.isAfter(now));
    }

    /// Returns the current RPO: how far back writes would be lost if the cluster were lost now.
    public Duration rpo() {
        var rpo = Duration.between(protectedUntil(), now);
        return rpo.isNegative() ? Duration.ZERO : rpo;
    }

    /// Returns the time from which writes would be lost.
    public Instant protectedUntil() {
        return switch (spec) {
            case ManagedSpec _ -> storedUntil().filter(createdAt::isBefore).orElse(createdAt);
            // The cluster has writes from before it was registered.
            case AdoptedSpec _ -> storedUntil().orElse(createdAt);
        };
    }

    /// Returns the time up to which all writes are in the backup store.
    private Optional<Instant> storedUntil() {
        return Stream.of(
                        newest.map(Newest::takenAt),
                        window().latest().map(Range::end),
                        usableArchive().flatMap(ArchiverHeartbeat::currentAsOf))
                .flatMap(Optional::stream)
                .filter(time -> !time.isAfter(now))
                .max(Comparator.naturalOrder());
    }

    /// Returns the archiver's progress, unless a default restore could not use the archive.
    private Optional<ArchiverHeartbeat> usableArchive() {
        if (lacksBaseSnapshot() || (newest.isEmpty() && summary.isPresent())) {
            return Optional.empty();
        }
        Optional<LineageId> archived = archiver.flatMap(ArchiverHeartbeat::lineageId);
        if (summary.isPresent() && archived.filter(summary.get()::ignores).isPresent()) {
            return Optional.empty();
        }
        return archiver;
    }

    /// Returns whether the last scan found no usable snapshot for the newest archived changes, and
    /// no snapshot was stored since. A snapshot that was taken before the scan may be stored after
    /// it.
    private boolean lacksBaseSnapshot() {
        return summary.filter(scan -> scan.newest().map(Newest::id).equals(newest.map(Newest::id)))
                .map(RepositorySummary::baseMissing)
                .orElse(false);
    }

    /// Returns the clause that must precede any statement about what can be restored.
    Optional<String> proviso() {
        if (doubts.storeUnreachable()) {
            if (secondary.flatMap(SecondaryReport::currentAsOf).isPresent()) {
                return Optional.of("see the secondary store; if the primary returns");
            }
            return Optional.of("only if the backup store returns");
        }
        if (doubts.backupsMissing() && window().latest().isPresent()) {
            return Optional.of("uncertain, because backups are missing");
        }
        return Optional.empty();
    }

    /// Returns a clause if the newest snapshot is suspect, so that [#newest] is an earlier one.
    Optional<String> suspicion() {
        Instant trusted = newest.map(Newest::takenAt).orElse(Instant.MIN);
        return doubts.lastSuspectAt()
                .filter(trusted::isBefore)
                .map(_ -> "the newest backup is suspect");
    }

    /// Describes the point that `--latest` restores, with its provisos.
    public String restorable() {
        return proviso().map(clause -> clause + ": ").orElse("")
                + latestPoint()
                + suspicion().map("; "::concat).orElse("");
    }

    private String latestPoint() {
        if (window().undecided()) {
            Range earlier = window().latest().orElseThrow();
            return "--latest refuses until you choose between revision %d (%s) and the data that has replaced it"
                    .formatted(earlier.last(), Text.time(earlier.end()));
        }
        return Stream.of(
                        newest.map(Newest::revision),
                        window().latest().map(Range::last),
                        usableArchive().map(ArchiverHeartbeat::archivedRevision))
                .flatMap(Optional::stream)
                .filter(revision -> revision > 0)
                .max(Comparator.naturalOrder())
                .map(revision ->
                        "the latest restorable point is revision %d%s"
                                .formatted(
                                        revision,
                                        storedUntil()
                                                .map(until -> " (" + Text.time(until) + ")")
                                                .orElse("")))
                .orElse("no backup is recorded in the state directory");
    }

    public boolean objectiveMissed() {
        return rpoMissed() || rtoMissed();
    }

    public boolean rpoMissed() {
        return spec.objectives()
                .rpo()
                .filter(objective -> rpo().compareTo(objective) > 0)
                .isPresent();
    }

    /// Compares the last drill with the objective. The duration of a failed drill is meaningless.
    public boolean rtoMissed() {
        return drill.filter(last -> last.problem().isEmpty())
                .flatMap(last ->
                        spec.objectives()
                                .rto()
                                .filter(objective -> duration(last).compareTo(objective) > 0))
                .isPresent();
    }

    public static Duration duration(LatestDrill drill) {
        return Duration.ofMillis(drill.tookMillis());
    }

    public Optional<Instant> nextRun(JobType type) {
        return schedules.stream()
                .filter(schedule -> schedule.kind() == type)
                .findFirst()
                .flatMap(schedule -> schedule.nextAfter(now));
    }

    public Optional<Long> archivedRevision() {
        return archiver.map(ArchiverHeartbeat::archivedRevision)
                .filter(revision -> revision > 0)
                .or(() -> window().latest().map(Range::last));
    }

    /// Returns the recovery window as of the last repository scan.
    public RecoveryWindow window() {
        return summary.map(RepositorySummary::window).orElse(RecoveryWindow.EMPTY);
    }

    /// Returns the end of the recovery window, including changes archived since the last scan.
    public Optional<Instant> windowEnd() {
        return window().latest().map(this::endOf);
    }

    private Instant endOf(Range latest) {
        var archived = usableArchive().flatMap(ArchiverHeartbeat::currentAsOf);
        // A time from a clock that was ahead would hide that the archive has stopped.
        return Stream.concat(Stream.of(latest.end()), archived.stream())
                .filter(time -> !time.isAfter(now))
                .max(Comparator.naturalOrder())
                .orElse(latest.end());
    }

    /// Returns why archiving fails, if it is enabled and should be running.
    public Optional<Problem> archiveProblem() {
        if (spec.backup().archive().isEmpty() || !(daemonRunning || archiving())) {
            return Optional.empty();
        }
        return archiver.map(ArchiverHeartbeat::problem)
                .filter(problem -> !problem.isEmpty())
                .map(Problem::new)
                .or(() ->
                        lacksBaseSnapshot()
                                ? Optional.of(
                                        new Problem(
                                                "every snapshot that the archive builds on is"
                                                        + " missing, suspect or corrupt"))
                                : Optional.empty());
    }

    /// Formats the time that has passed since `time`, such as `41m ago`.
    public String ago(Instant time) {
        return Text.ago(Duration.between(time, now));
    }

    @JsonValue
    Report report() {
        return new Report(
                newest.map(Newest::id),
                newest.map(Newest::takenAt),
                newest.map(Newest::level),
                nextRun(JobType.SNAPSHOT),
                drill.map(last -> last.report(now)),
                nextRun(JobType.DRILL),
                readiness.map(last -> ReadinessReport.of(last, now)),
                archiving(),
                archivedRevision(),
                rpo(),
                spec.objectives().rpo().map(Duration::toSeconds),
                objectiveMissed(),
                window().start(),
                windowEnd(),
                window().missing(),
                secondary);
    }
}
