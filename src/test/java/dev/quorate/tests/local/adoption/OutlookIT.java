package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.tests.support.InProcessCli;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/// Tests what status and `doctor` tell the owner of an adopted cluster about its CA and its
/// version.
class OutlookIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @TempDir private Path directory;

    private InProcessCli at(Instant time) {
        return new InProcessCli(quorate.stateRoot(), InstantSource.fixed(time));
    }

    @Test
    void warnsInTheLastTenthOfTheCasLifetime() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.6.18",
                        directory.resolve("etcd"),
                        1,
                        UnmanagedEtcd.Transport.MUTUAL_TLS)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);
            assertThat(prod.conditions())
                    .doesNotContain("CaExpiring", "VersionDefect", "VersionUnsupported");
            assertThat(doctor(at(Instant.now())))
                    .containsPattern("etcd CA +OK +expires at 2")
                    .containsPattern("etcd version +OK +3.6.18");

            etcd.replaceCa(Instant.now().minus(Duration.ofDays(3650 - 200)));
            etcd.awaitReady();

            String status = prod.status().expect(0).out();
            assertThat(status).contains("the cluster's CA expires at 2");
            assertThat(prod.conditions())
                    .contains("CaExpiring")
                    .doesNotContain("CertificateExpiring");
            assertThat(quorate.run("certs", "status").expect(3).err()).contains("renew the CA");
            assertThat(doctor(at(Instant.now())))
                    .containsPattern("etcd CA +WARNING +expires at 2.*renew the CA");
            assertThat(doctor(at(Instant.now().plus(Duration.ofDays(201)))))
                    .containsPattern("etcd CA +FAILED +expired at 2");
            // The members still accept connections, as they do with a renewed CA.
            assertThat(at(Instant.now().plus(Duration.ofDays(201))).run("cluster", "status").out())
                    .contains("Quorate's copy of the CA expired at 2")
                    .doesNotContain("new TLS connections fail");

            etcd.member(1).stop();
            assertThat(doctor(at(Instant.now())))
                    .containsPattern("etcd CA +NOTE +unknown")
                    .containsPattern("etcd version +NOTE +unknown");
        }
    }

    @Test
    void anOldVersionIsOnlyANote() throws Exception {
        try (var etcd =
                UnmanagedEtcd.start(
                        "3.4.23", directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN)) {
            var prod = new AdoptedEtcd(quorate, etcd, directory);

            assertThat(prod.status().expect(0).out())
                    .contains("HEALTHY")
                    .containsPattern("Note +support for etcd 3.4 end\\w+ on 2026-06-01")
                    .containsPattern("Note +etcd 3.4.23 has 3 known defects");
            assertThat(doctor(at(Instant.parse("2026-06-01T12:00:00Z"))))
                    .containsPattern("etcd version +NOTE +support for etcd 3.4 ends on 2026-06-01")
                    .contains("upgrade etcd to 3.4.45")
                    .doesNotContain("etcd CA");
            assertThat(doctor(at(Instant.parse("2026-06-02T12:00:00Z")))).contains("3.4 ended on");
        }
    }

    /// The exit code also depends on this machine.
    private static String doctor(InProcessCli cli) {
        return cli.run("doctor", "-c", "prod", "-o", "wide").out();
    }
}
