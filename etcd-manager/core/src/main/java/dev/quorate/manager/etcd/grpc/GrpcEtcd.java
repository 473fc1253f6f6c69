package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;

import dev.quorate.ProcessorTime;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EndpointProbe;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.KeyClient;
import dev.quorate.manager.etcd.MemberHash;
import dev.quorate.manager.etcd.MemberList;
import dev.quorate.manager.etcd.MemberMetrics;
import dev.quorate.manager.etcd.V2Store;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.proto.AlarmRequest;
import dev.quorate.manager.etcd.proto.AlarmType;
import dev.quorate.manager.etcd.proto.ClusterGrpc;
import dev.quorate.manager.etcd.proto.CompactionRequest;
import dev.quorate.manager.etcd.proto.DefragmentRequest;
import dev.quorate.manager.etcd.proto.HashKVRequest;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.MaintenanceGrpc;
import dev.quorate.manager.etcd.proto.MemberAddRequest;
import dev.quorate.manager.etcd.proto.MemberListRequest;
import dev.quorate.manager.etcd.proto.MemberPromoteRequest;
import dev.quorate.manager.etcd.proto.MemberRemoveRequest;
import dev.quorate.manager.etcd.proto.MoveLeaderRequest;
import dev.quorate.manager.etcd.proto.RangeRequest;
import dev.quorate.manager.etcd.proto.StatusRequest;
import dev.quorate.manager.etcd.proto.StatusResponse;
import dev.quorate.manager.spec.value.ClusterVersion;
import dev.quorate.manager.spec.value.MemberId;

import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.StatusException;

import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/// Implements [Etcd] over gRPC, with one connection per endpoint. Calls do not wait for a member to
/// become ready, and are repeated only after a login.
public final class GrpcEtcd implements Etcd {
    /// The time that etcd may take to walk through one GiB of its database. bbolt turns read-ahead
    /// off (`bolt_unix.go`, MADV_RANDOM), so each page that is not cached is one read from the
    /// disk. This allows about 1 ms for each, as on a network volume. A cached GiB takes 1.5s.
    private static final Duration SCAN_PER_GIB = Duration.ofMinutes(5);

    private final ChannelPool channels;
    private final ClientCredentials credentials;

    public GrpcEtcd(ClientCredentials credentials) {
        this.channels = new ChannelPool(credentials);
        this.credentials = credentials;
    }

    /// Initializes gRPC, Netty and TLS, so that the first call is fast. Opens no connection.
    public static void preload() {
        Http2Tls.preload();
        // A new channel connects only for its first call.
        var plain =
                new ClientCredentials(false, Optional.empty(), Optional.empty(), Optional.empty());
        try (var channels = new ChannelPool(plain)) {
            var _ = channels.to(new Endpoint("127.0.0.1", 1));
        } catch (EtcdException impossible) {
            throw new IllegalStateException(impossible);
        }
        var _ = MaintenanceGrpc.getStatusMethod();
        var _ = KVGrpc.getRangeMethod();
    }

    @Override
    public EndpointProbe probe(Endpoint endpoint, Duration deadline) throws InterruptedException {
        try {
            var probe = new ProbeCalls(endpoint, deadline).run(channels.to(endpoint));
            // gRPC reports most TLS refusals only as a closed connection.
            if (probe.kind() == EtcdException.Kind.UNREACHABLE
                    && probe.status().isEmpty()
                    && !probe.problem().matches(".*(refused|No route|unreachable).*")) {
                channels.credentials().requireHandshake(endpoint, deadline);
            }
            return probe;
        } catch (EtcdException e) {
            return EndpointProbe.unanswered(GrpcFailures.reason(e), e.kind());
        }
    }

    @Override
    public boolean machineOverloaded() {
        return ProcessorTime.SYSTEM.starved();
    }

    @Override
    public MemberList members(Endpoint endpoint, boolean barrier, Duration deadline)
            throws EtcdException, InterruptedException {
        var options = within(deadline);
        var connection = channels.to(endpoint);
        try {
            if (barrier) {
                readThroughQuorum(connection, options);
            }
            var request = MemberListRequest.newBuilder().setLinearizable(barrier).build();
            return ResponseMapper.members(
                    connection.call(ClusterGrpc.getMemberListMethod(), request, options), barrier);
        } catch (StatusException e) {
            throw GrpcFailures.of(endpoint, "member list", deadline, e);
        }
    }

