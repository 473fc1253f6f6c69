package dev.quorate.manager.etcd;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;

/// A client for watching a cluster, with the related lease, revision and auth queries. It has its
/// own connections, so that a long-running stream does not slow down health probes.
public interface WatchClient extends AutoCloseable {
    /// Opens a watch on the whole key space and waits until etcd confirms it. Messages received in
    /// the meantime are queued for [WatchStream#next].
    ///
    /// @param startRevision the first revision to receive, at least 1
    WatchStream watch(Endpoint endpoint, long startRevision, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Returns the cluster's revision from a linearizable read. Every later revision was committed
    /// after this call began.
    StoreRevision revision(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Returns whether a revision is readable: the cluster has reached it and has not compacted
    /// past it.
    boolean readable(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Returns the granted TTL of a lease in seconds, or empty if the lease does not exist.
    OptionalLong grantedSeconds(Endpoint endpoint, long lease, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Returns all leases, with or without keys, that were granted before this call began and still
    /// exist.
    Set<Long> leases(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Returns the authentication status, or [AuthState#UNKNOWN] before 3.5, which does not report
    /// it.
    AuthState auth(Endpoint endpoint, Duration deadline) throws EtcdException, InterruptedException;

    @Override
    void close();

    /// @param clusterId the ID of the responding cluster
    record StoreRevision(long clusterId, long revision) {}

    /// @param revision incremented by each change to users and roles; -1 if unknown
    record AuthState(boolean enabled, long revision) {
        public static final AuthState UNKNOWN = new AuthState(false, -1);
    }
}
