package dev.quorate.daemon;

import dev.quorate.OperatorException;
import dev.quorate.app.backup.ClusterStore;
import dev.quorate.app.jobs.DaemonJobs;
import dev.quorate.backup.schedule.Job;
import dev.quorate.backup.schedule.JobRun;
import dev.quorate.backup.schedule.JobType;
import dev.quorate.backup.schedule.Schedule;
import dev.quorate.backup.schedule.ScheduleDecision;
import dev.quorate.backup.schedule.ScheduleRecords;
import dev.quorate.backup.schedule.ScheduleRunner;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.control.ClusterReconciler;
import dev.quorate.manager.state.ClusterRecord.State;
import dev.quorate.manager.state.file.FileClusterState;
import dev.quorate.manager.state.file.FileStamp;
import dev.quorate.manager.state.file.StateDirectory;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;

/// Has done what the schedules of the watched clusters say, and sets the alarm for what is due
/// next. What is due is read from the records each time, so a daemon that has just taken over goes
/// on where the last one ended.
final class JobDispatcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JobDispatcher.class);
    private static final Duration AFTER_TROUBLE = Duration.ofMinutes(1);

    /// How often it looks whether a person has changed what is due.
    private static final Duration LOOK_FOR_CHANGES = Duration.ofSeconds(2);

    private final StateDirectory home;
    private final ClusterReconciler.Watch watch;
    private final DaemonJobs duties;
    private final InstantSource clock;
    private final AtomicReference<@Nullable JobScheduler> started = new AtomicReference<>();
    private final Map<String, List<FileStamp>> stamps = new ConcurrentHashMap<>();

    /// What keeps schedules from being read, by cluster: it is said once, and tried all the time.
    private final Map<String, String> problems = new ConcurrentHashMap<>();

    /// Snapshots are to be on time, so what can wait never has all threads.
    private final Semaphore canWait = new Semaphore(JobScheduler.THREADS / 2);

    /// One that hangs must not keep clusters with another from their snapshots.
    private final Map<String, Semaphore> stores = new ConcurrentHashMap<>();

    private long lookedAt = System.nanoTime();

    /// By the clock at the last look.
    private Instant timeThen;

    private JobDispatcher(
            StateDirectory home,
            ClusterReconciler.Watch watch,
            DaemonJobs duties,
            InstantSource clock) {
        this.home = home;
        this.watch = watch;
        this.duties = duties;
        this.clock = clock;
        this.timeThen = clock.instant();
    }

    static JobDispatcher start(
            StateDirectory home,
            ClusterReconciler.Watch watch,
            DaemonJobs duties,
            InstantSource clock) {
        var keeper = new JobDispatcher(home, watch, duties, clock);
        keeper.started.set(JobScheduler.start(keeper::ring));
        return keeper;
    }

    private JobScheduler alarms() {
        return Objects.requireNonNull(started.get(), "not started");
    }

    /// Keeps the schedules of one more cluster.
    void begin(FileClusterState cluster) {
        stamps.put(cluster.name(), List.of());
        update(cluster.name());
    }

    void end(String cluster) {
        stamps.remove(cluster);
        problems.remove(cluster);
        for (var kind : JobType.values()) {
            alarms().forget(cluster, kind.text());
        }
    }

    /// Sees to it that what persons change counts, also a clock that is put right.
    void update() {
        if (System.nanoTime() - lookedAt >= LOOK_FOR_CHANGES.toNanos()) {
            lookedAt = System.nanoTime();
            var now = clock.instant();
            if (now.isBefore(timeThen)) {
                // The alarms are set by the time that was wrong.
                stamps.replaceAll((_, _) -> List.of());
            }
            timeThen = now;
            stamps.keySet().forEach(this::update);
        }
    }

    private void update(String name) {
        try {
            var known = home.cluster(name);
            if (known.isEmpty()) {
                return;
            }
            var stamp = new ScheduleRecords(known.get()).stamp();
            if (!stamp.equals(stamps.get(name))) {
                for (var kind : JobType.values()) {
                    set(known.get(), kind, Duration.ZERO);
                }
                stamps.replace(name, stamp);
            }
            problems.remove(name);
        } catch (OperatorException | IOException unreadable) {
            var problem = String.valueOf(unreadable.getMessage());
            if (!problem.equals(problems.put(name, problem))) {
                LOG.atWarn()
                        .addKeyValue("cluster", name)
                        .setCause(unreadable)
                        .log("its schedules cannot be read: {}", problem);
            }
        }
    }

    /// @param pause until what is due already is begun
    private void set(FileClusterState known, JobType kind, Duration pause) throws IOException {
        var now = clock.instant();
        var alarm =
                duties.works().containsKey(kind) && known.record().state() == State.ACTIVE
                        ? schedule(known, kind).flatMap(schedule -> alarm(schedule, now, pause))
                        : Optional.<Instant>empty();
        if (alarm.isPresent()) {
            alarms().set(known.name(), kind.text(), alarm.get());
        } else {
            alarms().forget(known.name(), kind.text());
        }
    }

    private Optional<Schedule> schedule(FileClusterState known, JobType kind) throws IOException {
        try (var cluster = Cluster.open(home, known, clock)) {
            return new ScheduleRecords(known).schedule(kind, cluster.spec());
        }
    }

    private static Optional<Instant> alarm(Schedule schedule, Instant now, Duration pause) {
        return switch (schedule.at(now)) {
            case ScheduleDecision.Now _ -> Optional.of(now.plus(pause));
            case ScheduleDecision.Later(var at) -> Optional.of(at);
            case ScheduleDecision.Paused _, ScheduleDecision.Never _ -> Optional.empty();
        };
    }

    private void ring(String name, String duty) throws InterruptedException {
        var kind = kind(duty);
        var known = home.cluster(name);
        if (known.isEmpty() || !stamps.containsKey(name) || watch.stopping()) {
            return;
        }
        if (kind != JobType.SNAPSHOT && !canWait.tryAcquire()) {
            alarms().set(name, duty, clock.instant().plus(Schedule.LOOK_AGAIN));
            return;
        }
        try {
            run(known.get(), kind);
            set(known.get(), kind, Schedule.LOOK_AGAIN);
        } catch (IOException | RuntimeException | Error problem) {
            // Without another alarm this would have been the last time, and nobody would notice.
            LOG.atError()
                    .addKeyValue("cluster", name)
                    .addKeyValue("schedule", duty)
                    .setCause(problem)
                    .log("not done: {}", problem.getMessage());
            alarms().set(name, duty, clock.instant().plus(AFTER_TROUBLE));
        } finally {
            if (kind != JobType.SNAPSHOT) {
                canWait.release();
            }
        }
    }

    private static JobType kind(String duty) {
        for (var kind : JobType.values()) {
            if (kind.text().equals(duty)) {
                return kind;
            }
        }
        throw new IllegalArgumentException("no such duty: " + duty);
    }

    private void run(FileClusterState known, JobType kind)
            throws IOException, InterruptedException {
        watch.check();
        var work = duties.works().get(kind);
        if (work == null) {
            return;
        }
        try (var cluster = Cluster.open(home, known, clock)) {
            var turn =
                    stores.computeIfAbsent(
                            ClusterStore.address(home, cluster).identity(),
                            _ -> new Semaphore(JobScheduler.THREADS - 1));
            if (!turn.tryAcquire()) {
                return;
            }
            try {
                run(cluster, kind, work);
            } finally {
                turn.release();
            }
        }
    }

    private void run(Cluster cluster, JobType kind, Job work)
            throws IOException, InterruptedException {
        var run =
                new ScheduleRunner(cluster, kind, work, ClusterReconciler.PERSON, clock).runIfDue();
        if (run.isPresent()) {
            log(cluster.name(), run.get());
            survey(cluster, run.get());
        }
    }

    private void survey(Cluster cluster, JobRun run) throws InterruptedException {
        if (run.result().equals(JobRun.SUCCEEDED) || run.result().equals(JobRun.WARNING)) {
            try {
                duties.survey().make(cluster);
            } catch (OperatorException | IOException unanswered) {
                LOG.atWarn()
                        .addKeyValue("cluster", cluster.name())
                        .log("the store was not surveyed: {}", unanswered.getMessage());
            }
        }
    }

    private static void log(String cluster, JobRun run) {
        var line = run.result().equals(JobRun.SUCCEEDED) ? LOG.atInfo() : LOG.atWarn();
        line.addKeyValue("cluster", cluster)
                .addKeyValue("schedule", run.kind())
                .addKeyValue("slot", run.slot())
                .addKeyValue("reason", run.reason())
                .log("{}: {}", run.result(), run.note());
    }

    @Override
    public void close() {
        alarms().close();
    }
}