    /// Performs a linearizable read. "Permission denied" counts as success, because etcd checks
    /// permissions after the read has passed the quorum.
    private static void readThroughQuorum(Connection connection, CallOptions options)
            throws StatusException, InterruptedException {
        try {
            connection.call(KVGrpc.getRangeMethod(), read(false), options);
        } catch (StatusException e) {
            if (!GrpcFailures.isDeniedByServer(e.getStatus())) {
                throw e;
            }
        }
    }

    @Override
    public ChangeOutcome change(Endpoint endpoint, MembershipChange change, Duration deadline)
            throws InterruptedException {
        var sent = new SendTracker();
        var options = within(deadline).withStreamTracerFactory(sent);
        try {
            return new ChangeOutcome.Done(execute(channels.to(endpoint), change, options));
        } catch (EtcdException e) {
            return new ChangeOutcome.Refused(Refusal.NOT_SENT, GrpcFailures.reason(e));
        } catch (StatusException e) {
            return MembershipErrors.ofFailure(endpoint, name(change), deadline, e, sent.any());
        }
    }

    private static String name(MembershipChange change) {
        return switch (change) {
            case MembershipChange.AddLearner(var peerUrl) -> "adding " + peerUrl + " as a learner";
            case MembershipChange.Remove(var member) -> "removing " + member;
            case MembershipChange.Promote(var learner) -> "promoting " + learner;
            case MembershipChange.MoveLeader(var target) -> "transferring leadership to " + target;
            case MembershipChange.Downgrade(var target) ->
                    target.isPresent() ? "enabling the downgrade" : "canceling the downgrade";
        };
    }

    private static MemberId execute(
            Connection connection, MembershipChange change, CallOptions options)
            throws StatusException, InterruptedException {
        return switch (change) {
            case MembershipChange.AddLearner(var peerUrl) -> {
                var request =
                        MemberAddRequest.newBuilder()
                                .addPeerURLs(peerUrl)
                                .setIsLearner(true)
                                .build();
                var added = connection.call(ClusterGrpc.getMemberAddMethod(), request, options);
                yield new MemberId(added.getMember().getID());
            }
            case MembershipChange.Remove(var member) -> {
                var request = MemberRemoveRequest.newBuilder().setID(member.value()).build();
                connection.call(ClusterGrpc.getMemberRemoveMethod(), request, options);
                yield member;
            }
            case MembershipChange.Promote(var learner) -> {
                var request = MemberPromoteRequest.newBuilder().setID(learner.value()).build();
                connection.call(ClusterGrpc.getMemberPromoteMethod(), request, options);
                yield learner;
            }
            case MembershipChange.MoveLeader(var target) -> {
                var request = MoveLeaderRequest.newBuilder().setTargetID(target.value()).build();
                connection.call(MaintenanceGrpc.getMoveLeaderMethod(), request, options);
                yield target;
            }
            case MembershipChange.Downgrade(var target) -> {
                VersionCalls.downgrade(connection, target, options);
                yield MemberId.NONE;
            }
        };
    }

    @Override
    public ClusterVersion clusterVersion(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        return VersionCalls.read(endpoint, channels.to(endpoint), credentials, deadline);
    }

