package dev.quorate.app.certs;

import dev.quorate.OperatorException;
import dev.quorate.app.AppContext;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.HandshakeProbe;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.manager.control.Cluster;
import dev.quorate.manager.host.HostFacts.MemberProcess;
import dev.quorate.manager.host.IdentityRecord;
import dev.quorate.manager.spec.HostSpec;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// One of a member's two ports, where it serves one of its two certificates.
///
/// @param identity of the member, as the record on its host says
/// @param kind [Kind#PEER] or [Kind#SERVER]
public record TlsEndpoint(IdentityRecord identity, HostSpec host, Kind kind) {
    /// Both listeners of every member that this cluster has placed on a host, by the records there.
    /// One host that does not tell keeps nobody from the others.
    ///
    /// @param leftOut is told of such a host, in a sentence
    public static List<TlsEndpoint> of(Cluster cluster, Consumer<String> leftOut)
            throws IOException, InterruptedException {
        var uid = cluster.record().uid();
        var listeners = new ArrayList<TlsEndpoint>();
        for (var host : cluster.spec().hosts()) {
            identity(cluster, host, leftOut)
                    .filter(identity -> identity.clusterUid().equals(uid))
                    .ifPresent(identity -> {
                        listeners.add(new TlsEndpoint(identity, host, Kind.PEER));
                        listeners.add(new TlsEndpoint(identity, host, Kind.SERVER));
                    });
        }
        return listeners;
    }

    private static Optional<IdentityRecord> identity(
            Cluster cluster, HostSpec host, Consumer<String> leftOut) throws InterruptedException {
        var reason = "its disk does not answer";
        try {
            var facts = cluster.hosts().inspect(host, AppContext.PROBE_TIMEOUT);
            if (facts.isPresent()
                    && (facts.get().identity().isPresent()
                            || facts.get().process() instanceof MemberProcess.None)) {
                return facts.get().identity();
            }
            if (facts.isPresent()) {
                reason = "etcd runs there, and no record tells whose member it is";
            }
        } catch (IOException | OperatorException unreadable) {
            reason = String.valueOf(unreadable.getMessage());
        }
        leftOut.accept(
                "the certificates on host %s are left out: %s".formatted(host.name(), reason));
        return Optional.empty();
    }

    public String member() {
        return identity.member();
    }

    /// Whether a person means its member: by name, id or host.
    public boolean isOf(String text) {
        return member().equals(text)
                || host.name().equals(text)
                || identity.memberId().filter(id -> id.toString().equals(text)).isPresent();
    }

    public int port() {
        return kind == Kind.PEER ? host.peerPort() : host.clientPort();
    }

    /// The pair on disk that it ought to serve.
    KeyPairDirectory pair(ClusterPki pki) {
        var files = pki.member(member());
        return kind == Kind.PEER ? files.peer() : files.server();
    }

    /// Shakes hands as one who is let in, so that the member has no failed handshake to log.
    HandshakeResult probe(ClusterPki pki, Duration deadline)
            throws IOException, InterruptedException {
        return prober(pki).probe(host.address(), port(), deadline);
    }

    public HandshakeProbe prober(ClusterPki pki) throws IOException {
        var visitor = kind == Kind.PEER ? pair(pki) : pki.client(ClusterPki.OWN_CLIENT);
        try {
            return HandshakeProbe.as(visitor.read());
        } catch (OperatorException unusable) {
            // Without a certificate of our own the listener shows its own all the same.
            var authority = kind == Kind.PEER ? pki.peerAuthority() : pki.clientAuthority();
            return HandshakeProbe.anonymous(List.of(authority.certificate()));
        }
    }

    @Override
    public String toString() {
        return "%s of %s (%s:%d)"
                .formatted(
                        kind == Kind.PEER ? "peer port" : "client port",
                        member(),
                        host.address(),
                        port());
    }
}
