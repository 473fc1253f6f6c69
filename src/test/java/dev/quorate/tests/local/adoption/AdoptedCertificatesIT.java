package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.simulation.RemedyJson;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Tests the status of an adopted cluster whose certificates expire soon or are outside their
/// validity.
class AdoptedCertificatesIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void statusNamesTheCertificateAndItsDate(@TempDir Path directory) throws Exception {
        var ahead = Instant.now().plus(Duration.ofDays(2));
        var past = Instant.now().minus(Duration.ofDays(400));
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18",
                        directory.resolve("etcd"),
                        1,
                        UnmanagedEtcd.Transport.MUTUAL_TLS)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);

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

    @Test
    void warnsBeforeServerAndPeerCertificatesExpire(@TempDir Path directory) throws Exception {
        var old = Instant.now().minus(Duration.ofDays(363));
        try (var etcd = UnmanagedEtcd.startWithPeerTls("3.6.18", directory.resolve("etcd"), 1)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory, "--installation=kubeadm");
            assertThat(
                            quorate.succeed("certs", "status", "-o", "json")
                                    .json()
                                    .findValuesAsString("kind"))
                    .containsExactly("peer", "server", "ca", "client");

            for (String kind : List.of("server", "peer")) {
                String renew =
                        "sudo kubeadm certs renew etcd-%s  # on the node of m1".formatted(kind);
                etcd.renewCertificates();
                etcd.issue(kind, "etcd", Instant.now().minus(Duration.ofDays(400)));
                assertThat(prod.conditions()).contains("CertificateInvalid");
                assertThat(quorate.run("certs", "status").expect(4).err())
                        .containsIgnoringWhitespaces("expired at", "renew etcd-" + kind);

                etcd.issue(kind, "etcd", old);
                var status = prod.status().expect(0);
                assertThat(status.out())
                        .contains("the %s certificate of m1 expires at".formatted(kind));
                assertThat(status.err()).contains(renew);
                assertThat(quorate.run("certs", "status").expect(3).err()).contains(renew);
            }

            prod.startDaemon();
            AdoptedEtcd.await(
                    "the daemon's warning",
                    prod::metrics,
                    text ->
                            text.matches("(?s).*reason=\"CertificateExpiring\"\\S* 1.*")
                                    && text.contains("kind=\"peer\",owner=\"m1\""));
            etcd.renewCertificates();
            assertThat(prod.conditions()).doesNotContain("CertificateExpiring");
        }
    }

    private static void expectInvalid(AdoptedEtcd prod, String problem) {
        var status = prod.status("-o", "json").expect(10).json();
        var first = status.path("conditions").path(0);
        assertThat(first.path("reason").asString()).isEqualTo("CertificateInvalid");
        assertThat(first.path("message").asString()).contains(problem);
        assertThat(RemedyJson.text(status.path("next")))
                .contains("with the tool that issued it")
                .hasLineCount(1);
    }
}
