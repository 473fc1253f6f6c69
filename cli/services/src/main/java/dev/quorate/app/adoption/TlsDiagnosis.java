package dev.quorate.app.adoption;

import static dev.quorate.app.adoption.AdoptionErrors.badInput;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Text;
import dev.quorate.certs.HandshakeProbe;
import dev.quorate.certs.HandshakeResult;
import dev.quorate.certs.Tls;
import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.EtcdException;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.etcd.grpc.GrpcEtcd;
import dev.quorate.manager.spec.AdoptedAccess;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// Checks the credential files, and finds out why a connection failed. gRPC reports most TLS
/// problems only as a closed connection.
final class TlsDiagnosis {
    private static final Remedy RENEW =
            Remedy.check("check this machine's clock; if it is correct, renew the certificate");

    private final AdoptedAccess spec;
    private final Instant now;
    private final HandshakeProbe probe;
    private final Optional<X509Certificate> client;

    private TlsDiagnosis(AdoptedAccess spec, Instant now) throws IOException {
        this.spec = spec;
        this.now = now;
        if (spec.client().isPresent()) {
            var files = spec.client().get();
            Tls.checkMatch(files.certFile(), files.keyFile());
            client = Optional.of(Tls.certificates(files.certFile()).getFirst());

        } else {
            client = Optional.empty();
        }
        probe = ClientCredentials.of(spec).handshakes();
    }

    /// @throws OperatorException if a file cannot be used
    static TlsDiagnosis checkFiles(AdoptedAccess spec, Instant now) {
        spec.caFile().ifPresent(file -> requireReadable("the CA file", file));
        spec.client()
                .ifPresent(files -> requireReadable("the client certificate", files.certFile()));
        spec.client().ifPresent(files -> requireReadable("the key file", files.keyFile()));
        spec.login().ifPresent(TlsDiagnosis::requirePassword);
        TlsDiagnosis diagnosis;
        try {
            diagnosis = new TlsDiagnosis(spec, now);
        } catch (OperatorException e) {
            throw badInput(e.code(), e.problem(), e.remedy());
        } catch (IOException e) {
            throw badInput(
                    ErrorCode.CREDENTIALS_INVALID,
                    "cannot read the TLS files: " + e.getMessage(),
                    Remedy.check("run the same command again"));
        }
        if (diagnosis.client.isPresent()) {
            diagnosis.requireValid(
                    "the client certificate " + spec.client().orElseThrow().certFile(),
                    diagnosis.client.get());
        }
        return diagnosis;
    }

    private static void requirePassword(AdoptedAccess.Login login) {
        requireReadable("the password file", login.passwordFile());
        try {
            var _ = ClientCredentials.readPassword(login);
        } catch (IOException e) {
            throw badInput(
                    ErrorCode.CREDENTIALS_INVALID,
                    ClientCredentials.whyUnreadable(login, e),
                    Remedy.check("use a text file whose first line is the password"));
        }
    }

    private static void requireReadable(String what, Path file) {
        try {
            // A pipe would work once, but the file is read again later.
            if (!Files.readAttributes(file, BasicFileAttributes.class).isRegularFile()) {
                throw new IOException("not a regular file");
            }
            Files.newInputStream(file).close();
        } catch (IOException e) {
            throw AdoptionErrors.unreadable(what, file, e);
        }
    }

    /// Returns the common name of the client certificate, which etcd can use as the user name.
    Optional<String> commonName() {
        return client.flatMap(Tls::commonName);
    }

    /// Returns normally if TLS is not the cause of a failed call.
    ///
    /// @param error the message of the failed call
    /// @throws OperatorException that names the cause
    void diagnose(URI url, String error) throws InterruptedException {
        var endpoint = Endpoint.of(url);
        var result = probe.probe(endpoint.address(), endpoint.port(), ConnectionCheck.DEADLINE);
        if (!spec.usesTls()) {
            if (result.served().isPresent()) {
                throw badInput(
                        ErrorCode.TLS_FAILED,
                        "%s expects TLS, but the endpoint uses http://: %s"
                                .formatted(endpoint, error),
                        Remedy.check(
                                "use --endpoints https://%s with --cacert, and with --cert and --key if etcd requires them"
                                        .formatted(endpoint)));
            }
            return;
        }
        switch (result) {
            case HandshakeResult.Untrusted refusal -> throw untrusted(endpoint, refusal);
            case HandshakeResult.Unreadable(var reason) -> throw unreadable(endpoint, reason);
            case HandshakeResult.Rejected(var _, var reason) -> throw rejected(endpoint, reason);
            case HandshakeResult.NoTls _, HandshakeResult.Broken _ -> {
                if (servesPlainHttp(endpoint)) {
                    throw badInput(
                            ErrorCode.TLS_FAILED,
                            "%s does not use TLS, but the endpoint uses https://: %s"
                                    .formatted(endpoint, error),
                            Remedy.check("use --endpoints http://" + endpoint));
                }
            }
            case HandshakeResult.Completed _,
                    HandshakeResult.Refused _,
                    HandshakeResult.Unreachable _,
                    HandshakeResult.TimedOut _ -> {}
        }
    }

