package dev.quorate.app.certs;

import dev.quorate.Deadline;
import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Subcommand;
import dev.quorate.app.certs.ServedCertificate.Match;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.SerialNumbers;
import dev.quorate.manager.control.ManagedCluster;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Uses TLS handshakes to verify which certificates the members serve.
record ServedCertificateCheck(ManagedCluster cluster) {
    private static final Duration DEADLINE = Duration.ofSeconds(15);
    private static final Duration INTERVAL = Duration.ofMillis(200);

    interface Condition {
        boolean holds(TlsEndpoint endpoint, HandshakeResult handshake) throws IOException;
    }

    /// Waits until each endpoint serves its certificate from disk.
    ///
    /// @return the endpoints that are not listening
    /// @throws OperatorException if an endpoint still serves another certificate at the deadline
    List<TlsEndpoint> awaitCurrent(List<TlsEndpoint> endpoints)
            throws IOException, InterruptedException {
        return await(endpoints, this::servesCurrent);
    }

    /// Checks the served serial. A rejection of Quorate's client certificate is ignored, because
    /// that certificate may also have expired and is renewed last.
    private boolean servesCurrent(TlsEndpoint endpoint, HandshakeResult handshake)
            throws IOException {
        return !(handshake instanceof HandshakeResult.Untrusted)
                && handshake.served().map(SerialNumbers::of).equals(Optional.of(serial(endpoint)));
    }

    /// Returns the endpoints that must be reachable from this machine. A server receives its peer
    /// certificate before its server certificate, so the client port verifies both.
    private static List<TlsEndpoint> reachable(List<TlsEndpoint> endpoints) {
        return endpoints.stream().filter(TlsEndpoint::mustBeReachable).toList();
    }

    private String serial(TlsEndpoint endpoint) throws IOException {
        return SerialNumbers.of(endpoint.pair(cluster.pki()).read().certificate());
    }

    /// Checks once, without waiting, that no endpoint serves an outdated or untrusted certificate.
    void requireCurrent(List<TlsEndpoint> endpoints) throws IOException, InterruptedException {
        for (var endpoint : reachable(endpoints)) {
            var handshake = endpoint.probe(cluster.pki(), DEADLINE);
            var match = ServedCertificate.of(handshake, serial(endpoint)).match();
            if ((match == Match.OTHER || match == Match.UNTRUSTED)
                    && !servesCurrent(endpoint, handshake)) {
                throw notServed(endpoint, handshake);
            }
        }
    }

    /// Waits until the condition holds for each endpoint, and returns the endpoints that are not
    /// listening.
    List<TlsEndpoint> await(List<TlsEndpoint> endpoints, Condition condition)
            throws IOException, InterruptedException {
        var unreachable = new ArrayList<TlsEndpoint>();
        for (var endpoint : reachable(endpoints)) {
            if (!listens(endpoint, condition)) {
                unreachable.add(endpoint);
            }
        }
        return unreachable;
    }

    /// Returns true once the condition holds, or false if the endpoint is not listening.
    ///
    /// @throws OperatorException if the endpoint is listening and the condition does not hold by
    ///   the deadline
    private boolean listens(TlsEndpoint endpoint, Condition condition)
            throws IOException, InterruptedException {
        var deadline = Deadline.after(DEADLINE);
        while (true) {
            var handshake = endpoint.probe(cluster.pki(), DEADLINE);
            if (handshake instanceof HandshakeResult.Refused
                    || handshake instanceof HandshakeResult.Unreachable
                    || (handshake instanceof HandshakeResult.TimedOut
                            && !endpoint.host().local())) {
                return false;
            }
            if (condition.holds(endpoint, handshake)) {
                return true;
            }
            if (deadline.expired()) {
                throw notServed(endpoint, handshake);
            }
            // A handshake can fail if etcd reads the files while they are being replaced.
            Deadline.pause(INTERVAL);
        }
    }

    private OperatorException notServed(TlsEndpoint endpoint, HandshakeResult handshake)
            throws IOException {
        var served = ServedCertificate.of(handshake, serial(endpoint));
        return ErrorCode.CERT_NOT_SERVED.error(
                "cannot verify the new certificate: the %s serves %s%s"
                        .formatted(
                                endpoint,
                                served.serial() == null
                                        ? "no certificate"
                                        : "serial " + served.serial(),
                                served.reason().isEmpty() ? "" : " (" + served.reason() + ")"),
                "The new certificate is on disk. The remaining certificates were not changed.",
                Subcommand.CERTS_STATUS
                        .on(cluster.name())
                        .then(
                                Subcommand.MEMBER_RESTART
                                        .on(cluster.name())
                                        .with(endpoint.member())));
    }
}
