package dev.quorate.app.certs;

import dev.quorate.Text;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.HandshakeResult.Broken;
import dev.quorate.certs.HandshakeResult.Completed;
import dev.quorate.certs.HandshakeResult.NoTls;
import dev.quorate.certs.HandshakeResult.Refused;
import dev.quorate.certs.HandshakeResult.Rejected;
import dev.quorate.certs.HandshakeResult.TimedOut;
import dev.quorate.certs.HandshakeResult.Unreachable;
import dev.quorate.certs.HandshakeResult.Unreadable;
import dev.quorate.certs.HandshakeResult.Untrusted;
import dev.quorate.certs.SerialNumbers;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.Optional;

/// The certificate that an endpoint serves, compared with the certificate on disk.
///
/// @param serial null if no certificate was served
/// @param notAfter empty if no certificate was served
/// @param reason the handshake error, or empty if the handshake succeeded
public record ServedCertificate(
        Match match, @Nullable String serial, Optional<Instant> notAfter, String reason) {
    /// The result of the comparison.
    public enum Match {
        /// The endpoint serves the certificate on disk.
        SAME,
        /// The endpoint serves a different, trusted certificate.
        OTHER,
        /// One side of the handshake rejected the other, or the endpoint does not use TLS.
        UNTRUSTED,
        /// The endpoint did not respond.
        UNREACHABLE
    }

    /// Compares the result of a handshake with the certificate on disk.
    ///
    /// @param onDisk the serial of the expected certificate; empty if that certificate is unusable
    public static ServedCertificate of(HandshakeResult handshake, String onDisk) {
        var serial = handshake.served().map(SerialNumbers::of).orElse(null);
        var notAfter = handshake.served().map(certificate -> certificate.getNotAfter().toInstant());
        return switch (handshake) {
            case Completed _ ->
                    new ServedCertificate(
                            onDisk.equals(serial) ? Match.SAME : Match.OTHER, serial, notAfter, "");
            case Rejected(var _, var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, serial, notAfter, reason);
            case Untrusted(var _, var _, var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, serial, notAfter, reason);
            case Unreadable(var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, null, Optional.empty(), reason);
            case NoTls(var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, null, Optional.empty(), reason);
            case Broken(var reason) ->
                    new ServedCertificate(Match.UNREACHABLE, null, Optional.empty(), reason);
            case Refused(var reason) ->
                    new ServedCertificate(Match.UNREACHABLE, null, Optional.empty(), reason);
            case Unreachable(var reason) ->
                    new ServedCertificate(Match.UNREACHABLE, null, Optional.empty(), reason);
            case TimedOut(var deadline) ->
                    new ServedCertificate(
                            Match.UNREACHABLE,
                            null,
                            Optional.empty(),
                            "no response within %s".formatted(Text.duration(deadline)));
        };
    }
}
