package dev.quorate.tests.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.fixture.ExternalEtcd;
import dev.quorate.tests.fixture.Quorate;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/// Tests the status of an external cluster whose certificates are outside their validity.
class ExternalCertificatesIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void statusNamesTheCertificateAndItsDate(@TempDir Path directory) throws Exception {
        var ahead = Instant.now().plus(Duration.ofDays(2));
        var past = Instant.now().minus(Duration.ofDays(400));
        try (var etcd =
                ExternalEtcd.start(
                        "3.6.16",
                        directory.resolve("etcd"),
                        1,
                        ExternalEtcd.Transport.MUTUAL_TLS)) {
            var prod = new AdoptedCluster(quorate, etcd, directory);

            etcd.issue("client", "root", ahead);
            expectInvalid(prod, etcd.certFile() + " is valid only from 2");
            etcd.issue("client", "root", past);
            expectInvalid(prod, etcd.certFile() + " expired at 2");

            etcd.renewCertificates();
            etcd.issue("server", "etcd", ahead);
            expectInvalid(prod, "the server certificate is not yet valid (NotBefore: ");
            etcd.issue("server", "etcd", past);
            expectInvalid(prod, "the server certificate has expired (NotAfter: ");

            etcd.renewCertificates();
            prod.status().expect(0);
        }
    }

    private static void expectInvalid(AdoptedCluster prod, String problem) {
        var status = prod.status("-o", "json").expect(10).json();
        var first = status.path("conditions").path(0);
        assertThat(first.path("reason").asString()).isEqualTo("CertificateInvalid");
        assertThat(first.path("message").asString()).contains(problem);
        assertThat(RemedyJson.text(status.path("next")))
                .contains("with the tool that issued it")
                .hasLineCount(1);
    }
}
