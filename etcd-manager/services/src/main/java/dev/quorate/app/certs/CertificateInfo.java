package dev.quorate.app.certs;

import com.fasterxml.jackson.annotation.JsonValue;

import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.Text;
import dev.quorate.certs.CaRotation.Phase;
import dev.quorate.certs.CertificateStatus;
import dev.quorate.certs.CertificateStatus.Kind;
import dev.quorate.certs.CertificateStatus.Unusable;
import dev.quorate.certs.CertificateStatus.Usable;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.apply.CertificateValidity;

import org.jspecify.annotations.Nullable;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// A certificate on disk, together with the certificate that its endpoint serves.
///
/// @param served empty for CAs, clients, and members without a host
/// @param onServer whether the member uses a copy of the certificate on a server
/// @param namesDiffer whether the certificate does not match `tls.extraNames`
public record CertificateInfo(
        CertificateStatus status,
        Optional<ServedCertificate> served,
        boolean onServer,
        boolean namesDiffer) {

    /// A problem with a certificate.
    ///
    /// @param critical whether connections that use the certificate fail
    /// @param remedy empty if there is none
    public record CertificateProblem(boolean critical, String message, Remedy remedy) {}

    /// Returns the problems of this certificate, or an empty list if it is healthy.
    public List<CertificateProblem> problems(String cluster) {
        return switch (status) {
            case Unusable(var _, var _, var problem, var remedy) ->
                    List.of(
                            new CertificateProblem(
                                    true,
                                    "%s is unusable: %s".formatted(label(), problem),
                                    status.kind() == Kind.CLIENT ? renewal(cluster) : remedy));
            case Usable usable ->
                    Stream.of(
                                    expiry(usable, cluster),
                                    otherNames(cluster),
                                    served.map(found -> mismatch(found, cluster)))
                            .flatMap(Optional::stream)
                            .toList();
        };
    }

    private Optional<CertificateProblem> otherNames(String cluster) {
        if (!namesDiffer) {
            return Optional.empty();
        }
        return Optional.of(
                new CertificateProblem(
                        false, label() + " does not match tls.extraNames", renewal(cluster)));
    }

    private Optional<CertificateProblem> expiry(Usable usable, String cluster) {
        var notAfter = Text.time(usable.notAfter());
        if (usable.invalid().isPresent()) {
            var remedy =
                    usable.kind() == Kind.CA
                            ? CertificateValidity.caRemedy(cluster)
                            : renewal(cluster);
            return Optional.of(
                    new CertificateProblem(true, label() + " " + usable.invalid().get(), remedy));
        }
        return switch (usable.verdict()) {
            case FRESH -> Optional.empty();
            case DUE ->
                    Optional.of(
                            new CertificateProblem(
                                    false, label() + " is due for renewal", renewal(cluster)));
            case LIMITED_BY_CA ->
                    Optional.of(
                            new CertificateProblem(
                                    false,
                                    "%s expires with its CA on %s".formatted(label(), notAfter),
                                    Phase.NONE.nextCommand(cluster)));
        };
    }

    private @Nullable CertificateProblem mismatch(ServedCertificate found, String cluster) {
        return switch (found.match()) {
            case SAME -> null;
            case OTHER ->
                    new CertificateProblem(
                            false,
                            "%s is not in use: the member still serves serial %s (expires: %s)"
                                    .formatted(
                                            label(),
                                            found.serial(),
                                            found.notAfter().map(Text::time).orElse("unknown")),
                            onServer
                                    ? renewal(cluster)
                                    : Subcommand.MEMBER_RESTART.on(cluster).with(status.owner()));
            case UNTRUSTED ->
                    new CertificateProblem(
                            true,
                            "%s failed the TLS handshake: %s".formatted(label(), found.reason()),
                            onServer ? renewal(cluster) : Remedy.NONE);
            case UNREACHABLE ->
                    new CertificateProblem(
                            false,
                            "%s was not checked: the member is unreachable (%s)"
                                    .formatted(label(), found.reason()),
                            Remedy.NONE);
        };
    }

    private Remedy renewal(String cluster) {
        return switch (status.kind()) {
            case CA -> Phase.NONE.nextCommand(cluster);
            case PEER, SERVER ->
                    Subcommand.CERTS_RENEW.on(cluster).with("--member", status.owner());
            case CLIENT ->
                    status.owner().equals(ClusterPki.OWN_CLIENT)
                            ? Subcommand.CERTS_RENEW.on(cluster)
                            : Subcommand.CERTS_ISSUE.on(cluster).with(status.owner());
        };
    }

    /// Returns whether the certificate has expired.
    public static boolean expired(Usable usable) {
        return !usable.remaining().isPositive();
    }

    private String label() {
        return status.label();
    }

    @JsonValue
    Record json() {
        return switch (status) {
            case Usable usable ->
                    new UsableJson(
                            usable.kind(),
                            usable.owner(),
                            true,
                            usable.serial(),
                            usable.issuer(),
                            usable.notBefore(),
                            usable.notAfter(),
                            usable.remaining().toSeconds(),
                            usable.names(),
                            verdictOf(usable),
                            served);
            case Unusable(var kind, var owner, var problem, var remedy) ->
                    new UnusableJson(kind, owner, false, "unusable", problem, remedy, served);
        };
    }

    private static String verdictOf(Usable usable) {
        if (expired(usable)) {
            return "expired";
        }
        return usable.invalid().isPresent()
                ? "not_yet_valid"
                : usable.verdict().name().toLowerCase(Locale.ROOT);
    }

    record UsableJson(
            Kind kind,
            String owner,
            boolean usable,
            String serial,
            String issuer,
            Instant notBefore,
            Instant notAfter,
            long remainingSeconds,
            List<String> names,
            String verdict,
            Optional<ServedCertificate> served) {}

    record UnusableJson(
            Kind kind,
            String owner,
            boolean usable,
            String verdict,
            String problem,
            Remedy remedy,
            Optional<ServedCertificate> served) {}
}
