package dev.quorate.manager.host;

import dev.quorate.Problem;
import dev.quorate.certs.MemberFiles;
import dev.quorate.manager.release.Platform;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.HostPath;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/// Runs and inspects the member on one host. All operations are idempotent.
public interface Host {
    String DISK_HANGS = "the disk is not responding";
    String INSPECTION_TIMED_OUT = "the inspection did not finish in time";

    /// The cluster lock under which changes are made. A command on a server can outlive its
    /// connection, so the server rejects changes from a lower epoch than it has seen.
    interface Fence {
        long epoch();

        /// Durably continues above an epoch that a host has seen, as is needed after the state
        /// directory was restored from a copy.
        ///
        /// @throws dev.quorate.OperatorException if another process has taken over the lock
        void raiseAbove(long seen) throws IOException;
    }

    /// Returns the same hosts, with every change carrying the lock's epoch.
    default Host fenced(Fence lock) {
        return this;
    }

    /// Records the manager's fencing token on the host, and changes nothing else. Every other
    /// change does this first.
    ///
    /// @throws dev.quorate.OperatorException if the host has a later claim, or settings that the
    ///   manager lacks
    default void claim(HostSpec host) throws IOException {}

    /// @throws java.net.ConnectException if the host is unreachable. Any other exception means that
    ///   the host is up but cannot be read, which must not be treated as a lost host
    HostFacts inspect(HostSpec host) throws IOException;

    /// Inspects a host with a deadline, so that a hanging disk does not block periodic checks.
    ///
    /// @return empty if this inspection timed out or an earlier one is still blocked; the member's
    ///   state is then unknown
    default Optional<HostFacts> inspect(HostSpec host, Duration deadline)
            throws IOException, InterruptedException {
        return Optional.of(inspect(host));
    }

    /// Returns whether the host shows that its disk is blocked. A timeout alone does not, because a
    /// busy machine causes one too. The answer takes at most a few seconds, and affects only
    /// messages.
    default boolean diskHangs(HostSpec host) throws InterruptedException {
        return false;
    }

    /// Returns why an inspection of the host has timed out, as far as that is known.
    default String timeoutCause(HostSpec host) throws InterruptedException {
        return diskHangs(host) ? DISK_HANGS : INSPECTION_TIMED_OUT;
    }

    /// Checks from one host whether another machine is up, by connecting to its peer port. A
    /// refused connection counts as up.
    ///
    /// @throws IOException if `from` cannot make the check in time
    default boolean reaches(HostSpec from, HostSpec to, Duration deadline)
            throws IOException, InterruptedException {
        throw new IOException("host %s cannot check other hosts".formatted(from.name()));
    }

    /// Durably writes or replaces the member record. A permit is written only if there is no
    /// process, no data and no record of a joined member. A `JOINED` record never replaces the
    /// record of a different member.
    ///
    /// @throws dev.quorate.OperatorException if these rules forbid the write, or the existing
    ///   record is corrupt or has a newer format
    void writeRecord(HostSpec host, MemberRecord memberRecord) throws IOException;

    /// Makes the host's member use these certificates for new connections, without a restart. Does
    /// nothing if it has them already, or if the host's member record names another member.
    ///
    /// @param files the member's certificates in the state directory
    default void installCertificates(HostSpec host, String member, MemberFiles files)
            throws IOException {}

    /// Starts etcd through the start guard, detached from this process. Returns once the process
    /// has started (it may already have exited) and does not wait for readiness. Does nothing if
    /// the member is already running.
    ///
    /// @throws dev.quorate.OperatorException if the guard refuses the start
    void start(HostSpec host, LaunchSpec launch) throws IOException, InterruptedException;

    /// Stops the member's process with SIGTERM, then with SIGKILL after `timeout`. Does nothing if
    /// it is not running. The process is identified by its PID, start time and command line.
    ///
    /// @throws dev.quorate.OperatorException if the process does not exit
    void stop(HostSpec host, Duration timeout) throws IOException, InterruptedException;

    /// Moves the member's data and record to a quarantine directory inside the data directory.
    /// Nothing is deleted.
    ///
    /// @param reason free text, shortened for use in the directory name
    /// @return the quarantine directory, or empty if there was no data and no record
    /// @throws dev.quorate.OperatorException if the member is running
    Optional<HostPath> quarantine(HostSpec host, String reason) throws IOException;

    /// Installs a `member` directory that a restore tool wrote on this host. The source is moved if
    /// it is on the same file system, and copied otherwise.
    ///
    /// @param preparedMember the directory that becomes `member`
    /// @throws dev.quorate.OperatorException if the member has data or is running
    void installData(HostSpec host, Path preparedMember) throws IOException;

    /// The facts about a host that only an in-place restore needs.
    ///
    /// @param platform empty for this machine
    /// @param leftoverBytes the data of an interrupted restore, which the next one deletes first
    /// @param obstacle why the member's data could not be replaced
    record RestoreSite(
            Optional<Platform> platform, long leftoverBytes, Optional<Problem> obstacle) {
        public static final RestoreSite USABLE =
                new RestoreSite(Optional.empty(), 0, Optional.empty());
    }

    /// Inspects a host for an in-place restore, and changes nothing.
    default RestoreSite inspectForRestore(HostSpec host, EtcdVersion version) throws IOException {
        return RestoreSite.USABLE;
    }

    /// Transfers restored data while the old member still runs, so that a later [#installData] with
    /// the same path only renames it.
    default void stageData(HostSpec host, Upload preparedMember) throws IOException {}

    /// Deletes the data that [#stageData] has transferred, if it was not installed.
    default void discardStaged(HostSpec host) throws IOException {}

    /// Lists the member's quarantined data, oldest first.
    default List<QuarantinedData> listQuarantined(HostSpec host) throws IOException {
        return List.of();
    }

    /// Copies the member's data to this machine. A running member's copy may be inconsistent unless
    /// it is idle.
    ///
    /// @param quarantined the name of the quarantine directory to copy from instead
    /// @param target becomes the copy of `member`; only its parent exists
    default void copyData(HostSpec host, Optional<String> quarantined, Path target)
            throws IOException {
        throw new IOException("host %s cannot copy its data".formatted(host.name()));
    }

    /// @param binary the absolute path of the executable. Its file name must be `etcd`, because
    ///   member processes are recognized by that name
    /// @param binarySha256 the pinned digest in lowercase hexadecimal, which the guard checks just
    ///   before the start
    /// @param arguments etcd's flags, except the data directory, which the host adds
    /// @param memberRecord the values that the member record must match; the member ID is compared
    ///   only if present
    record LaunchSpec(
            EtcdVersion version,
            Path binary,
            String binarySha256,
            List<String> arguments,
            MemberRecord memberRecord) {
        public LaunchSpec {
            arguments = List.copyOf(arguments);
            if (!binary.isAbsolute() || !Objects.toString(binary.getFileName()).equals("etcd")) {
                throw new IllegalArgumentException(
                        binary + " is not an absolute path to a file named etcd");
            }
            if (!binarySha256.matches("[0-9a-f]{64}")) {
                throw new IllegalArgumentException(binarySha256 + " is not a SHA-256 digest");
            }
        }
    }
}
