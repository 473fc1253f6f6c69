package dev.quorate.manager.host;

import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.util.List;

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

    /// Releases the connections. Members keep running.
    @Override
    default void close() {}
}
