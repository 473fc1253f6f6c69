package dev.quorate.manager.etcd.grpc;

import dev.quorate.ErrorText;
import dev.quorate.ProcessorTime;
import dev.quorate.Text;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;

import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;

import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

import javax.net.ssl.SSLException;

/// Classifies a failed call by its gRPC status, etcd's error text and the underlying causes.
final class GrpcFailures {
    /// Netty reports a peer that disconnects during the handshake as a TLS failure.
    private static final String CLOSED_IN_HANDSHAKE = "Connection closed while SSL/TLS handshake";

    private static final int CAUSES_MAX = 16;

    private GrpcFailures() {}

    /// Builds the exception for a failed call.
    ///
    /// @param where one or more endpoints
    /// @param call the name of the request, for the message
    static EtcdException of(
            String where, String call, Duration deadline, Status status, Exception cause) {
        var kind = kind(status);
        return new EtcdException(kind, message(where, call, deadline, kind, status), cause);
    }

    static EtcdException of(
            Endpoint endpoint, String call, Duration deadline, StatusException failure) {
        return of(endpoint.toString(), call, deadline, failure.getStatus(), failure);
    }

    /// Returns whether etcd itself denied access. For a read, etcd checks this last, after the
    /// quorum or the store has responded (`server/etcdserver/v3_server.go`, Range). `etcdctl
    /// endpoint health` relies on the same order.
    static boolean isDeniedByServer(Status status) {
        var errorText = errorText(status);
        return errorText.equals("etcdserver: permission denied")
                || errorText.equals("etcdserver: user name is empty")
                || errorText.equals("etcdserver: user name not found")
                // Before 3.6, Maintenance calls use this prefix, with code UNKNOWN.
                || errorText.startsWith("auth: ");
    }

    /// Returns whether the authentication token has expired, or is older than a change to users or
    /// roles.
    static boolean isStaleToken(Status status) {
        var errorText = errorText(status);
        return status.getCode() == Status.Code.UNAUTHENTICATED
                || errorText.endsWith("invalid auth token")
                || errorText.endsWith("revision of auth store is old")
                || errorText.equals("auth: revision in header is old");
    }

    /// Returns whether etcd asks to repeat a request that had no effect. It reports "too many
    /// requests" before proposing a write, and "leader changed" only for reads and leases
    /// (`server/etcdserver/v3_server.go`, 3.5 to 3.7).
    static boolean asksForRetry(Status status) {
        var errorText = errorText(status);
        return errorText.equals("etcdserver: too many requests")
                || errorText.equals("etcdserver: leader changed");
    }

    static EtcdException.Kind kind(Status status) {
        var errorText = errorText(status);
        if (isDeniedByServer(status) || isStaleToken(status)) {
            return EtcdException.Kind.DENIED;
        }
        if (isTooLarge(status.getCode(), errorText)) {
            return EtcdException.Kind.TOO_LARGE;
        }
        return switch (status.getCode()) {
            case DEADLINE_EXCEEDED -> EtcdException.Kind.DEADLINE;
            case UNAUTHENTICATED, PERMISSION_DENIED -> EtcdException.Kind.DENIED;
            case OUT_OF_RANGE -> EtcdException.Kind.OUT_OF_RANGE;
            case UNIMPLEMENTED -> EtcdException.Kind.UNSUPPORTED;
            case UNAVAILABLE -> unavailable(status, errorText);
            case OK,
                    CANCELLED,
                    UNKNOWN,
                    INVALID_ARGUMENT,
                    NOT_FOUND,
                    ALREADY_EXISTS,
                    RESOURCE_EXHAUSTED,
                    FAILED_PRECONDITION,
                    ABORTED,
                    INTERNAL,
                    DATA_LOSS ->
                    EtcdException.Kind.OTHER;
        };
    }

    /// Recognizes `--max-txn-ops`, `--max-request-bytes`, and gRPC's limits on the server and on
    /// this client.
    private static boolean isTooLarge(Status.Code code, String errorText) {
        if (code == Status.Code.RESOURCE_EXHAUSTED) {
            return errorText.contains("larger than max")
                    || errorText.contains("exceeds maximum size");
        }
        return errorText.equals("etcdserver: too many operations in txn request")
                || errorText.equals("etcdserver: request is too large");
    }

