package dev.quorate.manager.etcd;

import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.EtcdVersion;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// A client for etcd's cluster and maintenance APIs. Each call goes only to the given endpoint and
/// has a deadline.
public interface Etcd extends AutoCloseable {
    /// Probes a member. Failures are part of the result and are not thrown. The checks (status with
    /// alarms, a linearizable read, a serializable read) run concurrently, so a frozen member
    /// delays the caller by only one deadline.
    EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException;

    /// Returns whether this machine is so short of processor time that a timeout may be its own
    /// fault.
    default boolean machineOverloaded() {
        return false;
    }

    /// Lists the members. Linearizable listing exists since 3.5; 3.4 always answers from its local
    /// state. `barrier` therefore first makes a linearizable read on the same member, which brings
    /// that state up to date.
    ///
    /// @param barrier whether the list must reflect everything committed before the call
    MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Changes membership or leadership. The request is never retried: if the response is lost, the
    /// outcome is [ChangeOutcome.Unknown] and the caller must check the member list.
    ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline)
            throws InterruptedException;

    /// Calls HashKV at a revision. This blocks writes on that member while it runs (measured: 1 s
    /// for 714 MB).
    ///
    /// @param revision at least 1, so that the hashes of several members can be compared; or 0 for
    ///   the latest revision of a cluster without writes, because etcd before 3.4.27 and 3.5.10
    ///   cannot hash at the compact revision
    /// @param deadline for an empty database; the client adds time for the member's database size
    MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Streams a snapshot of this member, including etcd's trailing SHA-256, into `sink`. Fails if
    /// no bytes arrive for `idleDeadline`.
    ///
    /// @return the number of bytes written
    long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline)
            throws EtcdException, IOException, InterruptedException;

    /// Sends a maintenance request and waits until the member has finished it. Repeating a request
    /// is harmless.
    ///
    /// @param deadline for an empty database, as for [#hash]
    void maintain(Endpoint endpoint, Maintenance request, Duration deadline)
            throws EtcdException, InterruptedException;

    /// Reads the cluster version as one member of a managed cluster knows it.
    default ClusterVersion clusterVersion(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        throw new EtcdException(
                EtcdException.Kind.UNSUPPORTED, "this client cannot read the cluster version");
    }

    /// Counts the keys at a revision on any of these members.
    default long countKeys(List<Endpoint> members, long revision, Duration deadline)
            throws EtcdException, IOException, InterruptedException {
        throw new EtcdException(EtcdException.Kind.UNSUPPORTED, "this client cannot read keys");
    }

    /// Returns the certificate that a client port or a peer port serves, without verifying it.
    default X509Certificate servedCertificate(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        throw new EtcdException(
                EtcdException.Kind.UNSUPPORTED, "this client cannot read certificates");
    }

    /// Checks that a process responds at a peer URL. A response says nothing about its health or
    /// its cluster.
    default void pingPeer(URI peerUrl, Duration deadline)
            throws EtcdException, InterruptedException {
        throw new EtcdException(
                EtcdException.Kind.UNSUPPORTED, "this client cannot reach peer URLs");
    }

    /// Reads the metrics that a member serves at its client port.
    default MemberMetrics metrics(Endpoint endpoint, Duration deadline) throws EtcdException {
        throw new EtcdException(EtcdException.Kind.UNSUPPORTED, "this client cannot read metrics");
    }

    /// Asks a member of etcd 3.4 or 3.5 whether it has keys of the v2 API.
    default V2Store v2Store(Endpoint endpoint, Duration deadline) throws EtcdException {
        throw new EtcdException(EtcdException.Kind.UNSUPPORTED, "this client cannot read v2 keys");
    }

    /// Returns a client with the same credentials and its own connections. The caller closes it.
    default WatchClient newWatchClient() {
        throw new UnsupportedOperationException("this client cannot watch");
    }

    /// Opens a client that uses any reachable one of the endpoints. The caller closes it.
    ///
    /// @param deadline for each call
    default KeyClient newKeyClient(List<Endpoint> endpoints, Duration deadline)
            throws EtcdException {
        throw new UnsupportedOperationException("this client cannot write keys");
    }

    @Override
    void close();

    /// A request that frees database space.
    sealed interface Maintenance {
        /// Compacts the whole cluster, unless that was already done, and waits until this member
        /// has freed the pages.
        record Compact(long revision) implements Maintenance {}

        /// Rewrites this member's database file. The member serves nothing in the meantime.
        record Defragment() implements Maintenance {}

        /// Disarms the NOSPACE alarm that a member has raised.
        record DisarmNoSpace(MemberId member) implements Maintenance {}
    }

    /// A change of membership or leadership.
    sealed interface MembershipChange {
        record AddLearner(String peerUrl) implements MembershipChange {}

        record Remove(MemberId member) implements MembershipChange {}

        record Promote(MemberId learner) implements MembershipChange {}

        record MoveLeader(MemberId target) implements MembershipChange {}

        /// Allows members of the previous minor version.
        ///
        /// @param target empty to cancel the downgrade
        record Downgrade(Optional<EtcdVersion> target) implements MembershipChange {}
    }

    /// The outcome of a [MembershipChange].
    sealed interface ChangeOutcome {
        /// The change is committed. `member` is the ID of the added member, or the ID in the
        /// request.
        record Done(MemberId member) implements ChangeOutcome {}

        /// The change definitely did not happen: etcd refused it, or the request was never sent.
        ///
        /// @param message the endpoint, the request and etcd's error text
        record Refused(Refusal kind, String message) implements ChangeOutcome {}

        /// The response was lost or late, so the change may or may not have happened.
        record Unknown(String message) implements ChangeOutcome {}
    }

    /// The kinds of refusal that callers handle differently (`api/v3rpc/rpctypes/error.go`).
    enum Refusal {
        /// The learner has not caught up yet. etcd also returns this for a learner that was just
        /// promoted, so check the member list before waiting.
        LEARNER_NOT_READY,
        /// The contacted member is connected to too few voters.
        UNHEALTHY,
        /// A learner already exists.
        TOO_MANY_LEARNERS,
        /// A member with this peer URL already exists.
        PEER_URL_EXISTS,
        /// No member has this ID, because it was already removed.
        MEMBER_NOT_FOUND,
        /// The contacted member is not the leader, or has no leader.
        NO_LEADER,
        /// The request was never sent: the connection was refused or timed out, or the TLS
        /// handshake failed. It is safe to try another member immediately.
        NOT_SENT,
        /// Authentication is enabled and Quorate's user lacks the permission.
        DENIED,
        OTHER
    }
}
