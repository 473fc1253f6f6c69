package dev.quorate.backup.schedule;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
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
    /// @param succeeded true if it succeeded, false if it ended with a warning
    /// @param message a sentence that says what was done or found
    /// @param remedy a suggested command; may be empty
    record Outcome(boolean succeeded, String message, Remedy remedy) {
        public static Outcome succeeded(String message) {
            return new Outcome(true, message, Remedy.NONE);
        }

        public static Outcome warning(String message, Remedy remedy) {
            return new Outcome(false, message, remedy);
        }
    }

    /// The context of one run.
    ///
    /// @param user the operator who has started the run, or the daemon
    /// @param lock the lock for the job type's role; check it before each side effect
    /// @param interruptedAt the start time of an earlier, interrupted attempt, whose completed work
    ///   need not be repeated
    record Task(
            Cluster cluster,
            JobType kind,
            String user,
            HeldLock lock,
            Optional<Instant> interruptedAt,
            Begin begin) {
        /// Yields to a waiting command. Long jobs call this before each small unit of work.
        ///
        /// @throws OperatorException if the lock was lost, or a command is waiting for it
        public void checkLockAndYield() throws IOException {
            lock.check();
            if (cluster.state().locks().waiter(kind.role()).isPresent()) {
                throw ErrorCode.PREEMPTED.error(
                        "yielded the cluster lock to a command; the job resumes afterwards",
                        "The work completed so far is kept.",
                        Remedy.NONE);
            }
        }
    }

    /// Durably records that the run is about to have side effects.
    @FunctionalInterface
    interface Begin {
        void begin() throws IOException;
    }
}
