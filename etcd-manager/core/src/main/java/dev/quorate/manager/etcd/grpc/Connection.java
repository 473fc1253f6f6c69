package dev.quorate.manager.etcd.grpc;

import dev.quorate.Waiting;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.ClientCalls;

/// One connection to a member, with its authentication token.
///
/// The token must not outlive the connection. A simple token contains a Raft index, and a restored
/// member would block each call until it reaches that index (`server/auth/simple_token.go`).
final class Connection {
    private final ManagedChannel transport;
    private final PasswordLogin login;
    private volatile boolean used;

    Connection(ManagedChannel transport, PasswordLogin login) {
        this.transport = transport;
        this.login = login;
        transport.notifyWhenStateChanged(ConnectivityState.IDLE, () -> used = true);
    }

    /// Returns whether the connection has failed or was closed by the member.
    boolean isLost() {
        // Read first: a new channel is also idle.
        var wasUsed = used;
        var state = transport.getState(false);
        return state == ConnectivityState.TRANSIENT_FAILURE
                || (wasUsed && state == ConnectivityState.IDLE);
    }

    /// Returns a channel that sends the current token. Use it within [PasswordLogin#run].
    Channel channel() {
        return ClientInterceptors.intercept(transport, login);
    }

    /// Returns a channel that sends no token.
    Channel anonymous() {
        return transport;
    }

    PasswordLogin login() {
        return login;
    }

    void logIn(CallOptions options) throws StatusException, InterruptedException {
        login.logIn(transport, options);
    }

    /// Makes one blocking call, and logs in if etcd requires it.
    <RequestT, ResponseT> ResponseT call(
            MethodDescriptor<RequestT, ResponseT> method, RequestT request, CallOptions options)
            throws StatusException, InterruptedException {
        return login.run(options, () -> send(channel(), method, request, options));
    }

    static <RequestT, ResponseT> ResponseT send(
            Channel channel,
            MethodDescriptor<RequestT, ResponseT> method,
            RequestT request,
            CallOptions options)
            throws StatusException, InterruptedException {
        try (var _ = Waiting.on("etcd at " + channel.authority())) {
            return ClientCalls.blockingV2UnaryCall(channel, method, options, request);
        } catch (StatusException e) {
            // gRPC reports an interrupt as a canceled call and leaves the interrupt flag set.
            if (e.getStatus().getCode() == Status.Code.CANCELLED && Thread.interrupted()) {
                throw new InterruptedException();
            }
            throw e;
        }
    }

    /// Cancels all calls.
    void close() {
        transport.shutdownNow();
    }
}
