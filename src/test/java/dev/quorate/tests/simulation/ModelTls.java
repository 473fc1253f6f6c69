package dev.quorate.tests.simulation;

import dev.quorate.OperatorException;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.simulation.ModelSite;
import dev.quorate.manager.spec.HostSpec;
import dev.quorate.tests.local.gameday.Site;

import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import javax.security.auth.x500.X500Principal;

/// Tracks the real certificates that the model's members have received. It decides the manager's
/// handshakes, and checks that a retired CA never returns.
final class ModelTls {
    private final ModelSite site;
    private final Map<Integer, Served> hosts = new ConcurrentHashMap<>();
    private final Set<X500Principal> retired = new HashSet<>();
    private Set<X500Principal> current = Set.of();

    /// @param trusted as of the member's start
    private record Served(X500Principal issuer, Set<X500Principal> trusted) {
        static Served read(Path certificate, Path cas) throws IOException {
            return new Served(
                    Tls.certificates(certificate).getFirst().getIssuerX500Principal(),
                    Tls.certificates(cas).stream()
                            .map(X509Certificate::getSubjectX500Principal)
                            .collect(Collectors.toSet()));
        }

        boolean connectsTo(Served other) {
            return trusted.contains(other.issuer) && other.trusted.contains(issuer);
        }
    }

    ModelTls(ModelSite site) {
        this.site = site;
    }

    void installed(HostSpec spec, dev.quorate.certs.MemberFiles files, boolean started)
            throws IOException {
        int host = site.hostOf(spec);
        Served given = Served.read(files.server().certificateFile(), files.server().trustedFile());
        if (retired.contains(given.issuer()) || !Collections.disjoint(retired, given.trusted())) {
            site.violate("a retired CA has returned to " + spec.name());
        }
        current.stream().filter(ca -> !given.trusted().contains(ca)).forEach(retired::add);
        current = given.trusted();
        hosts.merge(
                host,
                given,
                (running, _) -> started ? given : new Served(given.issuer(), running.trusted()));
    }

    /// The model's adopted cluster has no client certificate.
    boolean accepts(int host, ClientCredentials client) {
        Served member = hosts.get(host);
        if (member == null || client.client().isEmpty()) {
            return true;
        }
        try {
            return member.connectsTo(
                    Served.read(client.client().get().certFile(), client.caFile().orElseThrow()));
        } catch (IOException | OperatorException _) {
            return false;
        }
    }

    /// Returns whether the running members accept each other, and trust no retired CA.
    boolean converged() {
        List<Served> running = Site.HOSTS.stream().filter(site::runs).map(hosts::get).toList();
        return running.stream()
                .allMatch(member ->
                        member.trusted().equals(current)
                                && running.stream().allMatch(member::connectsTo));
    }
}