    /// Asks without credentials, so that the password is not sent unencrypted.
    private static boolean servesPlainHttp(Endpoint endpoint) throws InterruptedException {
        var plain =
                new ClientCredentials(false, Optional.empty(), Optional.empty(), Optional.empty());
        try (var etcd = new GrpcEtcd(plain)) {
            etcd.members(endpoint, false, ConnectionCheck.DEADLINE);
            return true;
        } catch (EtcdException e) {
            return e.kind() == EtcdException.Kind.DENIED;
        }
    }

    private OperatorException untrusted(Endpoint endpoint, HandshakeResult.Untrusted refusal) {
        X509Certificate served = refusal.certificate();
        String reason = refusal.reason();
        var subject = "the server certificate of " + endpoint;
        requireValid(subject, served);
        String unverified = "cannot verify %s: %s".formatted(endpoint, reason);
        return switch (refusal.kind()) {
            case UNKNOWN_CA ->
                    badInput(
                            ErrorCode.TLS_FAILED,
                            "%s is not signed by %s (its issuer is %s): %s"
                                    .formatted(
                                            subject,
                                            spec.caFile()
                                                    .map(file -> "a CA in " + file)
                                                    .orElse("a CA that this machine trusts"),
                                            served.getIssuerX500Principal(),
                                            reason),
                            Remedy.check("pass etcd's CA with --cacert")
                                    .comment("with kubeadm: /etc/kubernetes/pki/etcd/ca.crt"));
            case WRONG_NAME -> wrongName(subject, endpoint, refusal);
            case CA_EXPIRED -> badInput(ErrorCode.CERT_EXPIRED, unverified, RENEW);
            case PROPERTY ->
                    badInput(
                            ErrorCode.TLS_FAILED,
                            unverified,
                            Remedy.check("correct that property, and issue the certificate again"));
            case OTHER -> badInput(ErrorCode.TLS_FAILED, unverified, showCertificates(endpoint));
        };
    }

    private static OperatorException wrongName(
            String subject, Endpoint endpoint, HandshakeResult.Untrusted refusal) {
        List<String> hosts = Tls.hosts(refusal.certificate());
        String problem = "%s is not valid for %s".formatted(subject, endpoint.address());
        if (hosts.isEmpty()) {
            return badInput(
                    ErrorCode.TLS_FAILED,
                    problem + ": " + refusal.reason(),
                    Remedy.check(
                            "issue the server certificate again, with a subject alternative name"));
        }
        return badInput(
                ErrorCode.TLS_FAILED,
                "%s, only for %s: %s".formatted(problem, hosts, refusal.reason()),
                Remedy.check("use a name or address from the certificate in --endpoints"));
    }

    private static OperatorException unreadable(Endpoint endpoint, String reason) {
        if (reason.contains("subject field is empty")) {
            return badInput(
                    ErrorCode.TLS_FAILED,
                    "the server certificate of %s has an empty subject, which Java cannot read: %s"
                            .formatted(endpoint, reason),
                    Remedy.check(
                            "issue the server certificate (etcd's --cert-file) again, with a"
                                    + " subject such as CN=etcd"));
        }
        return badInput(
                ErrorCode.TLS_FAILED,
                "Java cannot read the server certificate of %s: %s".formatted(endpoint, reason),
                showCertificates(endpoint)
                        .then(Remedy.check("issue the certificate again without that property")));
    }

    private static Remedy showCertificates(Endpoint endpoint) {
        return Remedy.shell("openssl s_client -showcerts").with("-connect", endpoint.toString());
    }

    private OperatorException rejected(Endpoint endpoint, String reason) {
        if (client.isEmpty()) {
            return badInput(
                    ErrorCode.TLS_FAILED,
                    "%s requires a client certificate: %s".formatted(endpoint, reason),
                    Remedy.check("add --cert FILE --key FILE"));
        }
        return badInput(
                ErrorCode.TLS_FAILED,
                "%s rejected the client certificate %s (its issuer is %s): %s"
                        .formatted(
                                endpoint,
                                spec.client().orElseThrow().certFile(),
                                client.get().getIssuerX500Principal(),
                                reason),
                Remedy.check(
                                "find the reason in etcd's log, in a line with \"rejected"
                                        + " connection\"")
                        .then(
                                Remedy.check(
                                        "use a certificate for client authentication that etcd's"
                                                + " --trusted-ca-file and other TLS flags allow")));
    }

    private void requireValid(String subject, X509Certificate certificate) {
        var start = certificate.getNotBefore().toInstant();
        var end = certificate.getNotAfter().toInstant();
        if (now.isAfter(end) || now.isBefore(start)) {
            throw badInput(
                    ErrorCode.CERT_EXPIRED,
                    now.isAfter(end)
                            ? "%s expired at %s".formatted(subject, Text.time(end))
                            : "%s is not valid before %s".formatted(subject, Text.time(start)),
                    RENEW);
        }
    }
}
