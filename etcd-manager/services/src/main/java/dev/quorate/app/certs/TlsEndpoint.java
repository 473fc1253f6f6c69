package dev.quorate.app.certs;

import dev.quorate.OperatorException;
import dev.quorate.Text;
import dev.quorate.app.HostInspection;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.ClusterPki;
import dev.quorate.certs.HandshakeProbe;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.KeyPairDirectory;
import dev.quorate.manager.control.ManagedCluster;
import dev.quorate.manager.plan.model.Intent;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.manager.spec.value.MemberId;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// A member's peer port or client port, each of which serves its own certificate.
///
/// @param kind [Kind#PEER] or [Kind#SERVER]
public record TlsEndpoint(String member, Optional<MemberId> id, HostSpec host, Kind kind) {
    /// Returns both endpoints of every member that has a member record of this cluster on a host.
    /// Hosts that cannot be inspected are skipped.
    ///
    /// @param skipped receives a warning for each skipped host
    public static List<TlsEndpoint> of(ManagedCluster cluster, List<String> skipped)
            throws IOException, InterruptedException {
        var uid = cluster.record().uid();
        var endpoints = new ArrayList<TlsEndpoint>();
        for (var inspection : HostInspection.all(cluster)) {
            var host = inspection.host();
            inspection
                    .problem()
                    .ifPresent(reason ->
                            skipped.add(
                                    "skipped the certificates on host %s: %s"
                                            .formatted(host.name(), reason)));
            inspection
                    .memberRecord()
                    .filter(memberRecord -> memberRecord.clusterUid().equals(uid))
                    .ifPresent(memberRecord ->
                            endpoints.addAll(
                                    both(memberRecord.member(), memberRecord.memberId(), host)));
        }
        return endpoints;
    }

    /// Returns whether this machine must be able to connect. A firewall may open a server's peer
    /// port to the other members only.
    boolean mustBeReachable() {
        return host.local() || kind == Kind.SERVER;
    }

    static List<TlsEndpoint> both(String member, Optional<MemberId> id, HostSpec host) {
        return List.of(
                new TlsEndpoint(member, id, host, Kind.PEER),
                new TlsEndpoint(member, id, host, Kind.SERVER));
    }

    /// Returns whether the text is this member's name, ID or host name.
    public boolean matches(String text) {
        return member().equals(text)
                || host.name().equals(text)
                || id.map(MemberId::toString).filter(text::equals).isPresent();
    }

    Intent.Placement placement() {
        return new Intent.Placement(host.name(), member);
    }

    public int port() {
        return kind == Kind.PEER ? host.peerPort() : host.clientPort();
    }

    /// Returns the key pair on disk that this endpoint should serve.
    KeyPairDirectory pair(ClusterPki pki) {
        var files = pki.member(member());
        return kind == Kind.PEER ? files.peer() : files.server();
    }

    /// Connects with a trusted client certificate, so that the member does not log a failed
    /// handshake.
    HandshakeResult probe(ClusterPki pki, Duration deadline)
            throws IOException, InterruptedException {
        return prober(pki).probe(host.address(), port(), deadline);
    }

    public HandshakeProbe prober(ClusterPki pki) throws IOException {
        var clientPair = kind == Kind.PEER ? pair(pki) : pki.client(ClusterPki.OWN_CLIENT);
        try {
            return HandshakeProbe.as(clientPair.read());
        } catch (OperatorException unusable) {
            // The endpoint presents its certificate even if the client has none.
            var ca = kind == Kind.PEER ? pki.peerCa() : pki.clientCa();
            return HandshakeProbe.anonymous(List.of(ca.certificate()));
        }
    }

    @Override
    public String toString() {
        return "%s of %s (%s)"
                .formatted(
                        kind == Kind.PEER ? "peer port" : "client port",
                        member(),
                        Text.hostPort(host.address(), port()));
    }
}
