package dev.quorate.manager.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateRequest;
import dev.quorate.certs.CertificateStatus.Usable;

import org.junit.jupiter.api.Test;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

class AdoptedAuthoritiesTest {
    private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

    private final CertificateAuthority issuer = authority(300);
    private final X509Certificate replaced = authority(1).certificate();
    private final X509Certificate served =
            issuer.issue(new CertificateRequest("etcd", List.of(), Duration.ofDays(9)), NOW)
                    .certificate();

    private static CertificateAuthority authority(int days) {
        return CertificateAuthority.create("owner", "etcd-ca", Duration.ofDays(days), NOW);
    }

    @Test
    void ignoresAReplacedCaWithTheSameName() {
        var file =
                new AdoptedAuthorities(
                        List.of(replaced, issuer.certificate(), authority(900).certificate()));

        assertThat(file.firstToExpireAbove(served, NOW))
                .map(Usable::remaining)
                .contains(Duration.ofDays(300));
    }

    @Test
    void knowsNoExpiryWithoutTheIssuer() {
        assertThat(new AdoptedAuthorities(List.of(replaced)).firstToExpireAbove(served, NOW))
                .isEmpty();
    }
}
