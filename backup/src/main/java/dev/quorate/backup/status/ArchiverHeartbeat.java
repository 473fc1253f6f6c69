package dev.quorate.backup.status;

import dev.quorate.backup.format.LineageId;
import dev.quorate.manager.host.local.ProcessStart;
import dev.quorate.manager.json.RecordFile;
import dev.quorate.manager.state.file.FileClusterState;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/// How far the archiver of a cluster was when it last said so, for other processes. It need not
/// survive a power cut: the store has what counts.
///
/// @param at when it was written
/// @param pid of the process that archives
/// @param namespace in which the pid counts; empty where an older program wrote it
/// @param state as [ArchiverStatus.State], in lower case; `failed` when it could not even begin
/// @param currentAsOf everything that was acknowledged before is in the store
/// @param usersChanged whether a change of users or roles is to have a snapshot yet; empty where an
///   older program wrote it
/// @param problem what keeps it from going on; empty when nothing does
public record ArchiverHeartbeat(
        int format,
        Instant at,
        long pid,
        Optional<String> namespace,
        String state,
        String lineage,
        long receivedRevision,
        long archivedRevision,
        long clusterRevision,
        Optional<Instant> currentAsOf,
        int spooledSegments,
        long spooledBytes,
        Optional<Boolean> usersChanged,
        String problem) {
    private static final int FORMAT = 1;

    /// It is written every few seconds; one that says nothing for so long does not run, or hangs.
    private static final Duration FRESH = Duration.ofSeconds(10);

    private static final Set<String> NOT_FOLLOWING =
            Set.of(ArchiverStatus.State.STARTING.text(), ArchiverStatus.State.TAKING_BASE.text());

    public static void write(FileClusterState home, ArchiverStatus status, Instant now)
            throws IOException {
        write(
                home,
                new ArchiverHeartbeat(
                        FORMAT,
                        now,
                        ProcessHandle.current().pid(),
                        Optional.of(ProcessStart.namespace()),
                        status.state().text(),
                        status.lineage().map(LineageId::text).orElse(""),
                        status.receivedRevision(),
                        status.archivedRevision(),
                        status.clusterRevision(),
                        status.currentAsOf(),
                        status.spooledSegments(),
                        status.spooledBytes(),
                        Optional.of(status.usersChanged()),
                        status.problem().orElse("")));
    }

    /// Says that no archiver could begin. What is known of the last one stays.
    public static void trouble(FileClusterState home, String problem, Instant now)
            throws IOException {
        var last = read(home);
        write(
                home,
                new ArchiverHeartbeat(
                        FORMAT,
                        now,
                        ProcessHandle.current().pid(),
                        Optional.of(ProcessStart.namespace()),
                        "failed",
                        last.map(ArchiverHeartbeat::lineage).orElse(""),
                        last.map(ArchiverHeartbeat::receivedRevision).orElse(0L),
                        last.map(ArchiverHeartbeat::archivedRevision).orElse(0L),
                        last.map(ArchiverHeartbeat::clusterRevision).orElse(0L),
                        last.flatMap(ArchiverHeartbeat::currentAsOf),
                        last.map(ArchiverHeartbeat::spooledSegments).orElse(0),
                        last.map(ArchiverHeartbeat::spooledBytes).orElse(0L),
                        last.flatMap(ArchiverHeartbeat::usersChanged),
                        problem));
    }

    /// Empty when nothing was archived from here, or the note cannot be read.
    public static Optional<ArchiverHeartbeat> read(FileClusterState home) throws IOException {
        return file(home).readIfValid();
    }

    /// Whether an archiver runs that this is from. Of one in another container nothing but the time
    /// tells.
    public boolean running(Instant now) {
        return !state.equals(ArchiverStatus.State.ENDED.text())
                && !state.equals("failed")
                && at.plus(FRESH).isAfter(now)
                && (namespace.filter(other -> !other.equals(ProcessStart.namespace())).isPresent()
                        || ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent());
    }

    /// Whether it follows no member, since it waits for what tells where to go on, mostly the
    /// store. What etcd compacts meanwhile is lost to the archive.
    public boolean stuck() {
        return NOT_FOLLOWING.contains(state) && !problem.isEmpty();
    }

    private static void write(FileClusterState home, ArchiverHeartbeat note) throws IOException {
        file(home).createDirectory().writeWithoutSync(note);
    }

    private static RecordFile<ArchiverHeartbeat> file(FileClusterState home) {
        return new RecordFile<>(
                home.directory().resolve("records").resolve("archiver.json"),
                ArchiverHeartbeat.class);
    }
}
