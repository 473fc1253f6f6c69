package dev.quorate.tests.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.fixture.CommandRun;
import dev.quorate.tests.fixture.Quorate;
import dev.quorate.tests.hosts.KubeadmCluster;
import dev.quorate.tests.hosts.TestHost;
import dev.quorate.tests.hosts.TestHosts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;

/// Tests `cluster adopt --ssh` from a machine that is not a node.
@Tag("full")
class SshAdoptionIT {
    private static final String PKI = "/etc/kubernetes/pki/etcd/";

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    @Test
    void adoptsKubeadmNodesAndRefreshesTheirCertificate() throws Exception {
        try (var kubernetes = KubeadmCluster.start(2)) {
            var first = kubernetes.hosts().host(1);
            var second = kubernetes.hosts().host(2);
            var key = kubernetes.hosts().identityFile();
            var adopt = "cluster adopt prod --ssh-key %s --yes --ssh ops@".formatted(key);
            var state = quorate.stateRoot().resolve("clusters/prod");
            var client = state.resolve("etcd-client.pem");

            var unknown = run(adopt + first.address()).expectRefusal(15, "is not trusted");
            run(remedy(unknown.err(), "host trust") + " --yes").expect(0);
            run(adopt + first.address() + " --dry-run").expect(0);
            assertThat(state).doesNotExist();

            var adopted = run(adopt + first.address() + " --store file://" + directory).expect(0);

            assertThat(adopted.err())
                    .contains("its key are copied from " + PKI + "healthcheck-client.crt");
            assertThat(Files.getPosixFilePermissions(client))
                    .isEqualTo(PosixFilePermissions.fromString("rw-------"));
            assertThat(state.resolve("etcd-ca.crt"))
                    .hasContent(first.succeed("cat " + PKI + "ca.crt"));
            assertThat(client)
                    .hasContent(first.succeed("cat " + PKI + "healthcheck-client.{crt,key}"));

            // A further node keeps the store and the first node.
            run("host trust --yes --ssh ops@" + second.address()).expect(0);
            run(adopt + second.address()).expect(0);
            assertThat(state.resolve("cluster.yaml"))
                    .content()
                    .contains(
                            "name: h1",
                            "name: h2",
                            "file://" + directory,
                            "https://" + first.address(),
                            "https://" + second.address());
            assertThat(run("host check -c prod").expect(0).out()).contains("4 checks: 0 failed");
            assertThat(run("host trust -c prod").expect(0).out())
                    .containsSubsequence("h1", "trusted", "h2", "trusted");

            // The copy expires, while the node has a renewed certificate.
            var expired = directory.resolve("expired.crt");
            var signing =
                    new ProcessBuilder(
                            "openssl",
                            "x509",
                            "-in",
                            client.toString(),
                            "-signkey",
                            client.toString(),
                            "-days",
                            "0",
                            "-out",
                            expired.toString());
            assertThat(signing.inheritIO().start().waitFor()).isZero();
            Files.writeString(
                    client,
                    Files.readString(expired)
                            + second.succeed("cat " + PKI + "healthcheck-client.key"));
            first.succeed("kubeadm certs renew etcd-healthcheck-client");
            var status =
                    await("the certificate to expire")
                            .atMost(Duration.ofMinutes(1))
                            .until(
                                    () -> run("cluster status prod"),
                                    run -> run.out().contains("expired at"));

            run(remedy(status.out() + status.err(), "cluster adopt") + " --yes").expect(0);

            assertThat(client)
                    .hasContent(first.succeed("cat " + PKI + "healthcheck-client.{crt,key}"));
            assertThat(run("cluster status prod").out()).contains("2/2 healthy");

            run("cluster forget prod --yes").expect(0);
            assertThat(client).doesNotExist();
        }
    }

    @Test
    void refusesNodesThatCannotBelongToTheCluster() throws Exception {
        try (var hosts = TestHosts.start(2)) {
            var key = hosts.identityFile();
            var adopt = "cluster adopt pg --ssh-key %s --yes --ssh ops@".formatted(key);
            var first = hosts.host(1);
            var second = hosts.host(2);
            run("host trust --yes --ssh ops@%s,ops@%s:22"
                            .formatted(first.address(), second.address()))
                    .expect(0);
            run(adopt + first.address())
                    .expectRefusal(2, "found no etcd to adopt on " + first.address());

            hosts.all().forEach(host -> host.installPackages("etcd-server"));
            run(adopt + first.address()).expectRefusal(2, "advertises no client URL");

            for (var host : hosts.all()) {
                host.succeed(
                        "printf 'ETCD_%%s_CLIENT_URLS=http://%s:12379\\n' LISTEN ADVERTISE >>/etc/default/etcd; systemctl restart etcd"
                                .formatted(host.address()));
            }
            assertThat(run(adopt + first.address()).expect(0).err())
                    .contains("Debian package", "http://%s:12379".formatted(first.address()));
            run(adopt + second.address()).expectRefusal(2, "is not one of its known members");

            // A node that advertises the address of a recorded host must not replace that host.
            var spec = Files.readString(quorate.stateRoot().resolve("clusters/pg/cluster.yaml"));
            advertise(second, first.address() + ":12379");
            run(adopt + second.address()).expectRefusal(2, "which is the address of host");
            advertise(second, "224.0.0.1:12379");
            run(adopt + second.address()).expectRefusal(2, "is a multicast or broadcast address");
            assertThat(quorate.stateRoot().resolve("clusters/pg/cluster.yaml")).hasContent(spec);

            // An adoption at another endpoint than the advertised one can be repeated.
            advertise(second, second.address() + ":12381");
            var direct =
                    "%s%s --endpoints http://%2$s:12379"
                            .formatted(adopt.replace(" pg ", " direct "), second.address());
            run(direct).expect(0);
            run(direct).expect(0);
        }
    }

    private static void advertise(TestHost host, String hostPort) {
        host.succeed(
                "sed -i 's|^ETCD_ADVERTISE_CLIENT_URLS=.*|ETCD_ADVERTISE_CLIENT_URLS=http://%s|' /etc/default/etcd; systemctl restart etcd"
                        .formatted(hostPort));
    }

    /// Also prints the command and its output, which the guide quotes.
    private CommandRun run(String command) {
        var run = quorate.run(command.split(" "));
        System.out.println(run);
        return run;
    }

    private static String remedy(String output, String command) {
        assertThat(output).contains("quorate " + command);
        return output.substring(output.indexOf("quorate " + command) + "quorate ".length())
                .split("  #|\n", 2)[0];
    }
}
