package dev.quorate.manager.state;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.manager.host.local.ProcessStart;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// Who may act: one holder of each role at a time.
///
/// A hold is free at once when its process is dead, and after three seconds without heartbeat when
/// it hangs. Taking it raises the epoch; a holder reads the epoch again before each effect, so one
/// that was overtaken stops by itself.
public interface LockManager {
    /// A holder that has shown no heartbeat for so long is taken to hang.
    Duration SILENCE_MAX = Duration.ofSeconds(3);

    /// Takes a role, or tells who has it.
    ///
    /// @param what the command that asks, as its user typed it
    /// @throws OperatorException [Failure#BUSY] when another holder is alive
    HeldLock take(Role role, String what, String person) throws IOException;

    /// Takes a role for the daemon, which gives way to commands.
    HeldLock takeYielding(Role role, String what, String person) throws IOException;

    /// Takes a role for a command: from the daemon at its next step boundary, from another command
    /// once that is over.
    ///
    /// @param patience with another command; zero to be told at once
    /// @throws OperatorException [Failure#BUSY] when the time is over
    HeldLock claim(Role role, String what, String person, Duration patience)
            throws IOException, InterruptedException;

    /// Who asks the holder to give way; empty when nobody does who is alive.
    Optional<Holder> claimant(Role role) throws IOException;

    /// Who holds a role now; empty when nobody alive does.
    Optional<Holder> holder(Role role) throws IOException;

    /// Who had a role last and never let go of it, though the process is there: it may hang.
    default Optional<Holder> predecessor(Role role) throws IOException {
        return Optional.empty();
    }

    /// How a command says that somebody else holds the cluster.
    static OperatorException busy(Holder holder) {
        return new OperatorException(
                Failure.BUSY,
                ErrorCode.CLUSTER_BUSY,
                "%s by %s (pid %d) has held the cluster since %s"
                        .formatted(holder.what(), holder.person(), holder.pid(), holder.since()),
                "Nothing was changed.",
                holder.yields()
                        ? "it ends by itself; then run the same command again, or now with --wait"
                        : "run the same command again once it is over, or with --wait; or end it:"
                                + " kill %d".formatted(holder.pid()));
    }

    /// How a holder is told that it is one no longer.
    static OperatorException overtaken() {
        return new OperatorException(
                Failure.BUSY,
                ErrorCode.LOCK_LOST,
                "this process showed no heartbeat for %d s, and another has taken over"
                        .formatted(SILENCE_MAX.toSeconds()),
                "The step that was about to begin was not begun.",
                "quorate cluster history NAME shows what goes on");
    }

    /// The roles that are held apart.
    enum Role {
        LEADER,
        OPERATION,
        /// Of what is stored and removed.
        BACKUP,
        /// Of looks at what is stored: no snapshot waits for one, long as it may take.
        REVIEW
    }

    /// @param what the command or program that holds it
    /// @param pid of the holder's process
    /// @param processStartedAt by which older programs tell the holder from a later process with
    ///   its pid
    /// @param started by which this one does; empty in what an older one wrote
    /// @param namespace in which the pid counts; empty in what an older program wrote
    /// @param yields whether it gives way to a command: the daemon does
    record Holder(
            String what,
            long pid,
            Instant processStartedAt,
            Optional<ProcessStart> started,
            Optional<String> namespace,
            String person,
            boolean yields,
            long epoch,
            Instant since,
            boolean released) {
        public Holder letGo() {
            return new Holder(
                    what,
                    pid,
                    processStartedAt,
                    started,
                    namespace,
                    person,
                    yields,
                    epoch,
                    since,
                    true);
        }
    }

    /// A role that is held until closed.
    interface HeldLock extends AutoCloseable {
        long epoch();

        /// To be called directly before each effect.
        ///
        /// @throws OperatorException when another holder has taken over
        void check() throws IOException;

        @Override
        void close() throws IOException;
    }
}
