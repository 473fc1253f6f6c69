package dev.quorate.manager.apply;

import dev.quorate.Problem;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.Etcd;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.FanOut;
import dev.quorate.manager.observe.MemberUrls;
import dev.quorate.manager.observe.MemberView;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.net.URI;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// The server and peer certificates of an adopted cluster, as its members present them in TLS
/// handshakes.
///
/// @param served includes the CA that expires first, among those in the spec's CA file that the
///   others depend on
/// @param unread a message for each certificate that could not be read
public record PresentedCertificates(List<Usable> served, List<String> unread) {
    private static final int HANDSHAKES_MAX = 16;

    /// @param obstacle why a handshake would be useless
    private record Port(Kind kind, String owner, URI url, Optional<Problem> obstacle) {}

    /// Returns no certificates for a managed cluster, because the state has them.
    public static PresentedCertificates read(
            ClusterSpec spec, Etcd etcd, ClusterView view, Duration timeout)
            throws InterruptedException {
        return switch (spec) {
            case ManagedSpec _ -> new PresentedCertificates(List.of(), List.of());
            case AdoptedSpec adopted -> read(adopted.access(), etcd, view, timeout);
        };
    }

    private static PresentedCertificates read(
            AdoptedAccess access, Etcd etcd, ClusterView view, Duration timeout)
            throws InterruptedException {
        List<Port> ports =
                ports(access, view).stream()
                        .filter(port -> port.url().getScheme().equals("https"))
                        .sorted(Comparator.comparing(Port::owner))
                        .toList();
        AdoptedAuthorities authorities =
                access.caFile().map(AdoptedAuthorities::read).orElse(AdoptedAuthorities.NONE);
        List<PresentedCertificates> results =
                FanOut.threads(HANDSHAKES_MAX)
                        .map(ports, port -> handshake(etcd, port, authorities, view.at(), timeout));
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        var unread = new ArrayList<String>();
        results.forEach(each -> unread.addAll(each.unread()));
        if (view.membership().isEmpty()) {
            unread.add(
                    "the peer certificates were not checked: no member returned the member list");
        }
        List<Usable> all = results.stream().flatMap(each -> each.served().stream()).toList();
        var served = new ArrayList<>(all);
        served.removeIf(each -> each.kind() == Kind.CA);
        firstAuthority(all).ifPresent(served::add);
        return new PresentedCertificates(served, unread);
    }

    /// Returns empty if the CA is unknown.
    public Optional<Usable> authority() {
        return firstAuthority(served);
    }

    private static Optional<Usable> firstAuthority(List<Usable> certificates) {
        return certificates.stream()
                .filter(each -> each.kind() == Kind.CA)
                .min(Comparator.comparing(Usable::notAfter));
    }

    private static List<Port> ports(AdoptedAccess access, ClusterView view) {
        var ports = new ArrayList<Port>();
        if (view.membership().isEmpty()) {
            // Expired certificates may be why no member has returned the list.
            view.endpoints()
                    .forEach(at ->
                            ports.add(
                                    new Port(
                                            Kind.SERVER,
                                            Endpoint.of(at.url()).toString(),
                                            at.url(),
                                            silence(at))));
        }
        for (MemberView seen : view.members()) {
            String owner = uniqueName(seen, view);
            Optional<Problem> obstacle = obstacle(seen);
            // The peer URL may work where the client URL has never been reachable.
            Optional<Problem> peerObstacle =
                    seen.state() == MemberView.State.UNKNOWN ? Optional.empty() : obstacle;
            new MemberUrls(access.endpoints())
                    .peer(seen.member())
                    .ifPresent(url -> ports.add(new Port(Kind.PEER, owner, url, peerObstacle)));
            Optional<URI> client =
                    seen.external()
                            .map(EndpointView::url)
                            .or(() -> MemberUrls.parse(seen.member().clientUrls()).findFirst());
            client.ifPresent(url -> ports.add(new Port(Kind.SERVER, owner, url, obstacle)));
        }
        return ports;
    }

    private static Optional<Problem> obstacle(MemberView seen) {
        if (seen.answered().isPresent()
                || seen.external().flatMap(at -> at.probe().refusal()).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                new Problem(
                        seen.external()
                                .map(EndpointView::problem)
                                .orElse("the member is unreachable")));
    }

    private static Optional<Problem> silence(EndpointView at) {
        if (at.answered().isPresent() || at.probe().refusal().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new Problem(at.problem()));
    }

    /// Returns the member's name, or its ID if another member has the same name. The name is a
    /// metric label, and duplicate series would invalidate a scrape.
    private static String uniqueName(MemberView seen, ClusterView view) {
        String name = seen.member().label();
        long namesakes =
                view.members().stream().filter(each -> each.member().label().equals(name)).count();
        return namesakes > 1 ? seen.member().id().toString() : name;
    }

    private static PresentedCertificates handshake(
            Etcd etcd, Port port, AdoptedAuthorities authorities, Instant now, Duration timeout) {
        if (port.obstacle().isPresent()) {
            return failed(port, port.obstacle().get().text());
        }
        try {
            X509Certificate certificate = etcd.servedCertificate(Endpoint.of(port.url()), timeout);
            var found = new ArrayList<Usable>();
            found.add(CertificateStatus.ofExternal(port.kind(), port.owner(), certificate, now));
            authorities.firstToExpireAbove(certificate, now).ifPresent(found::add);
            return new PresentedCertificates(found, List.of());
        } catch (EtcdException e) {
            return failed(port, String.valueOf(e.getMessage()));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return failed(port, "interrupted");
        }
    }

    private static PresentedCertificates failed(Port port, String reason) {
        return new PresentedCertificates(
                List.of(),
                List.of(
                        "the %s certificate of %s was not checked: %s"
                                .formatted(
                                        port.kind().name().toLowerCase(Locale.ROOT),
                                        port.owner(),
                                        reason)));
    }
}
