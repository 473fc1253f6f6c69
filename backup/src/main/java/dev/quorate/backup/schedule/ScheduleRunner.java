package dev.quorate.backup.schedule;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.backup.schedule.Job.Outcome;
import dev.quorate.backup.schedule.Job.Task;
import dev.quorate.backup.schedule.ScheduleDecision.Now;
import dev.quorate.backup.schedule.ScheduleDecision.Reason;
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
    private final Job work;
    private final String person;
    private final InstantSource clock;

    /// @param person the user shown to others who find the cluster locked
    public ScheduleRunner(
            Cluster cluster, JobType kind, Job work, String person, InstantSource clock) {
        this.cluster = cluster;
        this.records = new ScheduleRecords(cluster.state());
        this.kind = kind;
        this.work = work;
        this.person = person;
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
        try (var hold = cluster.state().locks().takeYielding(kind.role(), description(), person)) {
            var due = due();
            return due.isEmpty() ? Optional.empty() : Optional.of(run(hold, due.get()));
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
    /// @param patience the time to wait for the lock
    /// @throws OperatorException if the cluster is locked or the job failed
    public JobRun runNow(Duration patience) throws IOException, InterruptedException {
        try (var hold = cluster.lock(kind.role(), description(), person, patience)) {
            return run(hold, new Now(clock.instant(), Reason.ASKED));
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

    private JobRun run(HeldLock hold, Now due) throws IOException, InterruptedException {
        var before = records.standing(kind);
        var slot = due.slot();
        var started = clock.instant();
        var interrupted = before.attempt().map(ScheduleStatus.Attempt::begunAt);
        var task =
                new Task(
                        cluster,
                        kind,
                        hold,
                        interrupted,
                        () -> {
                            hold.check();
                            records.write(kind, before.begun(slot, interrupted.orElse(started)));
                        });
        var manual = due.reason() == Reason.ASKED;
        try {
            var outcome = work.run(task);
            return end(hold, due, started, ended(before, slot, started, outcome), outcome);
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                throw problem;
            }
            var run = end(hold, due, started, before, problem);
            if (manual) {
                throw problem;
            }
            return run;
        } catch (IOException problem) {
            var run = end(hold, due, started, before, failed(problem));
            if (manual) {
                throw problem;
            }
            return run;
        } catch (RuntimeException unexpected) {
            // Record the failure for operators, and rethrow it so that the stack trace is logged.
            end(hold, due, started, before, failed(unexpected));
            throw unexpected;
        }
    }

    private ScheduleStatus ended(
            ScheduleStatus before, Instant slot, Instant started, Outcome outcome) {
        var now = clock.instant();
        return outcome.well()
                ? before.done(slot, started, now, outcome.note())
                : before.found(slot, now, outcome.note(), outcome.remedy());
    }

    private static OperatorException failed(Exception problem) {
        return new OperatorException(
                Failure.FAILED,
                ErrorCode.FAILED,
                String.valueOf(problem.getMessage()),
                "Existing backups were not changed.",
                "",
                problem);
    }

    private JobRun end(
            HeldLock hold, Now due, Instant started, ScheduleStatus after, Outcome outcome)
            throws IOException {
        var result = outcome.well() ? JobRun.SUCCEEDED : JobRun.WARNING;
        return write(
                hold, after, entry(due, started, result, outcome.note(), outcome.remedy()), true);
    }

    private JobRun end(
            HeldLock hold,
            Now due,
            Instant started,
            ScheduleStatus before,
            OperatorException problem)
            throws IOException {
        var now = clock.instant();
        if (TRANSIENT.contains(problem.code()) && due.reason() != Reason.ASKED) {
            var run = entry(due, started, JobRun.DEFERRED, problem.problem(), problem.remedy());
            // Log only the first deferral in a row.
            return write(
                    hold, before.putOff(now, problem.problem()), run, before.putOffAt().isEmpty());
        }
        return write(
                hold,
                before.failed(due.slot(), now, problem.problem(), problem.remedy()),
                entry(due, started, JobRun.FAILED, problem.problem(), problem.remedy()),
                true);
    }

    private JobRun entry(Now due, Instant started, String result, String note, String remedy) {
        return new JobRun(
                JobRun.FORMAT,
                kind.text(),
                due.slot(),
                due.reason().text(),
                started,
                clock.instant(),
                result,
                note,
                remedy,
                person);
    }

    private JobRun write(HeldLock hold, ScheduleStatus standing, JobRun run, boolean logRun)
            throws IOException {
        hold.check();
        if (logRun) {
            records.append(run);
        }
        records.write(kind, standing);
        return run;
    }
}
