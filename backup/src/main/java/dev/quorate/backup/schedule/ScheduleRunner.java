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

/// Has a schedule's work done, by one at a time: whoever has the role of its kind looks at the
/// records again before it begins, so what another one has done is not done twice, and one that was
/// overtaken writes nothing more.
public final class ScheduleRunner {

    /// They pass without anybody touching the schedule.
    private static final Set<ErrorCode> PASSING =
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

    /// @param person for whom it is done, as others see it who find the cluster held
    public ScheduleRunner(
            Cluster cluster, JobType kind, Job work, String person, InstantSource clock) {
        this.cluster = cluster;
        this.records = new ScheduleRecords(cluster.state());
        this.kind = kind;
        this.work = work;
        this.person = person;
        this.clock = clock;
    }

    /// Does what is due now, if anything is.
    ///
    /// @return what came of it; empty when nothing was due
    /// @throws OperatorException when another process has taken over
    public Optional<JobRun> runIfDue() throws IOException, InterruptedException {
        if (due().isEmpty()) {
            return Optional.empty();
        }
        try (var hold = cluster.state().locks().takeYielding(kind.role(), what(), person)) {
            var due = due();
            return due.isEmpty() ? Optional.empty() : Optional.of(run(hold, due.get()));
        } catch (OperatorException busy) {
            if (busy.failure() != Failure.BUSY || busy.code() == ErrorCode.LOCK_LOST) {
                throw busy;
            }
            // Not written down: the records are the holder's to write.
            return Optional.empty();
        }
    }

    /// Does it now because a person asks.
    ///
    /// @param patience with another command
    /// @throws OperatorException when another one holds the cluster, or it did not work
    public JobRun runNow(Duration patience) throws IOException, InterruptedException {
        try (var hold = cluster.lock(kind.role(), what(), person, patience)) {
            return run(hold, new Now(clock.instant(), Reason.ASKED));
        }
    }

    private String what() {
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
        var asked = due.reason() == Reason.ASKED;
        try {
            var outcome = work.run(task);
            return end(hold, due, started, ended(before, slot, started, outcome), outcome);
        } catch (OperatorException problem) {
            if (problem.code() == ErrorCode.LOCK_LOST) {
                throw problem;
            }
            var run = end(hold, due, started, before, problem);
            if (asked) {
                throw problem;
            }
            return run;
        } catch (IOException problem) {
            var run = end(hold, due, started, before, failed(problem));
            if (asked) {
                throw problem;
            }
            return run;
        } catch (RuntimeException unforeseen) {
            // Persons are told that it does not work; why is for those who read its trace.
            end(hold, due, started, before, failed(unforeseen));
            throw unforeseen;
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
                "What was stored before is as it was.",
                "",
                problem);
    }

    private JobRun end(
            HeldLock hold, Now due, Instant started, ScheduleStatus after, Outcome outcome)
            throws IOException {
        var result = outcome.well() ? "done" : "found";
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
        if (PASSING.contains(problem.code()) && due.reason() != Reason.ASKED) {
            var run = entry(due, started, "put off", problem.problem(), problem.remedy());
            // Said once, when it begins.
            return write(
                    hold, before.putOff(now, problem.problem()), run, before.putOffAt().isEmpty());
        }
        return write(
                hold,
                before.failed(due.slot(), now, problem.problem(), problem.remedy()),
                entry(due, started, "failed", problem.problem(), problem.remedy()),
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

    private JobRun write(HeldLock hold, ScheduleStatus standing, JobRun run, boolean remembered)
            throws IOException {
        hold.check();
        if (remembered) {
            records.append(run);
        }
        records.write(kind, standing);
        return run;
    }
}