    @Override
    public MemberHash hash(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException, InterruptedException {
        if (revision < 0) {
            throw new IllegalArgumentException("invalid HashKV revision: " + revision);
        }
        var request = HashKVRequest.newBuilder().setRevision(revision).build();
        // etcd rejects a future revision before it reads any data.
        boolean future = revision == Long.MAX_VALUE;
        Connection connection = channels.to(endpoint);
        Duration limit = deadline;
        try {
            if (!future) {
                limit = withScanTime(connection, deadline);
            }
            var response =
                    connection.call(MaintenanceGrpc.getHashKVMethod(), request, within(limit));
            return ResponseMapper.hash(response, revision);
        } catch (StatusException e) {
            String call = future ? "HashKV" : "HashKV at revision " + revision;
            throw GrpcFailures.of(endpoint, call, limit, e);
        }
    }

    /// Extends a deadline by the time that the member may take to read its whole database. The
    /// keep-alive still ends a call to a dead or frozen member within seconds.
    private static Duration withScanTime(Connection connection, Duration deadline)
            throws StatusException, InterruptedException {
        StatusResponse status =
                connection.call(
                        MaintenanceGrpc.getStatusMethod(),
                        StatusRequest.getDefaultInstance(),
                        within(deadline));
        long mebibytes = status.getDbSize() >> 20;
        return deadline.plus(SCAN_PER_GIB.multipliedBy(mebibytes).dividedBy(1024));
    }

    @Override
    public void maintain(Endpoint endpoint, Maintenance request, Duration deadline)
            throws EtcdException, InterruptedException {
        var connection = channels.to(endpoint);
        Duration limit = deadline;
        try {
            if (!(request instanceof Maintenance.DisarmNoSpace)) {
                limit = withScanTime(connection, deadline);
            }
            var options = within(limit);
            switch (request) {
                case Maintenance.Compact(var revision) ->
                        connection.call(
                                KVGrpc.getCompactMethod(),
                                CompactionRequest.newBuilder()
                                        .setRevision(revision)
                                        .setPhysical(true)
                                        .build(),
                                options);
                case Maintenance.Defragment() ->
                        connection.call(
                                MaintenanceGrpc.getDefragmentMethod(),
                                DefragmentRequest.getDefaultInstance(),
                                options);
                case Maintenance.DisarmNoSpace(var member) ->
                        connection.call(
                                MaintenanceGrpc.getAlarmMethod(),
                                AlarmRequest.newBuilder()
                                        .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                        .setAlarm(AlarmType.NOSPACE)
                                        .setMemberID(member.value())
                                        .build(),
                                options);
            }
        } catch (StatusException e) {
            // etcd reports this only after earlier compactions have finished (`mvcc/kvstore.go`,
            // compactBarrier).
            if (!GrpcFailures.errorText(e.getStatus())
                    .endsWith("required revision has been compacted")) {
                throw GrpcFailures.of(endpoint, "maintenance request", limit, e);
            }
        }
    }

    @Override
    public long snapshot(Endpoint endpoint, OutputStream sink, Duration idleDeadline)
            throws EtcdException, IOException, InterruptedException {
        return new SnapshotStream(endpoint, idleDeadline).copy(channels.to(endpoint), sink);
    }

    /// Checks the password now. Other calls log in only when etcd denies them. Does nothing without
    /// a user, or if authentication is disabled.
    ///
    /// @throws EtcdException of kind `DENIED` if etcd rejects the password
    public void logIn(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        try {
            channels.to(endpoint).logIn(within(deadline));
        } catch (StatusException e) {
            throw GrpcFailures.of(endpoint, "authentication", deadline, e);
        }
    }

    @Override
    public void close() {
        channels.close();
    }

    static CallOptions within(Duration deadline) {
        return CallOptions.DEFAULT.withDeadline(
                Deadline.after(deadline.toNanos(), TimeUnit.NANOSECONDS));
    }

    /// Builds a read that transfers no data: it counts an unused key.
    static RangeRequest read(boolean serializable) {
        return RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(new byte[1]))
                .setCountOnly(true)
                .setSerializable(serializable)
                .build();
    }

    @Override
    public long countKeys(List<Endpoint> members, long revision, Duration deadline)
            throws EtcdException, IOException, InterruptedException {
        try (var client = KeyValueClient.of(members, credentials, deadline)) {
            return client.countAt(revision);
        }
    }

    @Override
    public X509Certificate servedCertificate(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        return new ListenerCalls(credentials, endpoint, deadline).certificate();
    }

    @Override
    public void pingPeer(URI peerUrl, Duration deadline)
            throws EtcdException, InterruptedException {
        var listener = new ListenerCalls(credentials, Endpoint.of(peerUrl), deadline);
        if (peerUrl.getScheme().equals("https")) {
            var _ = listener.certificate();
        } else {
            listener.requestVersion();
        }
    }

    @Override
    public MemberMetrics metrics(Endpoint endpoint, Duration deadline) throws EtcdException {
        return MemberMetrics.parse(
                new ListenerCalls(credentials, endpoint, deadline).get("/metrics"));
    }

    @Override
    public V2Store v2Store(Endpoint endpoint, Duration deadline) throws EtcdException {
        return new ListenerCalls(credentials, endpoint, deadline).v2Store();
    }

    @Override
    public WatchClient newWatchClient() {
        return new GrpcWatchClient(credentials);
    }

    @Override
    public KeyClient newKeyClient(List<Endpoint> endpoints, Duration deadline)
            throws EtcdException {
        return KeyValueClient.of(endpoints, credentials, deadline);
    }
}
