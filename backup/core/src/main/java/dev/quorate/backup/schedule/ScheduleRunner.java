package dev.quorate.backup.schedule;

import dev.quorate.ErrorCode;
import dev.quorate.ErrorText;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.backup.repository.FencedStore;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.schedule.ScheduleDecision.Now;
import dev.quorate.backup.schedule.ScheduleDecision.Reason;
import dev.quorate.manager.claim.ClaimState;
import dev.quorate.manager.claim.model.ClaimConflict;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;

/// Runs a scheduled job under its lock. The runner rereads the records after taking the lock, so a
/// slot never runs twice, and writes nothing after losing the lock.
public final class ScheduleRunner {

    /// Transient errors, which defer the run instead of failing it.
    private static final Set<ErrorCode> TRANSIENT =
            Set.of(
                    ErrorCode.NO_QUORUM,
                    ErrorCode.CLUSTER_UNREACHABLE,
                    ErrorCode.DRILL_IN_PROGRESS,
                    ErrorCode.NO_BACKUP_YET,
                    ErrorCode.PREEMPTED);

    private final Cluster cluster;
    private final ScheduleRecords records;
    private final JobType kind;
    private final Job job;
    private final String user;
    private final InstantSource clock;

    /// @param user the user shown to others who find the cluster locked
    public ScheduleRunner(
            Cluster cluster, JobType kind, Job job, String user, InstantSource clock) {
        this.cluster = cluster;
        this.records = new ScheduleRecords(cluster.state());
        this.kind = kind;
        this.job = job;
        this.user = user;
        this.clock = clock;
    }

    /// Runs the job if it is due.
    ///
    /// @return the run, or empty if nothing was due or the cluster is locked
    /// @throws OperatorException if another process took over the lock
    public Optional<JobRun> runIfDue() throws IOException, InterruptedException {
        if (due().isEmpty()) {
            return Optional.empty();
        }
        try (var lock = cluster.state().locks().takeYielding(kind.role(), description(), user)) {
            var due = due();
            return due.isEmpty() ? Optional.empty() : Optional.of(run(lock, due.get()));
        } catch (OperatorException busy) {
            if (busy.failure() != Failure.BUSY || busy.code() == ErrorCode.LOCK_LOST) {
                throw busy;
            }
            // Record nothing: only the lock holder may write the records.
            return Optional.empty();
        }
    }

    /// Runs the job now, at an operator's request.
    ///
    /// @param lockTimeout the time to wait for the lock
    /// @throws OperatorException if the cluster is locked or the job failed
    public JobRun runNow(Duration lockTimeout) throws IOException, InterruptedException {
        try (var lock = cluster.lock(kind.role(), description(), user, lockTimeout)) {
            return run(lock, new Now(clock.instant(), Reason.MANUAL));
        }
    }

    private String description() {
        return "the scheduled %s of %s".formatted(kind.text(), cluster.name());
    }

    private Optional<Now> due() throws IOException {
        var schedule = records.schedule(kind, cluster.spec());
        return schedule.isPresent() && schedule.get().at(clock.instant()) instanceof Now now
                ? Optional.of(now)
                : Optional.empty();
    }

    private JobRun run(HeldLock lock, Now due) throws IOException, InterruptedException {
        var before = records.status(kind);
        var slot = due.slot();
        var started = clock.instant();
        var interrupted = before.attempt().map(ScheduleStatus.Attempt::startedAt);
        var task =
                new Task(
                        cluster,
                        kind,
                        user,
                        lock,
                        interrupted,
                        () -> {
                            lock.check();
                            records.write(kind, before.started(slot, interrupted.orElse(started)));
                        });
        var manual = due.reason() == Reason.MANUAL;
        try {
            var outcome = job.run(task);
            return end(lock, due, started, ended(before, slot, started, outcome), outcome);
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                throw problem;
            }
            var run = end(lock, due, started, before, problem);
            if (manual) {
                throw problem;
            }
            return run;
        } catch (IOException problem) {
            var run = end(lock, due, started, before, failed(problem));
            if (manual) {
                throw problem;
            }
            return run;
        } catch (RuntimeException | LinkageError | VirtualMachineError unexpected) {
            // Record the failure for operators, and rethrow it so that it is logged.
            end(lock, due, started, before, failed(unexpected));
            throw unexpected;
        }
    }

    private ScheduleStatus ended(
            ScheduleStatus before, Instant slot, Instant started, Outcome outcome)
            throws IOException {
        var now = clock.instant();
        if (outcome.succeeded()) {
            return before.succeeded(slot, started, now, outcome.message());
        }
        Report report = lasting(outcome.message(), outcome.remedy());
        return before.warning(slot, now, report.text(), report.remedy());
    }

    private record Report(String text, Remedy remedy) {}

    /// Returns a problem as the status shows it until the next run. Being deposed has its own
    /// condition, whose text and remedy become false with a takeover, so neither is stored.
    private Report lasting(String text, Remedy remedy) throws IOException {
        String deposed =
                new ClaimState(cluster.state())
                        .conflict()
                        .map(ClaimConflict::problem)
                        .orElse(FencedStore.UNKNOWN_SUCCESSOR);
        if (!text.contains(deposed)) {
            return new Report(text, remedy);
        }
        return new Report(
                text.replace(
                        deposed,
                        "this manager was replaced or outdated at the time of the last run"),
                Subcommand.BACKUP_SCHEDULE_RUN.on(cluster.name()).with(kind.text()));
    }

    private static OperatorException failed(Throwable problem) {
        return ErrorCode.FAILED.error(
                ErrorText.of(problem), "Existing backups were not changed.", Remedy.NONE, problem);
    }

    private JobRun end(
            HeldLock lock, Now due, Instant started, ScheduleStatus after, Outcome outcome)
            throws IOException {
        var result = outcome.succeeded() ? JobRun.SUCCEEDED : JobRun.WARNING;
        return write(
                lock,
                after,
                entry(due, started, result, outcome.message(), outcome.remedy()),
                true);
    }

    private JobRun end(
            HeldLock lock,
            Now due,
            Instant started,
            ScheduleStatus before,
            OperatorException problem)
            throws IOException {
        var now = clock.instant();
        if (TRANSIENT.contains(problem.code()) && due.reason() != Reason.MANUAL) {
            var run = entry(due, started, JobRun.DEFERRED, problem.problem(), problem.remedy());
            // Log only the first deferral in a row.
            return write(
                    lock,
                    before.deferred(now, problem.problem()),
                    run,
                    before.deferredAt().isEmpty());
        }
        Report report = lasting(problem.problem(), problem.remedy());
        return write(
                lock,
                before.failed(due.slot(), now, report.text(), report.remedy()),
                entry(due, started, JobRun.FAILED, problem.problem(), problem.remedy()),
                true);
    }

    private JobRun entry(Now due, Instant started, String result, String message, Remedy remedy) {
        return new JobRun(
                JobRun.FORMAT,
                kind.text(),
                due.slot(),
                due.reason().text(),
                started,
                clock.instant(),
                result,
                message,
                remedy,
                user);
    }

    private JobRun write(HeldLock lock, ScheduleStatus status, JobRun run, boolean logRun)
            throws IOException {
        lock.check();
        if (logRun) {
            records.append(run);
        }
        records.write(kind, status);
        return run;
    }
}
