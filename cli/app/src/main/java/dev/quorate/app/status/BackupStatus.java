package dev.quorate.app.status;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Text;
import dev.quorate.app.status.Condition.Type;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.status.ArchiverHeartbeat;
import dev.quorate.backup.status.LatestBackup;
import dev.quorate.backup.status.RepositorySummary;
import dev.quorate.backup.status.RepositorySummary.MissingRange;
import dev.quorate.backup.status.RepositorySummary.Newest;
import dev.quorate.backup.status.RepositorySummary.Window;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.state.directory.StoredClusterState;
import dev.quorate.restore.drill.LatestDrill;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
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
public record BackupStatus(
        ClusterSpec spec,
        Instant createdAt,
        boolean daemonRunning,
        Optional<Newest> newest,
        Optional<RepositorySummary> summary,
        Optional<ArchiverHeartbeat> archiver,
        List<Schedule> schedules,
        Optional<LatestDrill> drill,
        Optional<SecondaryReport> secondary,
        Instant now) {
    /// The JSON form of the status.
    record Report(
            Optional<String> lastSnapshot,
            Optional<String> lastSnapshotId,
            Optional<Instant> lastSnapshotAt,
            Optional<String> level,
            Optional<Instant> nextSnapshot,
            Optional<DrillReport> lastDrill,
            Optional<Instant> nextDrill,
            boolean archiving,
            Optional<Long> archivedRevision,
            Duration rpoSeconds,
            Optional<Long> rpoObjectiveSeconds,
            boolean objectiveMissed,
            Optional<Instant> windowStart,
            Optional<Instant> windowEnd,
            List<MissingRange> gaps,
            Optional<SecondaryReport> secondary) {}

    record DrillReport(
            Instant at,
            long ageSeconds,
            boolean passed,
            Optional<String> problem,
            Duration seconds,
            long revision) {}

    public static BackupStatus of(Cluster cluster, InstantSource clock) throws IOException {
        return of(cluster.state(), cluster.spec(), cluster.daemon().isPresent(), clock);
    }

    /// Reads the records while the daemon updates them, and this process may be paused for long. A
    /// time before the reads would put a new record in the future, and a time after them would age
    /// the records. The status is therefore as of the start, or of the newest record if that is
    /// later.
    public static BackupStatus of(
            StoredClusterState state, ClusterSpec spec, boolean daemonRunning, InstantSource clock)
            throws IOException {
        var start = clock.instant();
        var summary = RepositorySummary.read(state);
        var latest = LatestBackup.read(state);
        var archiver = ArchiverHeartbeat.read(state);
        var end = clock.instant();
        var secondary = spec.backup().secondary();
        var read =
                new BackupStatus(
                        spec,
                        state.record().createdAt(),
                        daemonRunning,
                        newest(latest, summary, end),
                        summary,
                        archiver,
                        new ScheduleRecords(state).schedules(spec),
                        LatestDrill.read(state),
                        secondary.isEmpty()
                                ? Optional.empty()
                                : Optional.of(
                                        SecondaryReport.of(
                                                state, secondary.get(), daemonRunning, start)),
                        end);
        var now = read.storedUntil().filter(start::isBefore).orElse(start);
        return new BackupStatus(
                spec,
                read.createdAt,
                daemonRunning,
                read.newest,
                summary,
                archiver,
                read.schedules,
                read.drill,
                read.secondary,
                now);
    }

    /// Prefers the repository scan to the local record of the last backup if the scan is newer.
    private static Optional<Newest> newest(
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

    /// Returns the current RPO: how far back writes would be lost if the cluster were lost now.
    public Duration rpo() {
        var rpo = Duration.between(protectedUntil(), now);
        return rpo.isNegative() ? Duration.ZERO : rpo;
    }

    private Instant protectedUntil() {
        // An external cluster has writes from before it was registered.
        return storedUntil()
                .filter(until -> spec.external().isPresent() || createdAt.isBefore(until))
                .orElse(createdAt);
    }

    /// Returns the time up to which all writes are in the backup store.
    private Optional<Instant> storedUntil() {
        return Stream.of(
                        newest.map(Newest::takenAt),
                        window().map(Window::end),
                        usableArchive().flatMap(ArchiverHeartbeat::currentAsOf))
                .flatMap(Optional::stream)
                .filter(time -> !time.isAfter(now))
                .max(Comparator.naturalOrder());
    }

    /// Ignores the archive if a default restore could not use it.
    private Optional<ArchiverHeartbeat> usableArchive() {
        return archiver.filter(
                _ -> !lacksBaseSnapshot() && (newest.isPresent() || summary.isEmpty()));
    }

    /// Returns whether the last scan found no usable snapshot for the newest archived changes, and
    /// no snapshot was stored since. A snapshot that was taken before the scan may be stored after
    /// it.
    private boolean lacksBaseSnapshot() {
        return summary.filter(scan -> scan.newest().map(Newest::id).equals(newest.map(Newest::id)))
                .map(RepositorySummary::baseMissing)
                .orElse(false);
    }

    /// Describes the newest point that can be restored.
    public String restorable() {
        return Stream.of(
                        newest.map(Newest::revision),
                        window().map(Window::lastRevision),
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

    private boolean rpoMissed() {
        return spec.objectives()
                .rpo()
                .filter(objective -> rpo().compareTo(objective) > 0)
                .isPresent();
    }

    /// Compares the last drill with the objective. The duration of a failed drill is meaningless.
    private boolean rtoMissed() {
        return drill.filter(last -> last.problem().isEmpty())
                .flatMap(last ->
                        spec.objectives()
                                .rto()
                                .filter(objective -> duration(last).compareTo(objective) > 0))
                .isPresent();
    }

    private static Duration duration(LatestDrill drill) {
        return Duration.ofMillis(drill.tookMillis());
    }

    public Optional<Instant> nextRun(JobType type) {
        return schedules.stream()
                .filter(schedule -> schedule.kind() == type)
                .findFirst()
                .flatMap(schedule -> schedule.nextAfter(now));
    }

    public boolean archiving() {
        return archiver.filter(heartbeat -> heartbeat.running(now) && !heartbeat.stuck())
                .isPresent();
    }

    public Optional<Long> archivedRevision() {
        return archiver.map(ArchiverHeartbeat::archivedRevision)
                .filter(revision -> revision > 0)
                .or(() -> window().map(Window::lastRevision));
    }

    /// Returns the recovery window as of the last repository scan.
    public Optional<Window> window() {
        return summary.flatMap(RepositorySummary::window);
    }

    /// Returns the end of the recovery window, including changes archived since the last scan.
    public Optional<Instant> windowEnd() {
        return window().map(this::endOf);
    }

    private Instant endOf(Window window) {
        var archived = usableArchive().flatMap(ArchiverHeartbeat::currentAsOf);
        // A time from a clock that was ahead would hide that the archive has stopped.
        return Stream.concat(Stream.of(window.end()), archived.stream())
                .filter(time -> !time.isAfter(now))
                .max(Comparator.naturalOrder())
                .orElse(window.end());
    }

    /// Returns why archiving fails, if it is enabled and should be running.
    public Optional<String> archiveProblem() {
        if (spec.backup().archive().isEmpty() || !(daemonRunning || archiving())) {
            return Optional.empty();
        }
        return archiver.map(ArchiverHeartbeat::problem)
                .filter(problem -> !problem.isEmpty())
                .or(() ->
                        lacksBaseSnapshot()
                                ? Optional.of(
                                        "every snapshot that the archive builds on is missing,"
                                                + " suspect or corrupt")
                                : Optional.empty());
    }

    List<Condition> conditions() {
        var conditions = new ArrayList<>(failingJobs());
        var jobRemedy = conditions.stream().flatMap(job -> job.remedy().stream()).findFirst();
        var archiveStatus = "quorate backup archive status -c " + spec.name();
        var drStatus = "quorate dr status -c " + spec.name();
        if (archiveProblem().isPresent()
                && archiver.filter(ArchiverHeartbeat::spoolFull).isPresent()) {
            conditions.add(
                    Condition.of(
                                    Type.SPOOL_FULL,
                                    "archiving has stopped: " + archiveProblem().orElseThrow())
                            .withRemedy(archiveStatus));
        }
        if (rpoMissed()) {
            var objective = spec.objectives().rpo().orElseThrow();
            var remedy =
                    jobRemedy.orElse(
                            spec.backup().archive().isPresent()
                                    ? archiveStatus
                                    : "quorate backup now -c " + spec.name());
            var message =
                    "RPO is %s, above the objective of %s"
                            .formatted(Text.age(rpo()), Text.age(objective));
            conditions.add(
                    Condition.of(Type.RPO_MISSED, message)
                            .withSince(protectedUntil().plus(objective))
                            .withRemedy(daemonRunning ? remedy : ServiceStatus.START_DAEMON));
        }
        if (rtoMissed()) {
            var last = drill.orElseThrow();
            var message =
                    "the last drill took %s, above the RTO objective of %s"
                            .formatted(
                                    Text.seconds(duration(last)),
                                    Text.age(spec.objectives().rto().orElseThrow()));
            conditions.add(
                    Condition.of(Type.RTO_MISSED, message)
                            .withSince(last.at())
                            .withRemedy(drStatus));
        }
        drill.ifPresent(last ->
                last.problem()
                        .ifPresent(problem ->
                                conditions.add(
                                        Condition.of(
                                                        Type.DRILL_FAILED,
                                                        "the last drill failed: " + problem)
                                                .withSince(last.at())
                                                .withRemedy(drStatus))));
        archiveProblem()
                .ifPresent(problem ->
                        conditions.add(
                                Condition.of(
                                                Type.ARCHIVE_FAILING,
                                                "archiving is failing: " + problem)
                                        .withRemedy(archiveStatus)));
        secondary.ifPresent(report -> conditions.addAll(report.conditions()));
        return conditions;
    }

    private List<Condition> failingJobs() {
        return schedules.stream()
                .flatMap(schedule ->
                        schedule
                                .status()
                                .problem()
                                .map(problem ->
                                        Condition.of(
                                                        Type.JOB_FAILING,
                                                        schedule.kind().text(),
                                                        "scheduled %s: %s"
                                                                .formatted(
                                                                        schedule.kind().text(),
                                                                        problem.text()))
                                                .withSince(problem.at())
                                                .withRemedy(problem.remedy()))
                                .stream())
                .toList();
    }

    /// Formats the time that has passed since `time`, such as `41m ago`.
    public String ago(Instant time) {
        return Text.ago(Duration.between(time, now));
    }

    @JsonValue
    Report report() {
        return new Report(
                newest.map(last ->
                        "%s, revision %d (%s)"
                                .formatted(ago(last.takenAt()), last.revision(), last.id())),
                newest.map(Newest::id),
                newest.map(Newest::takenAt),
                newest.map(Newest::level),
                nextRun(JobType.SNAPSHOT),
                drill.map(last ->
                        new DrillReport(
                                last.at(),
                                Duration.between(last.at(), now).toSeconds(),
                                last.problem().isEmpty(),
                                last.problem(),
                                duration(last),
                                last.revision())),
                nextRun(JobType.DRILL),
                archiving(),
                archivedRevision(),
                rpo(),
                spec.objectives().rpo().map(Duration::toSeconds),
                objectiveMissed(),
                window().map(Window::start),
                windowEnd(),
                window().map(Window::gaps).orElse(List.of()),
                secondary);
    }
}
