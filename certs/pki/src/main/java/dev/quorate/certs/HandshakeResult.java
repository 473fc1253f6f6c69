package dev.quorate.certs;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;

/// The outcome of a TLS handshake.
public sealed interface HandshakeResult {

    /// Returns the certificate that the listener served, if the handshake got that far.
    default Optional<X509Certificate> served() {
        return switch (this) {
            case Completed(var certificate) -> Optional.of(certificate);
            case Rejected(var certificate, var _) -> Optional.of(certificate);
            case Untrusted(var certificate, var _, var _) -> Optional.of(certificate);
            case Unreadable _, NoTls _, Refused _, Unreachable _, Broken _, TimedOut _ ->
                    Optional.empty();
        };
    }

    /// A handshake in which both sides accepted each other.
    record Completed(X509Certificate certificate) implements HandshakeResult {}

    /// The server's certificate is trusted, but the server rejected the client certificate or its
    /// absence.
    record Rejected(X509Certificate certificate, String reason) implements HandshakeResult {}

    /// The server's certificate is not trusted.
    record Untrusted(X509Certificate certificate, CertificateRefusal.Kind kind, String reason)
            implements HandshakeResult {}

    /// The JDK cannot parse a certificate that the server sent, such as one with an empty subject
    /// whose alternative names are not marked critical. Go accepts that.
    record Unreadable(String reason) implements HandshakeResult {}

    /// The listener does not use TLS.
    record NoTls(String reason) implements HandshakeResult {}

    /// The connection was refused.
    record Refused(String reason) implements HandshakeResult {}

    /// The host could not be resolved or has no route.
    record Unreachable(String reason) implements HandshakeResult {}

    /// The connection closed, and no certificate is known to be the cause. etcd does this with the
    /// alert `internal_error` if it reads its files while they are being replaced (a retry
    /// succeeds), and without an alert if its client port does not use TLS.
    record Broken(String reason) implements HandshakeResult {}

    /// The handshake did not finish in time.
    record TimedOut(Duration deadline) implements HandshakeResult {}
}
