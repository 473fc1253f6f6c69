package dev.quorate.manager.state;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.manager.host.Host;
import dev.quorate.manager.host.local.ProcessStart;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/// Grants each role to one process at a time.
///
/// In files, a lock is free as soon as its process dies, or after three seconds without a heartbeat
/// if the process hangs. In etcd, it is free when the process's lease expires. Taking a lock
/// increments its epoch. A holder checks the epoch before each side effect and stops if it has lost
/// the lock.
public interface LockManager {
    /// In files, a holder without a heartbeat for this long is considered hung.
    Duration HEARTBEAT_TIMEOUT = Duration.ofSeconds(3);

    /// Takes a lock without waiting.
    ///
    /// @param what the command line of the caller
    /// @throws OperatorException [Failure#BUSY] if a live process holds the lock
    HeldLock take(Role role, String what, String person) throws IOException;

    /// Takes a lock for the daemon, which yields it to commands.
    HeldLock takeYielding(Role role, String what, String person) throws IOException;

    /// Takes a lock for a command, waiting for the daemon's current step or for another command to
    /// finish.
    ///
    /// @param timeout how long to wait for another command; zero to fail immediately
    /// @throws OperatorException [Failure#BUSY] on timeout
    HeldLock acquire(Role role, String what, String person, Duration timeout)
            throws IOException, InterruptedException;

    /// Returns the live process that is asking the holder to yield, if any.
    Optional<Holder> waiter(Role role) throws IOException;

    /// Returns the live holder of a lock, if any.
    Optional<Holder> holder(Role role) throws IOException;

    /// Returns the last holder if its process still exists and never released the lock. It may be
    /// hung.
    default Optional<Holder> predecessor(Role role) throws IOException {
        return Optional.empty();
    }

    /// Returns the error for a lock that another process holds.
    static OperatorException busy(Holder holder) {
        return ErrorCode.CLUSTER_BUSY.error(
                "the cluster is locked: %s by %s (%s, since %s)"
                        .formatted(
                                holder.command(),
                                holder.user(),
                                holder.process(),
                                Text.time(holder.since())),
                holder.yields() || !holder.onThisMachine()
                        ? Remedy.repeat().with("--wait")
                        : Remedy.repeat()
                                .with("--wait")
                                .then(
                                        Remedy.shell("kill " + holder.pid())
                                                .comment("to stop the other command instead")));
    }

    /// Returns the error for a holder that has lost its lock.
    static OperatorException lockLost() {
        return ErrorCode.LOCK_LOST.error(
                "lost the lock: this process missed its heartbeats, so another may have taken over",
                "The next step was not started.",
                Subcommand.CLUSTER_HISTORY.on("NAME"));
    }

    /// The roles, each with its own lock.
    enum Role {
        LEADER,
        OPERATION,
        /// Protects writing and deleting backups.
        BACKUP,
        /// Protects verification and drills, which therefore never block a snapshot.
        VERIFY
    }

    /// The process that holds or requests a lock.
    ///
    /// @param command its command line or task
    /// @param started distinguishes the process from a later one with the same pid; empty if
    ///   unavailable
    /// @param namespace the pid namespace
    /// @param yields whether it yields the lock to commands, as the daemon does
    /// @param machine the host name
    record Holder(
            String command,
            long pid,
            Optional<ProcessStart> started,
            String namespace,
            String user,
            boolean yields,
            long epoch,
            Instant since,
            boolean released,
            String machine) {
        /// Describes this process.
        public static Holder self(String command, String user, boolean yields, long epoch) {
            long pid = ProcessHandle.current().pid();
            return new Holder(
                    command,
                    pid,
                    ProcessStart.of(pid),
                    ProcessStart.namespace(),
                    user,
                    yields,
                    epoch,
                    Instant.now(),
                    false,
                    thisMachine());
        }

        /// Returns the host name of this machine, without a DNS lookup.
        public static String thisMachine() {
            try {
                return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
            } catch (IOException _) {
                return "unknown";
            }
        }

        public boolean onThisMachine() {
            return machine.equals(thisMachine());
        }

        /// Returns `pid 7`, or `pid 7 on HOST` for another machine.
        public String process() {
            return "pid " + pid + (onThisMachine() ? "" : " on " + machine);
        }

        public Holder asReleased() {
            return new Holder(
                    command, pid, started, namespace, user, yields, epoch, since, true, machine);
        }
    }

    /// A lock that is held until it is closed.
    interface HeldLock extends Host.Fence, AutoCloseable {
        /// Raises the lock's epoch above one that a host has seen. By default the epoch is fixed,
        /// and a higher one means that the lock is lost.
        @Override
        default void raiseAbove(long seen) throws IOException {
            throw lockLost();
        }

        /// Checks the lock. Call this immediately before each side effect.
        ///
        /// @throws OperatorException if another process has taken over
        void check() throws IOException;

        @Override
        void close() throws IOException;
    }
}
