package dev.quorate.manager.etcd.grpc;

import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.spec.AdoptedAccess.Login;

import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.MetadataUtils;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/// Adds etcd's authentication token to the calls of one connection, and renews the token.
///
/// It logs in only after etcd has denied a call. A login costs a bcrypt hash and needs quorum
/// (`server/etcdserver/v3_server.go`, Authenticate), while some calls work without both.
final class PasswordLogin implements ClientInterceptor {
    static final String TIMED_OUT = "login timed out; etcd checks passwords only with quorum";

    private static final Metadata.Key<String> TOKEN =
            Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    /// The minimum time between logins with a password that etcd has rejected.
    private static final Duration BACKOFF = Duration.ofSeconds(5);

    private final Optional<Login> login;
    private final Supplier<List<Channel>> others;
    private final ReentrantLock lock = new ReentrantLock();
    private volatile String token = "";

    /// Whether another member has issued the token.
    private volatile boolean borrowed;

    private @Nullable Rejection rejection;

    /// The channel of the latest call, because jetcd does not expose its channel.
    private volatile @Nullable Channel channel;

    /// @param login empty to pass all calls through unchanged
    PasswordLogin(Optional<Login> login) {
        this(login, List::of);
    }

    /// @param others the channels to the other members, at which a learner's client logs in
    PasswordLogin(Optional<Login> login, Supplier<List<Channel>> others) {
        this.login = login;
        this.others = others;
    }

    /// A call that can be repeated if etcd denies it.
    interface Attempt<T, E extends Exception> {
        T run() throws StatusException, InterruptedException, E;
    }

    private record Rejection(int passwordHash, Status status, Deadline until) {}

    boolean hasToken() {
        return !token.isEmpty();
    }

    boolean isConfigured() {
        return login.isPresent();
    }

    @Override
    public <RequestT, ResponseT> ClientCall<RequestT, ResponseT> interceptCall(
            MethodDescriptor<RequestT, ResponseT> method, CallOptions options, Channel next) {
        channel = next;
        var current = token;
        if (current.isEmpty()) {
            return next.newCall(method, options);
        }
        var headers = new Metadata();
        headers.put(TOKEN, current);
        return MetadataUtils.newAttachHeadersInterceptor(headers)
                .interceptCall(method, options, next);
    }

    /// Runs a call. If etcd denies it for lack of a valid token, logs in and runs it once more.
    ///
    /// @param options has the deadline for the login
    <T, E extends Exception> T run(CallOptions options, Attempt<T, E> attempt)
            throws StatusException, InterruptedException, E {
        var sent = token;
        try {
            return attempt.run();
        } catch (StatusException e) {
            // Without a token, etcd takes the user from the client certificate.
            var needsLogin =
                    GrpcFailures.isStaleToken(e.getStatus())
                            || (sent.isEmpty() && GrpcFailures.isDeniedByServer(e.getStatus()));
            if (login.isEmpty() || !needsLogin) {
                throw e;
            }
        }
        renew(sent, Objects.requireNonNull(channel), options);
        try {
            return attempt.run();
        } catch (StatusException e) {
            // A learner misses a login that precedes its snapshot. The voter has accepted the
            // password.
            if (borrowed && GrpcFailures.isStaleToken(e.getStatus())) {
                throw Status.UNAVAILABLE
                        .withDescription("the learner does not know the login yet")
                        .asException();
            }
            throw e;
        }
    }

    /// Logs in now, unless there is a token or no user.
    void logIn(Channel to, CallOptions options) throws StatusException, InterruptedException {
        if (login.isPresent()) {
            renew("", to, options);
        }
    }

    private void renew(String stale, Channel to, CallOptions options)
            throws StatusException, InterruptedException {
        var deadline = Objects.requireNonNull(options.getDeadline());
        if (!lock.tryLock(deadline.timeRemaining(TimeUnit.NANOSECONDS), TimeUnit.NANOSECONDS)) {
            throw Status.UNAVAILABLE.withDescription(TIMED_OUT).asException();
        }
        try {
            // A concurrent call may have renewed the token already.
            if (token.equals(stale)) {
                token = authenticateAnywhere(to, options);
            }
        } finally {
            lock.unlock();
        }
    }

    /// A learner demands a token for its status, but issues none (`isRPCSupportedForLearner` in
    /// `server/etcdserver/api/v3rpc/util.go`, 3.5). Every member accepts the token of another.
    private String authenticateAnywhere(Channel to, CallOptions options)
            throws StatusException, InterruptedException {
        try {
            String own = authenticate(login.orElseThrow(), to, options);
            borrowed = false;
            return own;
        } catch (StatusException refused) {
            if (!GrpcFailures.errorText(refused.getStatus())
                    .endsWith("rpc not supported for learner")) {
                throw refused;
            }
            borrowed = true;
            for (Channel other : others.get()) {
                try {
                    return authenticate(login.orElseThrow(), other, options);
                } catch (StatusException failed) {
                    refused.addSuppressed(failed);
                }
            }
            throw refused;
        }
    }

    /// @return the token; empty if authentication is disabled
    private String authenticate(Login as, Channel to, CallOptions options)
            throws StatusException, InterruptedException {
        var password = password(as);
        if (rejection != null
                && rejection.passwordHash() == password.hashCode()
                && !rejection.until().isExpired()) {
            throw rejection.status().asException();
        }
        var request = AuthenticateRequest.newBuilder().setName(as.user()).setPassword(password);
        try {
            return Connection.send(to, AuthGrpc.getAuthenticateMethod(), request.build(), options)
                    .getToken();
        } catch (StatusException e) {
            var text = GrpcFailures.errorText(e.getStatus());
            if (text.endsWith("authentication is not enabled")) {
                return "";
            }
            if (text.contains("authentication failed")) {
                var status =
                        Status.PERMISSION_DENIED.withDescription(
                                "cannot log in as user %s: %s%s"
                                        .formatted(
                                                as.user(),
                                                text,
                                                ClientCredentials.hintAfterRejection(
                                                        as, password)));
                var until = Deadline.after(BACKOFF.toNanos(), TimeUnit.NANOSECONDS);
                rejection = new Rejection(password.hashCode(), status, until);
                throw status.asException();
            }
            // etcd can report the client's deadline first, with code UNKNOWN.
            var timedOut =
                    GrpcFailures.kind(e.getStatus()) == EtcdException.Kind.DEADLINE
                            || text.equals("context deadline exceeded");
            throw timedOut ? Status.UNAVAILABLE.withDescription(TIMED_OUT).asException() : e;
        }
    }

    private static String password(Login as) throws StatusException {
        try {
            return ClientCredentials.readPassword(as);
        } catch (IOException e) {
            throw Status.PERMISSION_DENIED
                    .withDescription(ClientCredentials.whyUnreadable(as, e))
                    .asException();
        }
    }
}
