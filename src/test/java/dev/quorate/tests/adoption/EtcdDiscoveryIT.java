package dev.quorate.tests.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.app.adoption.ConnectionCheck;
import dev.quorate.app.adoption.ConnectionSettings;
import dev.quorate.app.adoption.EtcdDiscovery;
import dev.quorate.manager.spec.ExternalSpec;
import dev.quorate.manager.spec.ExternalSpec.ClientCertificate;
import dev.quorate.manager.spec.ExternalSpec.Installation;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.fixture.EtcdTestBinaries;
import dev.quorate.tests.fixture.ExternalEtcd;
import dev.quorate.tests.fixture.ExternalEtcd.Transport;
import dev.quorate.tests.fixture.Quorate;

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
import java.util.Optional;

/// Tests discovery with real etcd processes and with the files of installers. Each test has its own
/// root directory, whose `proc` shows only that test's processes.
class EtcdDiscoveryIT {
    private static final EtcdTestBinaries ETCD = EtcdTestBinaries.of("3.6.16");
    private static final String KUBEADM_PKI = "/etc/kubernetes/pki/etcd/";
    private static final String KUBESPRAY_PKI = "/etc/ssl/etcd/ssl/";

    /// Has `ca.crt`, and `server` and `client` pairs for localhost, 127.0.0.1 and ::1.
    private static Path pki;

    @RegisterExtension final Quorate quorate = Quorate.forEachTest();
    @TempDir Path root;
    @TempDir Path work;

    private final List<Process> processes = new ArrayList<>();
    private final int port = TestPorts.free();

