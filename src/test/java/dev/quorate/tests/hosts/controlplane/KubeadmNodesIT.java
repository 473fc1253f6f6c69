package dev.quorate.tests.hosts.controlplane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.hosts.kubeadm.KubeadmRestoreIT;
import dev.quorate.tests.support.ChecklistOperator;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.hosts.KubeadmCluster;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;

/// Adopts two kubeadm nodes over SSH, then loses one and follows the printed commands.
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class KubeadmNodesIT {
    private static final String RECOVER = "dr recover-quorum -c prod --confirm prod";
    private static final String PKI = "/etc/kubernetes/pki/etcd/";

    @AutoClose private static KubeadmCluster kubernetes;

    @RegisterExtension private final Quorate quorate = Quorate.offlineForEachTest();

    @TempDir private Path directory;

    @BeforeAll
    static void startNodes() throws Exception {
        kubernetes = KubeadmCluster.start(2);
    }

    @Test
    @Order(1)
    void adoptsKubeadmNodesAndRefreshesTheirCertificate(@TempDir Path workDirectory)
            throws Exception {
        var first = kubernetes.hosts().host(1);
        var second = kubernetes.hosts().host(2);
        var key = kubernetes.hosts().identityFile();
        var adopt = "cluster adopt prod --ssh-key %s --yes --ssh ops@".formatted(key);
        var state = quorate.stateRoot().resolve("clusters/prod");
        var client = state.resolve("etcd-client.pem");

        var unknown = run(adopt + first.address()).expectRefusal(15, "is not trusted");
        run(remedy(unknown.err(), "host trust") + " --yes").expect(0);
        run(adopt + first.address() + " --dry-run --store file://" + directory).expect(0);
        assertThat(state).doesNotExist();

        var adopted = run(adopt + first.address() + " --store file://" + directory).expect(0);

        assertThat(adopted.err())
                .contains("its key are copied from " + PKI + "healthcheck-client.crt");
        assertThat(Files.getPosixFilePermissions(client))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(state.resolve("etcd-ca.crt")).hasContent(first.succeed("cat " + PKI + "ca.crt"));
        assertThat(client).hasContent(first.succeed("cat " + PKI + "healthcheck-client.{crt,key}"));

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
        assertThat(run("doctor -c prod").expect(0).out()).contains("7 checks: 0 failed");
        assertThat(run("host trust -c prod").expect(0).out())
                .containsSubsequence("h1", "trusted", "h2", "trusted");
        new ChecklistOperator(quorate, workDirectory, Map.of(), _ -> false)
                .follow("control plane files");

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
                                run -> run.words().contains("expired at"));

        run(remedy(status.out() + status.err(), "cluster adopt") + " --yes").expect(0);

        assertThat(client).hasContent(first.succeed("cat " + PKI + "healthcheck-client.{crt,key}"));
        assertThat(run("cluster status prod").out()).contains("2/2 healthy");

        run("cluster forget prod --yes").expect(0);
        assertThat(client).doesNotExist();
    }

    @Test
    @Order(2)
    void continuesWithoutALostNodeAndAddsItBack() throws Exception {
        var first = kubernetes.hosts().host(1);
        var second = kubernetes.hosts().host(2);
        KubeadmRestoreIT.adopt(quorate, kubernetes.hosts());
        kubernetes.kubectl(first, "create", "configmap", "in-no-backup");
        second.kill();

        run(RECOVER).expectRefusal(15, "h2", "--override unreachable-hosts");
        var recovered = run(RECOVER + " --override unreachable-hosts --reason lost").expect(0);

        assertThat(kubernetes.kubectl(first, "get", "configmaps")).contains("in-no-backup");
        first.succeed(printed(recovered, "delete node"));
        // kubeadm looks for the interface with the default route.
        first.succeed("ip route add default via " + first.address());
        assertThat(first.succeed(printed(recovered, "kubeadm token")))
                .contains("kubeadm join", "--control-plane --certificate-key");
        second.wipe();
        kubernetes.join(second);
        assertThat(run("cluster status prod").out()).contains("2/2 healthy");
    }

    private static String remedy(String output, String command) {
        assertThat(output).contains("quorate " + command);
        return output.substring(output.indexOf("quorate " + command) + "quorate ".length())
                .split("  #|\n", 2)[0];
    }

    private static String printed(CommandRun run, String part) {
        return run.err()
                .lines()
                .filter(line -> line.contains(part))
                .findFirst()
                .orElseThrow()
                .replace("next:", "");
    }

    private CommandRun run(String command) {
        var run = quorate.run(command.split(" "));
        System.out.printf("$ quorate %s%n%s%s%n", command, run.err(), run.out());
        return run;
    }
}
