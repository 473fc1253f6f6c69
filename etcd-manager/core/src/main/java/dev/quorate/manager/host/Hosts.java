package dev.quorate.manager.host;

import dev.quorate.Problem;
import dev.quorate.manager.release.EtcdBinaries;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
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

    /// Permanently deletes quarantined data.
    ///
    /// @param name as returned by [QuarantinedData#name()]
    /// @throws dev.quorate.OperatorException if there is no such directory, or etcd is running on
    ///   it
    void purgeQuarantined(HostSpec host, String name) throws IOException;

    /// Makes sure that the host has this etcd, so that a later start does not have to transfer it.
    default void install(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException {}

    /// Runs `etcdutl check v2store` on the data directory. It only reads, so the member may be
    /// running.
    ///
    /// @param binaries etcd 3.5.32 or a later 3.5 release
    /// @return the tool's error; empty if the member has no v2 data
    Optional<Problem> checkV2Store(HostSpec host, EtcdBinaries binaries)
            throws IOException, InterruptedException;

    /// Releases the connections. Members keep running.
    @Override
    default void close() {}
}
