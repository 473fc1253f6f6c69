package dev.quorate.app.adoption;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateRequest;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;

/// Writes certificates for 127.0.0.1, as the owner of an adopted cluster would.
final class TestCertificates {

    private static final Duration VALIDITY = Duration.ofDays(30);

    private TestCertificates() {}

    /// Writes `NAME.crt` and `NAME.key`, signed by a new CA.
    static ClientCertificate issue(Path directory, String name, Instant issued)
            throws IOException, GeneralSecurityException {
        var ca = CertificateAuthority.create("owner", "etcd-ca", VALIDITY.multipliedBy(2), issued);
        List<AlternativeName> names =
                List.of(new AlternativeName.Ip(InetAddress.ofLiteral("127.0.0.1")));
        var pair = ca.issue(new CertificateRequest(name, names, VALIDITY), issued);
        return new ClientCertificate(
                write(
                        directory.resolve(name + ".crt"),
                        "CERTIFICATE",
                        pair.certificate().getEncoded()),
                write(directory.resolve(name + ".key"), "PRIVATE KEY", pair.key().getEncoded()));
    }

    private static Path write(Path file, String type, byte[] content) throws IOException {
        var encoded = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return Files.writeString(
                file, "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n".formatted(type, encoded));
    }
}
