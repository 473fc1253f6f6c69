package dev.quorate.app.jobs;

import com.fasterxml.jackson.annotation.JsonIgnore;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.app.Caller;
import dev.quorate.app.Clusters;
import dev.quorate.app.ProgressListener;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.SchedulePause;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.manager.control.Cluster;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Lists, pauses, resumes and runs the scheduled jobs of a cluster. No daemon is required.
public final class ScheduleService {
    private final Clusters clusters;
    private final InstantSource clock;
    private final JobSource jobs;

    public ScheduleService(Clusters clusters, InstantSource clock, JobSource jobs) {
        this.clusters = clusters;
        this.clock = clock;
        this.jobs = jobs;
    }

    /// Creates the jobs when one is run.
    public interface JobSource {
        Jobs create(ProgressListener progress) throws IOException;
    }

    /// The default number of runs of each schedule in JSON.
    public static final int DOCUMENT_RUNS = 10;

    /// The schedules of a cluster.
    public record Listing(List<ScheduleInfo> items, @JsonIgnore boolean daemonRunning) {}

    /// An upcoming run.
    ///
    /// @param local the time in the schedule's time zone
    public record Upcoming(String name, Instant at, String local) {}

    /// A schedule that was paused.
    public record Paused(String cluster, String schedule, boolean paused) {}

    /// A schedule that was resumed.
    public record Resumed(
            String cluster,
            String schedule,
            boolean paused,
            Optional<Instant> next,
            @JsonIgnore boolean wasPaused) {}

    /// A run that a user requested.
    public record RunResult(String cluster, String schedule, ScheduleInfo.Run run) {}

    /// Lists the schedules, each with at most `runs` of its most recent runs.
    public Listing list(@Nullable String clusterName, int runs) throws IOException {
        try (var cluster = clusters.open(clusterName)) {
            var records = new ScheduleRecords(cluster.state());
            var history = records.runs();
            var now = clock.instant();
            var items =
                    records.schedules(cluster.spec()).stream()
                            .map(schedule -> ScheduleInfo.of(schedule, history, runs, now))
                            .toList();
            return new Listing(items, cluster.daemon().isPresent());
        }
    }

    /// Returns the next `count` runs of each schedule, in the order of their times.
    public List<Upcoming> next(@Nullable String clusterName, int count) throws IOException {
        try (var cluster = clusters.open(clusterName)) {
            var schedules = new ScheduleRecords(cluster.state()).schedules(cluster.spec());
            var runs = new ArrayList<Upcoming>();
            for (var schedule : schedules) {
                var at = schedule.nextAfter(clock.instant());
                for (int i = 0; i < count && at.isPresent(); i++) {
                    var local = at.get().atZone(schedule.cronSchedule().zone());
                    runs.add(
                            new Upcoming(
                                    schedule.kind().text(),
                                    at.get(),
                                    DateTimeFormatter.ISO_OFFSET_DATE_TIME.format(local)));
                    at = schedule.nextAfter(at.get());
                }
            }
            runs.sort(Comparator.comparing(Upcoming::at));
            return runs;
        }
    }

    public Paused pause(String clusterName, String name, String reason, Caller caller)
            throws IOException {
        try (var cluster = clusters.open(clusterName);
                var _ = clusters.managerState().lock()) {
            var schedule = find(cluster, name);
            var pause = new SchedulePause.Pause(caller.user(), reason, clock.instant());
            new ScheduleRecords(cluster.state())
                    .write(schedule.kind(), schedule.pauseState().paused(pause));
            return new Paused(cluster.name(), schedule.kind().text(), true);
        }
    }

    public Resumed resume(String clusterName, String name) throws IOException {
        try (var cluster = clusters.open(clusterName);
                var _ = clusters.managerState().lock()) {
            var schedule = find(cluster, name);
            var paused = schedule.pauseState().pause().isPresent();
            var now = clock.instant();
            if (paused) {
                new ScheduleRecords(cluster.state())
                        .write(schedule.kind(), schedule.pauseState().resumed(now));
            }
            return new Resumed(
                    cluster.name(),
                    schedule.kind().text(),
                    false,
                    schedule.cronSchedule().nextAfter(now),
                    paused);
        }
    }

    /// Runs a job now and records the run in the schedule's history.
    public RunResult run(
            String clusterName,
            String name,
            Caller caller,
            Duration lockTimeout,
            ProgressListener progress)
            throws IOException, InterruptedException {
        try (var cluster = clusters.open(clusterName)) {
            var type = find(cluster, name).kind();
            var jobs = this.jobs.create(progress);
            var run = jobs.runner(cluster, type, caller.user()).runNow(lockTimeout);
            try {
                jobs.scan(cluster);
            } catch (OperatorException | IOException e) {
                // The job itself has completed, so its result is still reported.
                progress.warning(
                        "cannot update the summary of the backup store: " + e.getMessage());
            }
            return new RunResult(cluster.name(), run.kind(), ScheduleInfo.Run.of(run));
        }
    }

    private static Schedule find(Cluster cluster, String name) throws IOException {
        var names = Arrays.stream(JobType.values()).map(JobType::text).toList();
        var index = names.indexOf(name.toLowerCase(Locale.ROOT));
        if (index < 0) {
            throw ErrorCode.USAGE.error(
                    "unknown schedule '%s'; expected one of: %s"
                            .formatted(name, String.join(", ", names)),
                    Subcommand.BACKUP_SCHEDULE_LIST.on(cluster.name()));
        }
        var schedule =
                new ScheduleRecords(cluster.state())
                        .schedule(JobType.values()[index], cluster.spec());
        if (schedule.isEmpty()) {
            throw ErrorCode.NOT_FOUND.error(
                    "the spec of %s has no %s schedule".formatted(cluster.name(), names.get(index)),
                    Remedy.changeSpec(cluster.name(), "add the schedule"));
        }
        return schedule.get();
    }
}
