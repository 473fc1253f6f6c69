package dev.quorate.tests.local.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.OperatorException;
import dev.quorate.app.adoption.ConnectionCheck;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.UnmanagedEtcd;
import dev.quorate.tests.support.UnmanagedEtcd.Transport;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests discovery with real etcd processes and real file permissions. Each test has its own root
/// directory, whose `proc` shows only that test's processes.
class EtcdDiscoveryIT {
    private static final EtcdTestBinaries ETCD = EtcdTestBinaries.of("3.6.18");

    /// Has `ca.crt`, and `server` and `client` pairs for localhost, 127.0.0.1 and ::1.
    private static Path pki;

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir Path root;
    @TempDir Path work;

    private final List<Process> processes = new ArrayList<>();
    private final int port = TestPorts.free();

    @BeforeAll
    static void issueCertificates(@TempDir Path directory) throws IOException {
        UnmanagedEtcd.start(ETCD.version(), directory, 0, Transport.MUTUAL_TLS).close();
        pki = directory;
    }

    @AfterEach
    void killProcesses() throws InterruptedException {
        for (var process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    private EtcdDiscovery.Found discover() {
        return new EtcdDiscovery(root).discover();
    }

    /// Starts etcd, possibly through a wrapper that ends in `exec`.
    private long start(Map<String, String> variables, String... command) throws IOException {
        var builder = new ProcessBuilder(command).directory(work.toFile());
        builder.environment()
                .putAll(
                        Map.of(
                                "ETCD_LISTEN_PEER_URLS",
                                "http://127.0.0.1:" + TestPorts.free(),
                                "ETCD_DATA_DIR",
                                "data" + processes.size()));
        builder.environment().putAll(variables);
        var log = work.resolve(processes.size() + ".log");
        var process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
        processes.add(process);
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(() -> assertThat(log).content().contains("serving client traffic"));
        var name = Long.toString(process.pid());
        Files.createSymbolicLink(
                Files.createDirectories(root.resolve("proc")).resolve(name),
                Path.of("/proc", name));
        return process.pid();
    }

    private long startPlain(int clientPort, String... prefix) throws IOException {
        var url = "http://127.0.0.1:" + clientPort;
        var command = new ArrayList<>(List.of(prefix));
        command.add(ETCD.etcd().toString());
        return start(
                Map.of("ETCD_LISTEN_CLIENT_URLS", url, "ETCD_ADVERTISE_CLIENT_URLS", url),
                command.toArray(String[]::new));
    }

    private void assertFindsMutualTls(String host) throws Exception {
        var spec = discover().spec();
        assertThat(spec.endpoints())
                .containsExactly(URI.create("https://%s:%d".formatted(host, port)));
        assertThat(spec.caFile()).contains(pki.resolve("ca.crt"));
        assertThat(spec.client())
                .contains(
                        new ClientCertificate(
                                pki.resolve("client.crt"), pki.resolve("client.key")));
        assertThat(ConnectionCheck.run(spec, InstantSource.system()).members()).isEqualTo(1);
    }

    private static void assumeNamespaces() throws Exception {
        assumeTrue(
                AdoptionProgram.isRoot()
                        && new ProcessBuilder("sh", "-c", "unshare -mn true").start().waitFor()
                                == 0,
                "this test needs root and namespaces");
    }

    @Test
    void readsFlagsAndChoosesAnAddressInTheCertificate() throws Exception {
        var urls = "https://127.0.0.2:%d,https://127.0.0.1:%d".formatted(port, port);
        var pid =
                start(
                        Map.of(),
                        ETCD.etcd().toString(),
                        "--listen-client-urls",
                        urls,
                        "-advertise-client-urls=" + urls,
                        "--client-cert-auth",
                        "--cert-file=" + work.relativize(pki.resolve("server.crt")),
                        "--key-file",
                        pki + "/server.key",
                        "--trusted-ca-file=" + pki + "/ca.crt");

        assertFindsMutualTls("127.0.0.1");
        assertThat(discover().source()).isEqualTo("etcd process " + pid);
        assertThat(discover().notes()).isEmpty();
    }

    private Map<String, String> tlsVariables(Path directory) {
        return Map.of(
                "ETCD_LISTEN_CLIENT_URLS", "https://127.0.0.1:" + port,
                "ETCD_ADVERTISE_CLIENT_URLS", "https://127.0.0.1:" + port,
                "ETCD_CERT_FILE", directory + "/server.crt",
                "ETCD_KEY_FILE", directory + "/server.key",
                "ETCD_TRUSTED_CA_FILE", directory + "/ca.crt");
    }

    @Test
    void readsEnvironment() throws Exception {
        start(tlsVariables(pki), ETCD.etcd().toString());
        assertFindsMutualTls("127.0.0.1");
    }

    @Test
    void prefersConfigFileToFlagsAndEnvironment() throws Exception {
        Files.writeString(
                work.resolve("etcd.yaml"),
                """
                listen-client-urls: https://localhost:PORT
                advertise-client-urls: https://localhost:PORT
                listen-peer-urls: http://127.0.0.1:PEER
                client-transport-security:
                  cert-file: PKI/server.crt
                  key-file: PKI/server.key
                  trusted-ca-file: PKI/ca.crt
                peer-transport-security:
                  trusted-ca-file:
                """
                        .replace("PORT", "" + port)
                        .replace("PEER", "" + TestPorts.free())
                        .replace("PKI", pki.toString()));
        start(
                Map.of("ETCD_TRUSTED_CA_FILE", "/ignored"),
                ETCD.etcd().toString(),
                "--config-file=etcd.yaml",
                "--listen-client-urls=http://127.0.0.1:1");
        assertFindsMutualTls("localhost");
    }

    @Test
    void translatesPathsOfAContainerToHostPaths() throws Exception {
        assumeNamespaces();
        var certs = Files.createDirectory(work.resolve("certs"));
        var bin = Files.createDirectory(work.resolve("bin"));
        var script =
                "mount --bind %s %s && mount -t tmpfs none %s && cp %s %3$s && exec %3$s/etcd"
                        .formatted(pki, certs, bin, ETCD.etcd());
        start(tlsVariables(certs), "unshare", "-m", "sh", "-c", script);

        assertFindsMutualTls("127.0.0.1");
    }

    @Test
    void ignoresOtherNetworkNamespaces() throws Exception {
        assumeNamespaces();
        var other =
                startPlain(
                        TestPorts.free(),
                        "unshare",
                        "-n",
                        "sh",
                        "-c",
                        "ip link set lo up && exec $0");
        assertThatThrownBy(this::discover)
                .hasMessageContainingAll(
                        "found no etcd",
                        "process %d in another network namespace".formatted(other));

        startPlain(port);
        assertThat(discover().spec().endpoints())
                .containsExactly(URI.create("http://127.0.0.1:" + port));
    }

    @Test
    void ignoresMembersThatQuorateRuns() throws Exception {
        var pid =
                Long.toString(
                        quorate.create("own", 1, ETCD.version())
                                .memberProcesses()
                                .getFirst()
                                .pid());
        Files.createSymbolicLink(
                Files.createDirectory(root.resolve("proc")).resolve(pid), Path.of("/proc", pid));

        assertThatThrownBy(this::discover).hasMessageContaining("found no etcd");
    }

    @Test
    void listsFlagsOfEachProcessIfNoneIsTheMainOne() throws Exception {
        var second = TestPorts.free();
        startPlain(port);
        startPlain(second);

        var error = catchThrowableOfType(OperatorException.class, this::discover);
        assertThat(error).hasMessageContaining("found 2 etcd processes");
        assertThat(error.remedy().text())
                .hasLineCount(2)
                .contains(
                        "--endpoints http://127.0.0.1:" + port,
                        "--endpoints http://127.0.0.1:" + second);
    }

    @Test
    void suggestsSudoWithoutPermission() throws Exception {
        var server = Files.createDirectories(root.resolve("var/lib/rancher/k3s/server"));
        try {
            AdoptionProgram.close(server);
            assertThat(AdoptionProgram.runUnprivileged(List.of(root.toString())))
                    .contains("permission denied", server + " is owned by", "sudo");
        } finally {
            Files.setPosixFilePermissions(server, PosixFilePermissions.fromString("rwx------"));
        }
        var process = Files.createDirectories(root.resolve("proc/300"));
        Files.writeString(process.resolve("cmdline"), "etcd\0");
        Files.writeString(process.resolve("status"), "Uid:\t0\t0\t0\t0\n");
        AdoptionProgram.close(Files.createFile(process.resolve("environ")));
        assertThat(AdoptionProgram.runUnprivileged(List.of(root.toString())))
                .contains("etcd process 300", "permission denied", "sudo");
    }
}
