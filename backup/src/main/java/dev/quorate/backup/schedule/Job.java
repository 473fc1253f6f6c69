package dev.quorate.backup.schedule;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.state.LockManager.HeldLock;

import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/// The work that runs when a schedule is due.
@FunctionalInterface
public interface Job {
    /// Runs the job once. It must call [Task#begin] before its first side effect.
    ///
    /// @throws OperatorException if the job failed, or must be deferred because the cluster is
    ///   unreachable, has no quorum or is locked
    Outcome run(Task task) throws IOException, InterruptedException;

    /// The outcome of a job that ran to completion.
    ///
    /// @param well true if it succeeded, false if it ended with a warning
    /// @param note a sentence that says what was done or found
    /// @param remedy a suggested command; may be empty
    record Outcome(boolean well, String note, String remedy) {
        public static Outcome well(String note) {
            return new Outcome(true, note, "");
        }

        public static Outcome found(String note, String remedy) {
            return new Outcome(false, note, remedy);
        }
    }

    /// The context of one run.
    ///
    /// @param hold the lock for the job type's role; check it before each side effect
    /// @param interruptedAt the start time of an earlier, interrupted attempt, whose completed work
    ///   need not be repeated
    record Task(
            Cluster cluster,
            JobType kind,
            HeldLock hold,
            Optional<Instant> interruptedAt,
            Begin begin) {
        /// Yields to a waiting command. Long jobs call this before each small unit of work.
        ///
        /// @throws OperatorException if the lock was lost, or a command is waiting for it
        public void checkAndGiveWay() throws IOException {
            hold.check();
            if (cluster.state().locks().claimant(kind.role()).isPresent()) {
                throw new OperatorException(
                        Failure.BUSY,
                        ErrorCode.PREEMPTED,
                        "yielded the cluster lock to a command; the job resumes afterwards",
                        "The work completed so far is kept.",
                        "");
            }
        }
    }

    /// Durably records that the run is about to have side effects.
    @FunctionalInterface
    interface Begin {
        void begin() throws IOException;
    }
}
