package dev.quorate.manager.etcd.grpc;

import com.google.protobuf.ByteString;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.WatchClient;
import dev.quorate.manager.etcd.WatchStream;
import dev.quorate.manager.etcd.proto.AuthGrpc;
import dev.quorate.manager.etcd.proto.AuthStatusRequest;
import dev.quorate.manager.etcd.proto.KVGrpc;
import dev.quorate.manager.etcd.proto.LeaseGrpc;
import dev.quorate.manager.etcd.proto.LeaseLeasesRequest;
import dev.quorate.manager.etcd.proto.LeaseStatus;
import dev.quorate.manager.etcd.proto.LeaseTimeToLiveRequest;
import dev.quorate.manager.etcd.proto.RangeRequest;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/// Implements [WatchClient] over gRPC, with one connection per endpoint. Calls are repeated only
/// after a login.
public final class GrpcWatchClient implements WatchClient {
    /// The TTL that etcd returns for an unknown lease (`lease/leasehttp/http.go`, `v3_server.go`).
    private static final long NO_SUCH_LEASE = -1;

    /// About 600,000 deletions with the default heap of the daemon.
    private static final int WHOLE_BYTES_MAX =
            (int) Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);

    private final int wholeBytesMax;
    private final int fragmentBytesMax;
    private final ChannelPool channels;
    private final AtomicBoolean fragmentsNeeded = new AtomicBoolean();

    public GrpcWatchClient(ClientCredentials credentials) {
        this(credentials, WHOLE_BYTES_MAX);
    }

    /// @param wholeBytesMax the size above which etcd must split a watch response into fragments
    public GrpcWatchClient(ClientCredentials credentials, int wholeBytesMax) {
        this(credentials, wholeBytesMax, ResponseLimit.INDIVISIBLE_BYTES);
    }

    /// @param fragmentBytesMax the size above which a fragment ends the watch with `TOO_LARGE`
    public GrpcWatchClient(ClientCredentials credentials, int wholeBytesMax, int fragmentBytesMax) {
        this.wholeBytesMax = wholeBytesMax;
        this.fragmentBytesMax = fragmentBytesMax;
        this.channels = new ChannelPool(credentials);
    }

    @Override
    public WatchStream watch(Endpoint endpoint, long startRevision, Duration deadline)
            throws EtcdException, InterruptedException {
        if (startRevision < 1) {
            throw new IllegalArgumentException("invalid start revision: " + startRevision);
        }
        var connection = channels.to(endpoint);
        try {
            return connection
                    .login()
                    .<WatchStream, EtcdException>run(
                            GrpcEtcd.within(deadline),
                            () -> open(endpoint, connection, startRevision, deadline));
        } catch (StatusException e) {
            throw GrpcFailures.of(endpoint, "watch", deadline, e);
        }
    }

    /// Opens a watch. etcd checks the authentication token only when it creates the watch, so the
    /// watch outlives its token.
    private WatchStream open(
            Endpoint endpoint, Connection connection, long startRevision, Duration deadline)
            throws EtcdException, StatusException, InterruptedException {
        var call =
                new WatchCall(
                        endpoint,
                        connection.channel(),
                        wholeBytesMax,
                        fragmentBytesMax,
                        fragmentsNeeded);
        var opened = false;
        try {
            var refusal = call.open(startRevision, deadline);
            // 3.4 reports an expired authentication token as "permission denied", so any refusal
            // leads to a login.
            if (refusal.isPresent() && connection.login().isConfigured()) {
                throw Status.UNAUTHENTICATED.withDescription(refusal.get().text()).asException();
            }
            opened = true;
            return call;
        } finally {
            if (!opened) {
                call.close();
            }
        }
    }

    @Override
    public StoreRevision revision(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        var header =
                send(
                                endpoint,
                                "linearizable read",
                                KVGrpc.getRangeMethod(),
                                GrpcEtcd.read(false),
                                deadline)
                        .getHeader();
        return new StoreRevision(header.getClusterId(), header.getRevision());
    }

    @Override
    public boolean readable(Endpoint endpoint, long revision, Duration deadline)
            throws EtcdException, InterruptedException {
        var request =
                RangeRequest.newBuilder()
                        .setKey(ByteString.copyFrom(new byte[1]))
                        .setCountOnly(true)
                        .setRevision(revision)
                        .build();
        try {
            send(
                    endpoint,
                    "read at revision " + revision,
                    KVGrpc.getRangeMethod(),
                    request,
                    deadline);
            return true;
        } catch (EtcdException e) {
            if (e.kind() == EtcdException.Kind.OUT_OF_RANGE) {
                return false;
            }
            throw e;
        }
    }

    @Override
    public OptionalLong grantedSeconds(Endpoint endpoint, long lease, Duration deadline)
            throws EtcdException, InterruptedException {
        var response =
                send(
                        endpoint,
                        "lease TTL request",
                        LeaseGrpc.getLeaseTimeToLiveMethod(),
                        LeaseTimeToLiveRequest.newBuilder().setID(lease).build(),
                        deadline);
        return response.getTTL() == NO_SUCH_LEASE || response.getGrantedTTL() <= 0
                ? OptionalLong.empty()
                : OptionalLong.of(response.getGrantedTTL());
    }

    @Override
    public Set<Long> leases(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        // A member lists leases from its local state. The linearizable read brings that up to date.
        revision(endpoint, deadline);
        var response =
                send(
                        endpoint,
                        "lease list",
                        LeaseGrpc.getLeaseLeasesMethod(),
                        LeaseLeasesRequest.getDefaultInstance(),
                        deadline);
        return response.getLeasesList().stream()
                .map(LeaseStatus::getID)
                .collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public AuthState auth(Endpoint endpoint, Duration deadline)
            throws EtcdException, InterruptedException {
        try {
            var response =
                    send(
                            endpoint,
                            "auth status",
                            AuthGrpc.getAuthStatusMethod(),
                            AuthStatusRequest.getDefaultInstance(),
                            deadline);
            return new AuthState(response.getEnabled(), response.getAuthRevision());
        } catch (EtcdException e) {
            if (e.kind() == EtcdException.Kind.UNSUPPORTED) {
                return AuthState.UNKNOWN;
            }
            throw e;
        }
    }

    private <RequestT, ResponseT> ResponseT send(
            Endpoint endpoint,
            String call,
            MethodDescriptor<RequestT, ResponseT> method,
            RequestT request,
            Duration deadline)
            throws EtcdException, InterruptedException {
        try {
            return channels.to(endpoint).call(method, request, GrpcEtcd.within(deadline));
        } catch (StatusException e) {
            throw GrpcFailures.of(endpoint, call, deadline, e);
        }
    }

    @Override
    public void close() {
        channels.close();
    }
}
