package dev.quorate.daemon;

import dev.quorate.backup.schedule.JobType;

import org.quartz.DisallowConcurrentExecution;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobExecutionContext;
import org.quartz.JobKey;
import org.quartz.Scheduler;
import org.quartz.SchedulerException;
import org.quartz.TriggerBuilder;
import org.quartz.impl.StdSchedulerFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// Runs callbacks at given times on a small thread pool, with one Quartz trigger per cluster and
/// job.
///
/// Quartz's cron triggers are not used: they skip runs in the hour that daylight saving time
/// removes, and forget runs that were missed while no daemon was running.
/// [dev.quorate.backup.schedule.Schedule] computes the next run from persistent state.
final class JobScheduler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(JobScheduler.class);

    /// The number of concurrent jobs. A snapshot mostly reads and compresses.
    static final int THREADS = 4;

    private final Scheduler scheduler;
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    private JobScheduler(Scheduler scheduler) {
        this.scheduler = scheduler;
    }

    /// Runs when a timer fires.
    @FunctionalInterface
    interface Callback {
        void fire(String cluster, JobType job) throws InterruptedException;
    }

    static JobScheduler start(Callback callback) {
        try {
            var scheduler = new StdSchedulerFactory(settings()).getScheduler();
            var jobs = new JobScheduler(scheduler);
            scheduler.setJobFactory((fired, _) -> {
                var key = fired.getJobDetail().getKey();
                return context -> jobs.fire(callback, key);
            });
            scheduler.start();
            return jobs;
        } catch (SchedulerException e) {
            throw new IllegalStateException("cannot start the job scheduler", e);
        }
    }

    private static Properties settings() {
        var settings = new Properties();
        settings.setProperty("org.quartz.scheduler.instanceName", "quorate-" + UUID.randomUUID());
        settings.setProperty("org.quartz.scheduler.skipUpdateCheck", "true");
        settings.setProperty("org.quartz.scheduler.makeSchedulerThreadDaemon", "true");
        settings.setProperty("org.quartz.threadPool.class", "org.quartz.simpl.SimpleThreadPool");
        settings.setProperty("org.quartz.threadPool.threadCount", Integer.toString(THREADS));
        settings.setProperty("org.quartz.threadPool.makeThreadsDaemons", "true");
        settings.setProperty("org.quartz.jobStore.class", "org.quartz.simpl.RAMJobStore");
        return settings;
    }

    /// Carries the annotation that Quartz inspects. The job factory supplies the actual work.
    @DisallowConcurrentExecution
    static final class SerialJob implements Job {
        @Override
        public void execute(JobExecutionContext context) {
            throw new IllegalStateException("the job factory replaces this class");
        }
    }

    private void fire(Callback callback, JobKey key) {
        var self = Thread.currentThread();
        running.add(self);
        try {
            if (!closed) {
                callback.fire(key.getGroup(), JobType.valueOf(key.getName()));
            }
        } catch (InterruptedException _) {
            // The thread belongs to Quartz, which ignores the interrupt flag.
            LOG.debug("{} was interrupted", key);
        } finally {
            running.remove(self);
            var _ = Thread.interrupted();
        }
    }

    /// Sets the timer of a job, replacing any earlier timer.
    void set(String cluster, JobType job, Duration delay) {
        var key = JobKey.jobKey(job.name(), cluster);
        var detail = JobBuilder.newJob(SerialJob.class).withIdentity(key).build();
        var trigger =
                TriggerBuilder.newTrigger()
                        .withIdentity(job.name(), cluster)
                        .forJob(key)
                        .startAt(Date.from(Instant.now().plus(delay)))
                        .build();
        try {
            scheduler.scheduleJob(detail, Set.of(trigger), true);
        } catch (SchedulerException e) {
            if (!closed) {
                throw new IllegalStateException("cannot schedule %s".formatted(key), e);
            }
        }
    }

    void cancel(String cluster, JobType job) {
        try {
            scheduler.deleteJob(JobKey.jobKey(job.name(), cluster));
        } catch (SchedulerException e) {
            if (!closed) {
                throw new IllegalStateException("cannot cancel a scheduled job", e);
            }
        }
    }

    /// Interrupts running jobs and waits for them.
    @Override
    public void close() {
        closed = true;
        running.forEach(Thread::interrupt);
        try {
            scheduler.shutdown(true);
        } catch (SchedulerException e) {
            throw new IllegalStateException("cannot stop the job scheduler", e);
        }
    }
}
