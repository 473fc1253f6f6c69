package dev.quorate.app.certs;

import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.HandshakeResult.Broken;
import dev.quorate.certs.HandshakeResult.Completed;
import dev.quorate.certs.HandshakeResult.NoTls;
import dev.quorate.certs.HandshakeResult.Refused;
import dev.quorate.certs.HandshakeResult.Rejected;
import dev.quorate.certs.HandshakeResult.TimedOut;
import dev.quorate.certs.HandshakeResult.Unreachable;
import dev.quorate.certs.HandshakeResult.Untrusted;
import dev.quorate.certs.SerialNumbers;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.Optional;

/// What a listener really serves, compared with the certificate on disk.
///
/// @param serial null when it served none
/// @param ends when that certificate does; empty when it served none
/// @param reason what the handshake said when it did not go well; else empty
public record ServedCertificate(
        Match match, @Nullable String serial, Optional<Instant> ends, String reason) {
    /// How the served certificate compares.
    enum Match {
        /// It is the one on disk.
        SAME,
        /// It is another one, which is trusted too.
        OTHER,
        /// Those who connect do not accept it, or are not accepted.
        UNTRUSTED,
        /// Nothing answers there, so it is not known.
        SILENT
    }

    /// @param onDisk the serial of the certificate that ought to be served; empty when unusable
    public static ServedCertificate of(HandshakeResult handshake, String onDisk) {
        var serial = handshake.served().map(SerialNumbers::of).orElse(null);
        var ends = handshake.served().map(one -> one.getNotAfter().toInstant());
        return switch (handshake) {
            case Completed _ ->
                    new ServedCertificate(
                            onDisk.equals(serial) ? Match.SAME : Match.OTHER, serial, ends, "");
            case Rejected(var _, var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, serial, ends, reason);
            case Untrusted(var _, var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, serial, ends, reason);
            case NoTls(var reason) ->
                    new ServedCertificate(Match.UNTRUSTED, null, Optional.empty(), reason);
            case Broken(var reason) ->
                    new ServedCertificate(Match.SILENT, null, Optional.empty(), reason);
            case Refused(var reason) ->
                    new ServedCertificate(Match.SILENT, null, Optional.empty(), reason);
            case Unreachable(var reason) ->
                    new ServedCertificate(Match.SILENT, null, Optional.empty(), reason);
            case TimedOut(var deadline) ->
                    new ServedCertificate(
                            Match.SILENT,
                            null,
                            Optional.empty(),
                            "no answer within %d ms".formatted(deadline.toMillis()));
        };
    }
}
