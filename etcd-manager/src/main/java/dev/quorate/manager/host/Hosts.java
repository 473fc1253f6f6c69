package dev.quorate.manager.host;

import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The hosts of one cluster: the operations that plan steps use, and those of other commands.
public interface Hosts extends Host, AutoCloseable {
    @Override
    default Hosts fenced(Fence lock) {
        return this;
    }

    /// Returns the last lines of the member's log, newest last, with control characters replaced by
    /// `?`.
    ///
    /// @param linesMax at least 1; fewer lines are returned if they are very long
    List<String> log(HostSpec host, int linesMax) throws IOException;

    /// Rotates the log of a running member if it is too large. Only one process at a time may call
    /// this.
    void rotateLog(HostSpec host) throws IOException;

    /// Lists the member's quarantined data, oldest first.
    List<QuarantinedData> listQuarantined(HostSpec host) throws IOException;

    /// Permanently deletes quarantined data.
    ///
    /// @param name as returned by [QuarantinedData#name()]
    /// @throws dev.quorate.OperatorException if there is no such directory, or etcd is running on
    ///   it
    void purgeQuarantined(HostSpec host, String name) throws IOException;

    /// Copies the member's data to this machine. A running member's copy may be inconsistent unless
    /// it is idle.
    ///
    /// @param quarantined the name of the quarantine directory to copy from instead
    /// @param target becomes the copy of `member`; only its parent exists
    void copyData(HostSpec host, Optional<String> quarantined, Path target) throws IOException;

    /// Transfers restored data while the old member still runs, so that a later [#installData] with
    /// the same path only renames it.
    default void stageData(HostSpec host, Path preparedMember) throws IOException {}

    /// Deletes the data that [#stageData] has transferred, if it was not installed.
    default void discardStaged(HostSpec host) throws IOException {}

    /// Makes sure that the host has this etcd, so that a later start does not have to transfer it.
    default void install(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {}

    /// Runs `etcdutl check v2store` on the data directory. It only reads, so the member may be
    /// running.
    ///
    /// @param binaries etcd 3.5.32 or a later 3.5 release
    /// @return the tool's error; empty if the member has no v2 data
    Optional<String> checkV2Store(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException;

    /// Releases the connections. Members keep running.
    @Override
    default void close() {}
}
