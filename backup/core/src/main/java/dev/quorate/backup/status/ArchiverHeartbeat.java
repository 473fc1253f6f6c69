package dev.quorate.backup.status;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.host.local.ProcessStart;
import dev.quorate.manager.state.LockManager.Holder;
import dev.quorate.manager.state.StateRecord;
import dev.quorate.manager.state.StateStore;
import dev.quorate.manager.state.directory.StoredClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/// The last status that a cluster's archiver published for other processes. It is not synced to
/// disk, because the store is the source of truth.
///
/// @param at when the heartbeat was written
/// @param pid the archiver's process ID
/// @param namespace the PID namespace of that process, after its machine if the state is shared
/// @param state the text of an [ArchiverStatus.State], or `failed` if the archiver could not start
/// @param lineage the stored form of [#lineageId], which is an empty string if there is none
/// @param currentAsOf all writes acknowledged before this time are in the store
/// @param usersChanged whether an auth change is waiting for a snapshot
/// @param problem what is blocking the archiver, or an empty string
public record ArchiverHeartbeat(
        int format,
        Instant at,
        long pid,
        String namespace,
        String state,
        String lineage,
        long receivedRevision,
        long archivedRevision,
        long clusterRevision,
        Optional<Instant> currentAsOf,
        int spooledSegments,
        long spooledBytes,
        boolean usersChanged,
        String problem) {
    private static final int FORMAT = 1;

    /// The heartbeat is written every few seconds. If it is older than this, the archiver has
    /// exited or hangs.
    private static final Duration FRESH = Duration.ofSeconds(10);

    private static final Set<String> NOT_WATCHING =
            Set.of(ArchiverStatus.State.STARTING.text(), ArchiverStatus.State.SNAPSHOTTING.text());

    public static void write(
            StoredClusterState clusterState, ArchiverStatus status, String problem, Instant now)
            throws IOException {
        // A new archiver knows no such time yet. Without the earlier one, the RPO would count from
        // the last archived write, however long the cluster was idle.
        var earlier =
                status.currentAsOf().isPresent()
                        ? Optional.<ArchiverHeartbeat>empty()
                        : read(clusterState)
                                .filter(last ->
                                        last.lineage().isEmpty()
                                                || status.lineage().stream().allMatch(last::isOf));
        write(
                clusterState,
                new ArchiverHeartbeat(
                        FORMAT,
                        now,
                        ProcessHandle.current().pid(),
                        namespace(clusterState),
                        status.state().text(),
                        status.lineage().map(LineageId::text).orElse(""),
                        status.receivedRevision(),
                        Math.max(
                                status.archivedRevision(),
                                earlier.map(ArchiverHeartbeat::archivedRevision).orElse(0L)),
                        status.clusterRevision(),
                        status.currentAsOf()
                                .or(() -> earlier.flatMap(ArchiverHeartbeat::currentAsOf)),
                        status.spooledSegments(),
                        status.spooledBytes(),
                        status.usersChanged(),
                        problem));
    }

    /// Records that the archiver could not start, preserving the last known progress.
    public static void writeFailure(StoredClusterState clusterState, String problem, Instant now)
            throws IOException {
        var last = read(clusterState);
        write(
                clusterState,
                new ArchiverHeartbeat(
                        FORMAT,
                        now,
                        ProcessHandle.current().pid(),
                        namespace(clusterState),
                        "failed",
                        last.map(ArchiverHeartbeat::lineage).orElse(""),
                        last.map(ArchiverHeartbeat::receivedRevision).orElse(0L),
                        last.map(ArchiverHeartbeat::archivedRevision).orElse(0L),
                        last.map(ArchiverHeartbeat::clusterRevision).orElse(0L),
                        last.flatMap(ArchiverHeartbeat::currentAsOf),
                        last.map(ArchiverHeartbeat::spooledSegments).orElse(0),
                        last.map(ArchiverHeartbeat::spooledBytes).orElse(0L),
                        last.map(ArchiverHeartbeat::usersChanged).orElse(false),
                        problem));
    }

    /// Returns empty if no archiver has run here or the file is corrupt.
    public static Optional<ArchiverHeartbeat> read(StoredClusterState clusterState)
            throws IOException {
        return file(clusterState).readIfValid();
    }

    /// Returns the lineage that is archived, or empty if the archiver has not found it yet.
    public Optional<LineageId> lineageId() {
        return LineageId.parse(lineage);
    }

    public boolean isOf(LineageId archived) {
        return lineage.equals(archived.text());
    }

    /// Returns whether the archiver is still running. For a process in another PID namespace, only
    /// the age of the heartbeat can be checked.
    public boolean running(Instant now) {
        return !state.equals(ArchiverStatus.State.STOPPED.text())
                && !state.equals("failed")
                && at.plus(FRESH).isAfter(now)
                && (!(namespace.equals(ProcessStart.namespace()) || namespace.equals(withMachine()))
                        || ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent());
    }

    /// Returns whether the archiver follows this lineage without a problem.
    public static boolean follows(StoredClusterState clusterState, LineageId lineage, Instant now)
            throws IOException {
        return read(clusterState)
                .filter(last -> last.running(now) && last.problem.isEmpty())
                .filter(last -> last.state.equals(ArchiverStatus.State.STREAMING.text()))
                .filter(last -> last.isOf(lineage))
                .isPresent();
    }

    private static String namespace(StoredClusterState clusterState) {
        return clusterState.store().shared() ? withMachine() : ProcessStart.namespace();
    }

    /// Returns this process's PID namespace, qualified with the host name. The initial PID
    /// namespace has the same name on every machine.
    private static String withMachine() {
        return Holder.thisMachine() + "/" + ProcessStart.namespace();
    }

    /// Returns whether a problem, usually with the store, keeps the archiver from starting its
    /// watch. Revisions that etcd compacts in the meantime cannot be archived.
    public boolean stuck() {
        return spoolFull() || (NOT_WATCHING.contains(state) && !problem.isEmpty());
    }

    /// Returns whether the archiver receives no changes, because the spool has no room for them.
    public boolean spoolFull() {
        return state.equals(ArchiverStatus.State.SPOOL_FULL.text());
    }

    private static void write(StoredClusterState clusterState, ArchiverHeartbeat heartbeat)
            throws IOException {
        file(clusterState).write(heartbeat, StateStore.Durability.NONE);
    }

    private static StateRecord<ArchiverHeartbeat> file(StoredClusterState clusterState) {
        return clusterState.record("archiver.json", ArchiverHeartbeat.class);
    }
}
