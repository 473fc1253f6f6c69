package dev.quorate.manager.apply;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.CopiedCertificate;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.observe.ClusterView;
import dev.quorate.manager.observe.DataOwner;
import dev.quorate.manager.observe.EndpointView;
import dev.quorate.manager.observe.HostView;
import dev.quorate.manager.observe.ProbeResult.NoResponse;
import dev.quorate.manager.plan.model.Decision.Refuse;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedSpec;
import dev.quorate.manager.spec.ClusterSpec;
import dev.quorate.manager.spec.ManagedSpec;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// Finds the certificates that break a cluster's connections because they have expired or are not
/// yet valid. Commands and the daemon share this check.
public final class CertificateValidity {
    private CertificateValidity() {}

    /// Returns the remedy for a CA that is outside its validity.
    public static Remedy caRemedy(String cluster) {
        return Remedy.shell("timedatectl")
                .comment("check this machine's clock, and correct it if it is wrong")
                .then(
                        Subcommand.CERTS_ROTATE_CA_START
                                .on(cluster)
                                .comment("if the clock is correct; the data is kept"));
    }

    /// Reads the certificates of a managed cluster, or the client certificate of an adopted one.
    public static List<Usable> read(ClusterSpec spec, ClusterPki pki, Instant now)
            throws IOException {
        return switch (spec) {
            case ManagedSpec _ -> CertificateStatus.withoutKeys(pki, now);
            case AdoptedSpec adopted -> readClient(adopted.access(), now);
        };
    }

    private static List<Usable> readClient(AdoptedAccess access, Instant now) throws IOException {
        var client = access.client();
        return client.isEmpty()
                ? List.of()
                : CertificateStatus.ofExternal(client.get().certFile(), now).stream().toList();
    }

    /// Like [#read], without the peer certificates, which Quorate's own connections do not use.
    public static List<Usable> readForClients(ClusterSpec spec, ClusterPki pki, Instant now)
            throws IOException {
        return read(spec, pki, now).stream().filter(each -> each.kind() != Kind.PEER).toList();
    }

    /// Returns the first invalid certificate on disk, or else one that a member served.
    ///
    /// Members on unreachable hosts are ignored. `certs renew` skips them, so they would block
    /// their own replacement.
    public static Optional<Refuse> check(
            ClusterSpec spec, List<Usable> certificates, ClusterView view, Instant now) {
        var hosts =
                view.hosts().stream()
                        .filter(at -> at.dataOwner().filter(DataOwner::ours).isPresent())
                        .toList();
        var members =
                hosts.stream()
                        .flatMap(at -> at.dataOwner().stream())
                        .map(DataOwner::member)
                        .toList();
        Remedy renew =
                switch (spec) {
                    case AdoptedSpec adopted ->
                            CopiedCertificate.refreshCommand(spec.name(), adopted.access())
                                    .orElse(Remedy.NONE)
                                    .then(
                                            Remedy.check(
                                                    "check this machine's clock; if it is correct,"
                                                            + " renew the certificate with the tool"
                                                            + " that issued it"));
                    case ManagedSpec _ ->
                            Subcommand.CERTS_RENEW
                                    .on(spec.name())
                                    .comment("if this machine's clock is correct");
                };
        for (var certificate : certificates) {
            var needed =
                    switch (certificate.kind()) {
                        case CA -> true;
                        case PEER, SERVER -> members.contains(certificate.owner());
                        case CLIENT -> certificate.owner().equals(ClusterPki.OWN_CLIENT);
                    };
            var invalid = certificate.invalidAt(now);
            if (needed && invalid.isPresent()) {
                var label =
                        switch (spec) {
                            case ManagedSpec _ -> certificate.label();
                            case AdoptedSpec adopted ->
                                    adopted.access()
                                            .client()
                                            .map(client ->
                                                    "the client certificate " + client.certFile())
                                            .orElse(certificate.label());
                        };
                var problem =
                        "TLS connections fail: %s %s (the time is now %s)"
                                .formatted(label, invalid.get(), Text.time(now));
                return Optional.of(
                        certificate.kind() == Kind.CA
                                ? new Refuse(ErrorCode.CERT_EXPIRED, problem, caRemedy(spec.name()))
                                : new Refuse(ErrorCode.CERT_EXPIRED, problem, renew));
            }
        }
        for (var host : hosts) {
            // A local member reads its certificate from the state for every handshake, and a state
            // that was restored from a copy lacks the newer members.
            var member = host.dataOwner().orElseThrow().member();
            if (host.spec().local()
                    && host.probe().handshakeFailed()
                    && certificates.stream()
                            .noneMatch(each ->
                                    each.kind() == Kind.SERVER && each.owner().equals(member))) {
                return Optional.of(
                        new Refuse(
                                ErrorCode.FILE_NOT_FOUND,
                                "TLS connections fail: the state has no certificate for " + member,
                                Subcommand.CERTS_RENEW.on(spec.name())));
            }
        }
        return Stream.concat(
                        hosts.stream().map(HostView::probe),
                        view.endpoints().stream().map(EndpointView::probe))
                .flatMap(probe -> probe.refusal().stream())
                .filter(refusal -> refusal.kind() == EtcdException.Kind.SERVER_CERTIFICATE_EXPIRED)
                .map(NoResponse::reason)
                .findFirst()
                .map(reason -> new Refuse(ErrorCode.CERT_EXPIRED, reason, renew));
    }
}