    @BeforeAll
    static void issueCertificates(@TempDir Path directory) throws IOException {
        ExternalEtcd.start(ETCD.version(), directory, 0, Transport.MUTUAL_TLS).close();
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

    @Test
    void ignoresAProcessOfAnotherLoginAccount() throws Exception {
        var process = Files.createDirectories(root.resolve("proc/4711"));
        Files.writeString(process.resolve("cmdline"), "etcd\0");
        Files.writeString(process.resolve("status"), "Name:\tetcd\nUid:\t54321\t0\t0\t0\n");
        assertThatThrownBy(this::discover)
                .hasMessageContaining("found no etcd")
                .hasMessageContaining("belongs to another user's login account");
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
        assertThat(error.remedy())
                .hasLineCount(2)
                .contains(
                        "--endpoints http://127.0.0.1:" + port,
                        "--endpoints http://127.0.0.1:" + second);
    }

    private Path file(String path) {
        return root.resolve(path.substring(1));
    }

    private Path write(String path, String text) throws IOException {
        Files.createDirectories(file(path).resolveSibling(""));
        return Files.writeString(file(path), text);
    }

    private void certificates(String directory, String... names) throws IOException {
        for (var name : names) {
            write(directory + name, Files.readString(pki.resolve("server.crt")));
        }
    }

    private void process(int pid, String environment, String command) throws IOException {
        write("/proc/" + pid + "/cmdline", command.replace(' ', '\0') + "\0");
        write("/proc/" + pid + "/status", "Uid:\t0\t0\t0\t0\n");
        write("/proc/" + pid + "/environ", environment.replace('\n', '\0'));
        Files.createSymbolicLink(file("/proc/" + pid + "/root"), root);
    }

    private void assertFinds(
            Installation installation,
            String directory,
            String ca,
            String certificate,
            String key) {
        assertThat(discover().spec())
                .isEqualTo(
                        new ExternalSpec(
                                List.of(URI.create("https://127.0.0.1:2379")),
                                Optional.of(file(directory + ca)),
                                Optional.of(
                                        new ClientCertificate(
                                                file(directory + certificate),
                                                file(directory + key))),
                                Optional.empty(),
                                installation));
    }

    private String installKubeadm() throws IOException {
        certificates(
                KUBEADM_PKI,
                "ca.crt",
                "server.crt",
                "server.key",
                "healthcheck-client.crt",
                "healthcheck-client.key");
        var command =
                "etcd --listen-client-urls=https://127.0.0.1:2379,https://192.0.2.11:2379 --client-cert-auth=true --cert-file=PKIserver.crt --key-file=PKIserver.key --trusted-ca-file=PKIca.crt"
                        .replace("PKI", KUBEADM_PKI);
        write(
                "/etc/kubernetes/manifests/etcd.yaml",
                "spec:\n  containers:\n  - command:\n    - "
                        + command.replace(" ", "\n    - ")
                        + "\n    name: etcd\n");
        return command;
    }

    @Test
    void findsKubeadmByManifestAndByProcess() throws Exception {
        var command = installKubeadm();
        assertFinds(
                Installation.KUBEADM,
                KUBEADM_PKI,
                "ca.crt",
                "healthcheck-client.crt",
                "healthcheck-client.key");
        assertThat(discover().source()).endsWith("etcd.yaml (kubeadm static pod)");

        process(812, "", command);
        process(813, "", "etcd grpc-proxy start");
        process(814, "", "kube-apiserver --etcd-servers=https://127.0.0.1:2379");
        assertFinds(
                Installation.KUBEADM,
                KUBEADM_PKI,
                "ca.crt",
                "healthcheck-client.crt",
                "healthcheck-client.key");
        assertThat(discover().source()).isEqualTo("etcd process 812 (kubeadm static pod)");
    }

    @Test
    void findsKubesprayAndMentionsItsEventsCluster() throws Exception {
        certificates(
                KUBESPRAY_PKI,
                "ca.pem",
                "member-n1.pem",
                "member-n1-key.pem",
                "admin-n1.pem",
                "admin-n1-key.pem");
        var variables =
                """
                ETCD_LISTEN_CLIENT_URLS=https://192.0.2.11:2379,https://127.0.0.1:2379
                ETCD_TRUSTED_CA_FILE=PKIca.pem
                ETCD_CERT_FILE=PKImember-n1.pem
                ETCD_KEY_FILE=PKImember-n1-key.pem
                """
                        .replace("PKI", KUBESPRAY_PKI);
        write("/etc/etcd.env", variables);
        assertFinds(
                Installation.KUBESPRAY,
                KUBESPRAY_PKI,
                "ca.pem",
                "admin-n1.pem",
                "admin-n1-key.pem");

        process(700, variables.replace("2379", "2383"), "/usr/local/bin/etcd");
        process(701, variables, "/usr/local/bin/etcd");
        assertFinds(
                Installation.KUBESPRAY,
                KUBESPRAY_PKI,
                "ca.pem",
                "admin-n1.pem",
                "admin-n1-key.pem");
        assertThat(discover().notes())
                .singleElement()
                .asString()
                .contains("etcd process 700", "--endpoints https://127.0.0.1:2383 --cacert");
    }

    private String installRancher(String name) throws IOException {
        var server = "/var/lib/rancher/" + name + "/server/";
        certificates(
                server + "tls/etcd/",
                "server-ca.crt",
                "server-client.crt",
                "server-client.key",
                "client.crt",
                "client.key");
        write(server + "db/etcd/name", "n1");
        return server;
    }

    @Test
    void findsK3sButRefusesItsSqliteStore() throws Exception {
        var server = installRancher("k3s");
        write(server + "db/state.db", "");
        var error = catchThrowableOfType(OperatorException.class, this::discover);
        assertThat(error).hasMessageContainingAll("k3s", "SQLite");
        assertThat(error.code()).isEqualTo(ErrorCode.NOT_ETCD);

        write(server + "db/etcd/member/snap/db", "");
        assertFinds(
                Installation.K3S,
                server + "tls/etcd/",
                "server-ca.crt",
                "client.crt",
                "client.key");
    }

    @Test
    void findsRke2ByFilesAndByProcess() throws Exception {
        var server = installRancher("rke2");
        write(server + "db/etcd/member/snap/db", "");
        assertFinds(
                Installation.RKE2,
                server + "tls/etcd/",
                "server-ca.crt",
                "client.crt",
                "client.key");

        write(
                server + "db/etcd/config",
                """
                client-transport-security:
                  cert-file: TLS/server-client.crt
                  client-cert-auth: true
                  key-file: TLS/server-client.key
                  trusted-ca-file: TLS/server-ca.crt
                listen-client-http-urls: https://127.0.0.1:2382
                listen-client-urls: https://127.0.0.1:2379,https://192.0.2.11:2379
                peer-transport-security:
                  trusted-ca-file: TLS/peer-ca.crt
                """
                        .replace("TLS", server + "tls/etcd"));
        process(900, "", "etcd --config-file=" + server + "db/etcd/config");
        assertFinds(
                Installation.RKE2,
                server + "tls/etcd/",
                "server-ca.crt",
                "client.crt",
                "client.key");
        assertThat(discover().source()).isEqualTo("etcd process 900 (RKE2)");
    }

    @Test
    void findsDebianPackage() throws Exception {
        write("/etc/default/etcd", "# ETCD_LISTEN_CLIENT_URLS=\"http://localhost:1\"\n");
        assertThat(discover().spec().endpoints())
                .containsExactly(URI.create("http://localhost:2379"));

        write(
                "/etc/default/etcd",
                "ETCD_LISTEN_CLIENT_URLS=\"unix://etcd:0,http://0.0.0.0:4001\"\n");
        assertThat(discover().spec().endpoints())
                .containsExactly(URI.create("http://127.0.0.1:4001"));

        process(300, "ETCD_NAME=n1", "/usr/bin/etcd");
        assertThat(discover().source()).isEqualTo("etcd process 300 (Debian package)");
        assertThat(discover().spec().installation()).isEqualTo(Installation.DEBIAN);
    }

    @Test
    void fallsBackToServerCertificateAndSaysSo() throws Exception {
        certificates("/etc/etcd/tls/", "ca.crt", "server.crt", "server.key");
        process(
                300,
                "",
                "etcd --listen-client-urls=https://0.0.0.0:2379"
                    + " --cert-file=/etc/etcd/tls/server.crt --key-file=/etc/etcd/tls/server.key"
                    + " --client-cert-auth");

        assertFinds(Installation.OTHER, "/etc/etcd/tls/", "ca.crt", "server.crt", "server.key");
        assertThat(discover().notes()).singleElement().asString().contains("the server's is used");
    }

    @Test
    void recordsTheUnitOnlyOfAServicesMainProcess() throws Exception {
        process(812, "SYSTEMD_EXEC_PID=812", "/opt/etcd --name a");
        write("/proc/812/status", "Name:\tetcd\nPPid:\t1\nUid:\t0\t0\t0\t0\n");
        write("/proc/812/cgroup", "0::/system.slice/system-store.slice/store@main.service\n");
        assertThat(discover().spec().installation()).isEqualTo(Installation.SYSTEMD);
        assertThat(discover().spec().unit()).contains("store@main.service");

        write("/proc/812/environ", "SYSTEMD_EXEC_PID=81");
        assertThat(discover().spec().installation()).isEqualTo(Installation.OTHER);
        assertThat(discover().spec().unit()).isEmpty();
    }

    @Test
    void refusesIfNothingIsFound() {
        var error = catchThrowableOfType(OperatorException.class, this::discover);
        assertThat(error.code()).isEqualTo(ErrorCode.DISCOVERY_FAILED);
        assertThat(error.remedy()).contains("--endpoints");
    }

    @Test
    void suggestsSudoWithoutPermission() throws Exception {
        var server = file(installRancher("k3s"));
        try {
            AdoptionProgram.close(server);
            assertThat(AdoptionProgram.runUnprivileged(List.of(root.toString())))
                    .contains("permission denied", server + " is owned by", "sudo");
        } finally {
            Files.setPosixFilePermissions(server, PosixFilePermissions.fromString("rwx------"));
        }
        process(300, "", "etcd");
        AdoptionProgram.close(file("/proc/300/environ"));
        assertThat(AdoptionProgram.runUnprivileged(List.of(root.toString())))
                .contains("etcd process 300", "permission denied", "sudo");
    }

    @Test
    void flagsOverrideSingleDiscoveredValues() throws Exception {
        installKubeadm();
        var flags =
                new ConnectionSettings.Flags(
                        Optional.of("n1:2379"),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of("root"),
                        Optional.empty(),
                        Optional.of(discover()));
        var variables =
                Map.of("ETCDCTL_CACERT", "/of/another/cluster", "ETCDCTL_PASSWORD", "secret");

        var resolved = ConnectionSettings.resolve(flags, variables, work.resolve("password"));

        var found = discover();
        assertThat(resolved.spec())
                .isEqualTo(
                        new ExternalSpec(
                                List.of(URI.create("https://n1:2379")),
                                found.spec().caFile(),
                                found.spec().client(),
                                Optional.of(
                                        new ExternalSpec.Login("root", work.resolve("password"))),
                                Installation.KUBEADM));
        assertThat(resolved.source()).contains(found.source() + ", ETCDCTL_PASSWORD");
    }
}
