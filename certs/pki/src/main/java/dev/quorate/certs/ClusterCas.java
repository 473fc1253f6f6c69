package dev.quorate.certs;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.Warning;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// The certificates of a peer CA and a client CA, with their chains and without their keys.
public final class ClusterCas {
    /// A company needs time to approve a new CA.
    private static final Duration EXPIRY_NOTICE = Duration.ofDays(90);

    private static final String OPEN_PEER_PORT =
            "the peer CA and the client CA have the same key, or one has signed the other, so"
                    + " certificates for one port are also accepted on the other";

    private final CaChain peer;
    private final CaChain client;

    ClusterCas(CaChain peer, CaChain client) {
        this.peer = peer;
        this.client = client;
    }

    private Stream<CaChain> both() {
        return Stream.of(peer, client);
    }

    /// Returns whether one of the CAs is an intermediate, which Quorate never creates.
    public boolean hasCompanyCa() {
        return !both().allMatch(CaChain::isSelfSigned);
    }

    /// Checks the names that members need, as [CertificateAuthority#issue] will.
    ///
    /// @param addresses for the peer and the server certificates
    /// @param extraNames for the server certificates
    /// @throws OperatorException if name constraints rule out one of them
    public void requirePermitted(
            List<AlternativeName> addresses, List<AlternativeName> extraNames) {
        peer.requirePermitted(addresses);
        client.requirePermitted(addresses);
        client.requirePermitted(extraNames);
    }

    /// Returns a warning if a company's CA, or a CA above it, ends within 90 days.
    public Optional<Warning> expiryWarning(Instant now) {
        return both().filter(chain -> !chain.isSelfSigned())
                .flatMap(chain -> chain.certificates().stream())
                .min(Comparator.comparing(X509Certificate::getNotAfter))
                .filter(first -> first.getNotAfter().toInstant().isBefore(now.plus(EXPIRY_NOTICE)))
                .map(first -> expiry(first, now));
    }

    private static Warning expiry(X509Certificate authority, Instant now) {
        Instant end = authority.getNotAfter().toInstant();
        return new Warning(
                "%s %s at %s; request new CAs from its issuer"
                        .formatted(
                                CaChain.name(authority),
                                end.isAfter(now) ? "expires" : "expired",
                                Text.time(end)));
    }

    /// Returns a warning if the two CAs do not separate peers from clients.
    public Optional<Warning> sharedKeyWarning() {
        return peer.overlaps(client) ? Optional.of(new Warning(OPEN_PEER_PORT)) : Optional.empty();
    }

    /// Returns the next command of a rotation that replaces these CAs.
    public Remedy replacement(CaRotation.Phase phase, String cluster) {
        Remedy next = phase.nextCommand(cluster);
        return phase == CaRotation.Phase.NONE && hasCompanyCa()
                ? next.with("--ca-dir", "DIR")
                : next;
    }

    void requireSeparate() {
        if (peer.overlaps(client)) {
            throw ErrorCode.CREDENTIALS_INVALID.error(
                    OPEN_PEER_PORT,
                    Remedy.check("use two CAs side by side, each with its own key"));
        }
    }

    /// Checks that these CAs can replace others, whose certificates must then stop working.
    void requireSeparateFrom(ClusterCas current) {
        if (overlaps(current)) {
            throw ErrorCode.CREDENTIALS_INVALID.error(
                    "a new CA has the key of a current CA, or one has signed the other",
                    Remedy.check("create two new keys, and request a CA for each"));
        }
    }

    /// Returns whether one side accepts certificates of the other.
    public boolean overlaps(ClusterCas other) {
        return both().anyMatch(own -> other.both().anyMatch(own::overlaps));
    }

    boolean sameAs(ClusterCas other) {
        return peer.equals(other.peer) && client.equals(other.client);
    }
}
