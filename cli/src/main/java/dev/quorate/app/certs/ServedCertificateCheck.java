package dev.quorate.app.certs;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.app.certs.ServedCertificate.Match;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.manager.control.Cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/// Proves by handshake what the listeners of a cluster serve.
record ServedCertificateCheck(Cluster cluster) {
    private static final Duration DEADLINE = Duration.ofSeconds(15);
    private static final Duration INTERVAL = Duration.ofMillis(200);

    interface Condition {
        boolean holds(TlsEndpoint listener, HandshakeResult handshake) throws IOException;
    }

    /// That each serves what is on disk for it.
    ///
    /// @return those where nothing listens
    /// @throws OperatorException when one serves something else for too long
    List<TlsEndpoint> ofOwn(List<TlsEndpoint> listeners) throws IOException, InterruptedException {
        return of(listeners, this::servesItsOwn);
    }

    /// That our own certificate is refused is no matter: it may have expired too, and comes last.
    private boolean servesItsOwn(TlsEndpoint listener, HandshakeResult handshake)
            throws IOException {
        return !(handshake instanceof HandshakeResult.Untrusted)
                && handshake.served().map(SerialNumbers::of).equals(Optional.of(serial(listener)));
    }

    private String serial(TlsEndpoint listener) throws IOException {
        return SerialNumbers.of(listener.pair(cluster.pki()).read().certificate());
    }

    /// The same at once, for those that had time to.
    void requireOwn(List<TlsEndpoint> listeners) throws IOException, InterruptedException {
        for (var listener : listeners) {
            var handshake = listener.probe(cluster.pki(), DEADLINE);
            var match = ServedCertificate.of(handshake, serial(listener)).match();
            if ((match == Match.OTHER || match == Match.UNTRUSTED)
                    && !servesItsOwn(listener, handshake)) {
                throw unproven(listener, handshake);
            }
        }
    }

    /// As above, for another condition.
    List<TlsEndpoint> of(List<TlsEndpoint> listeners, Condition condition)
            throws IOException, InterruptedException {
        var silent = new ArrayList<TlsEndpoint>();
        for (var listener : listeners) {
            if (!listens(listener, condition)) {
                silent.add(listener);
            }
        }
        return silent;
    }

    /// Returns once the condition holds, or false when nothing listens there.
    ///
    /// @throws OperatorException when something listens and the condition does not hold in time
    private boolean listens(TlsEndpoint listener, Condition condition)
            throws IOException, InterruptedException {
        var begun = System.nanoTime();
        while (true) {
            var handshake = listener.probe(cluster.pki(), DEADLINE);
            if (handshake instanceof HandshakeResult.Refused
                    || handshake instanceof HandshakeResult.Unreachable) {
                return false;
            }
            if (condition.holds(listener, handshake)) {
                return true;
            }
            if (System.nanoTime() - begun > DEADLINE.toNanos()) {
                throw unproven(listener, handshake);
            }
            // A handshake fails that meets etcd's reading of the files just while they change.
            LockSupport.parkNanos(INTERVAL.toNanos());
        }
    }

    private OperatorException unproven(TlsEndpoint listener, HandshakeResult handshake)
            throws IOException {
        var served = ServedCertificate.of(handshake, serial(listener));
        return new OperatorException(
                Failure.FAILED,
                ErrorCode.CERT_NOT_SERVED,
                "the %s does not work with its new certificate: it serves %s%s"
                        .formatted(
                                listener,
                                served.serial() == null ? "none" : "serial " + served.serial(),
                                served.reason().isEmpty() ? "" : " (" + served.reason() + ")"),
                "The new certificate is on disk; no certificate after it was touched.",
                "quorate certs status -c %s, then quorate member restart %s -c %s"
                        .formatted(cluster.name(), listener.member(), cluster.name()));
    }
}