    private static EtcdException.Kind unavailable(Status status, String errorText) {
        if (errorText.startsWith("etcdserver: request timed out")
                || errorText.equals(PasswordLogin.TIMED_OUT)) {
            return EtcdException.Kind.DEADLINE;
        }
        if (errorText.equals("etcdserver: server stopped")) {
            return EtcdException.Kind.UNREACHABLE;
        }
        if (errorText.startsWith("etcdserver: ")) {
            return EtcdException.Kind.OTHER;
        }
        var causes = causes(status).toList();
        if (causes.stream().anyMatch(SslHandshakeTimeoutException.class::isInstance)) {
            return EtcdException.Kind.DEADLINE;
        }
        return causes.stream().anyMatch(GrpcFailures::isTlsRejection)
                ? tlsKind(status)
                : EtcdException.Kind.UNREACHABLE;
    }

    private static boolean isTlsRejection(Throwable cause) {
        return cause instanceof GeneralSecurityException
                || (cause instanceof SSLException
                        && !String.valueOf(cause.getMessage()).startsWith(CLOSED_IN_HANDSHAKE));
    }

    /// Returns the error text from etcd or the transport; never empty.
    static String errorText(Status status) {
        var deepest = causes(status).reduce((earlier, later) -> later).map(GrpcFailures::reason);
        var description =
                Optional.ofNullable(status.getDescription()).filter(text -> !text.isBlank());
        // For a broken connection, gRPC reports "io exception" and puts the reason in the cause.
        return status.getCode() == Status.Code.UNAVAILABLE
                ? deepest.or(() -> description).orElse("unavailable")
                : description.or(() -> deepest).orElse(status.getCode().name());
    }

    static String reason(Throwable cause) {
        // After a cached failure, the JDK's message is only the host name.
        if (cause instanceof UnknownHostException) {
            return "unknown host";
        }
        var message = cause.getMessage();
        return message == null || message.isBlank() ? ErrorText.kindOf(cause) : message;
    }

    private static String message(
            String where, String call, Duration deadline, EtcdException.Kind kind, Status status) {
        return switch (kind) {
            case DEADLINE -> timeout(where, call, deadline, status);
            case UNREACHABLE -> "cannot reach %s: %s".formatted(where, errorText(status));
            case UNTRUSTED, SERVER_CERTIFICATE_EXPIRED, TLS_FILES ->
                    "%s: %s".formatted(where, tlsFailure(status));
            case DENIED, OUT_OF_RANGE, TOO_LARGE, OTHER ->
                    "%s: %s: %s".formatted(where, call, errorText(status));
            case UNSUPPORTED ->
                    "%s: %s is not supported by this etcd version".formatted(where, call);
        };
    }

    private static String timeout(String where, String call, Duration deadline, Status status) {
        String text =
                status.getCode() == Status.Code.DEADLINE_EXCEEDED
                        ? "%s: %s timed out after %s"
                                .formatted(where, call, Text.duration(deadline))
                        : "%s: %s: %s".formatted(where, call, errorText(status));
        return ProcessorTime.SYSTEM.starved() ? text + ", while " + EtcdException.OVERLOADED : text;
    }

    /// Describes a TLS failure. The JDK's own text for a certificate outside its validity is only
    /// `NotAfter: DATE`.
    private static String tlsFailure(Status status) {
        var text = errorText(status);
        if (causes(status).anyMatch(Tls::isUnreadableCertificate)) {
            return "TLS failed: Java cannot read the server certificate, so issue it again (%s)"
                    .formatted(text);
        }
        if (causes(status).anyMatch(CertificateExpiredException.class::isInstance)) {
            return "TLS failed: the server certificate has expired (%s)".formatted(text);
        }
        return causes(status).anyMatch(CertificateNotYetValidException.class::isInstance)
                ? "TLS failed: the server certificate is not yet valid (%s)".formatted(text)
                : "TLS failed: " + text;
    }

    private static Stream<Throwable> causes(Status status) {
        return Stream.iterate(status.getCause(), cause -> cause != null, Throwable::getCause)
                .limit(CAUSES_MAX);
    }

    private static EtcdException.Kind tlsKind(Status status) {
        boolean expired =
                causes(status)
                        .anyMatch(cause ->
                                cause instanceof CertificateExpiredException
                                        || cause instanceof CertificateNotYetValidException);
        return expired
                ? EtcdException.Kind.SERVER_CERTIFICATE_EXPIRED
                : EtcdException.Kind.UNTRUSTED;
    }
}
