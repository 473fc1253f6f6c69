package dev.quorate.tests.local.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.ClusterPki;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.tests.hosts.servers.Fleet;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.CreatedCluster;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.MemberProcess;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

/// Tests replacing the CAs of a cluster that is in use, and of one that is down.
class CaRotationIT {
    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();

    @Test
    void replacesTheCasUnderLoad() throws Exception {
        rotateUnderLoad(quorate.create("prod", 3, "3.6.18"), false);
    }

    @Test
    void replacesTheCasOnServersAndResumesAfterAKill() throws Exception {
        rotateUnderLoad(Fleet.shared().reset().create(quorate, "prod", 3, 3), true);
    }

    private void rotateUnderLoad(CreatedCluster cluster, boolean kill) throws Exception {
        var old = issue("old");
        rotate("finish", "--confirm", "prod").expectRefusal(6, "rotate-ca start -c prod");
        try (var writer = RecordingWriter.to(cluster, old)) {
            assertThat(rotate("start", "--dry-run").expect(0).err()).contains("Stop prod-3");
            assertThat(cluster.directory().resolve("pki/rotation")).doesNotExist();
            killAfter(kill, "Stopped", "start", "--yes");
            assertThat(rotate("start", "--yes").expect(0).err()).contains("ca-bundle.pem");
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }

        var fresh = issue("fresh");
        assertThat(fresh.caFile().orElseThrow())
                .hasSameTextualContentAs(cluster.directory().resolve("pki/ca-bundle.pem"));
        assertEveryMemberAccepts(cluster, old);
        try (var writer = RecordingWriter.to(cluster, fresh)) {
            rotate("finish", "--yes")
                    .expectRefusal(7, "will stop working: old\n", "--confirm prod");
            killAfter(kill, "Stopped", "finish", "--confirm", "prod");
            rotate("finish", "--confirm", "prod").expect(0);
            writer.awaitProgress();
            writer.verifyAllPresent(cluster);
        }

        assertEveryMemberAccepts(cluster, fresh);
        assertEveryMemberRejects(
                cluster, new ClientCredentials(true, fresh.caFile(), old.client(), old.login()));
        rotate("rollback", "--yes").expectRefusal(6, "no CA rotation is in progress");
        assertThat(quorate.run("certs", "status", "-c", "prod").expect(4).err())
                .containsOnlyOnce("error: ")
                .contains("its CA has been replaced", "quorate certs issue old -c prod");
    }

    @Test
    void rollbackWithdrawsTrustFromTheNewCa() throws Exception {
        var cluster = quorate.create("prod", 3, "3.6.18");
        var old = issue("old");
        quorate.succeed("member", "stop", "prod-2", "-c", "prod", "--yes");
        rotate("start", "--yes").expectRefusal(6, "members are unhealthy: prod-2");
        quorate.succeed("member", "start", "prod-2", "-c", "prod");
        rotate("start", "--yes").expect(0);
        var fresh = issue("fresh");

        assertThat(rotate("rollback", "--yes").expect(0).err())
                .contains("will stop working: fresh");

        assertEveryMemberAccepts(cluster, old);
        assertEveryMemberRejects(cluster, fresh);
    }

    @Test
    void replacesExpiredCasAndKeepsTheData() throws Exception {
        var cluster = quorate.create("prod", 3, "3.6.18");
        try (var writer = RecordingWriter.to(cluster)) {
            writer.stop();
            cluster.memberProcesses().forEach(MemberProcess::kill);
            expireCas(cluster);
            quorate.run("member", "start", "prod-1", "prod-2", "-c", "prod");
            quorate.run("cluster", "apply", "-c", "prod", "--yes")
                    .expectRefusal(6, "quorate certs rotate-ca start -c prod");

            rotate("start", "--yes").expect(0);
            rotate("finish", "--confirm", "prod").expect(0);

            assertThat(CreatedCluster.each(cluster.status(), "state"))
                    .containsExactly("healthy", "healthy", "healthy");
            writer.verifyAllPresent(cluster);
        }
    }

    private static void expireCas(CreatedCluster cluster) throws IOException {
        var pki = ClusterPki.open(cluster.directory().resolve("pki"));
        var past = Instant.now().minus(Duration.ofDays(3));
        for (var name : List.of("peer-ca", "client-ca")) {
            CertificateAuthority.create("prod", name, Duration.ofDays(1), past)
                    .save(pki.directory().resolve(name));
        }
        for (var member : List.of("prod-1", "prod-2", "prod-3")) {
            pki.issueMember(
                    member,
                    List.of(AlternativeName.parse("127.0.0.1"), AlternativeName.parse("localhost")),
                    Duration.ofDays(1),
                    past);
        }
        pki.issueClient(ClusterPki.OWN_CLIENT, Duration.ofDays(1), past);
    }

    private ClientCredentials issue(String name) throws IOException {
        var out = Files.createTempDirectory(quorate.stateRoot(), name);
        quorate.succeed("certs", "issue", name, "-c", "prod", "--to-dir", out.toString());
        return ClientCredentials.mutualTls(
                out.resolve("ca.pem"), out.resolve("cert.pem"), out.resolve("key.pem"));
    }

    private static String[] command(String... arguments) {
        return Stream.of(
                        Stream.of("certs", "rotate-ca"),
                        Stream.of(arguments),
                        Stream.of("-c", "prod"))
                .flatMap(words -> words)
                .toArray(String[]::new);
    }

    private CommandRun rotate(String... arguments) {
        return quorate.run(command(arguments));
    }

    private void killAfter(boolean kill, String progress, String... arguments) throws IOException {
        if (kill) {
            var running = quorate.start(command(arguments));
            assertThat(running.awaitCondition(() -> running.errors().contains(progress))).isTrue();
            running.kill();
        }
    }

    private static void assertEveryMemberAccepts(CreatedCluster cluster, ClientCredentials client)
            throws Exception {
        for (var endpoint : cluster.endpoints()) {
            assertThat(
                            new Etcdctl(cluster.programs(), client)
                                    .run(endpoint, "", "put", "key", "value"))
                    .startsWith("OK");
        }
    }

    private static void assertEveryMemberRejects(CreatedCluster cluster, ClientCredentials client) {
        for (var endpoint : cluster.endpoints()) {
            assertThatThrownBy(() ->
                            new Etcdctl(cluster.programs(), client)
                                    .run(
                                            endpoint,
                                            "",
                                            "--command-timeout=1s",
                                            "put",
                                            "key",
                                            "value"))
                    .isInstanceOf(IllegalStateException.class);
        }
    }
}
