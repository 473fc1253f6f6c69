package dev.quorate.app.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.quorate.ErrorCode;
import dev.quorate.OperatorException;
import dev.quorate.manager.spec.AdoptedAccess;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.InstallationKind;
import dev.quorate.manager.spec.NodeLayout;
import dev.quorate.manager.spec.RancherServer;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests discovery with the files of installers. Each test has its own root directory and `proc`.
class EtcdDiscoveryTest {

    private static final String KUBEADM_PKI = "/etc/kubernetes/pki/etcd/";
    private static final String KUBESPRAY_PKI = "/etc/ssl/etcd/ssl/";

    private static String certificatePem;

    @TempDir Path root;
    @TempDir Path work;

    @BeforeAll
    static void issueCertificate(@TempDir Path directory) throws Exception {
        certificatePem =
                Files.readString(
                        TestCertificates.issue(directory, "server", Instant.now()).certFile());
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

    @Test
    void doesNotSayThatNoProcessRunsIfItCannotListThem() throws Exception {
        write("/proc", "");

        assertThatThrownBy(this::discover)
                .hasMessageContainingAll(
                        "cannot list the processes", root.resolve("proc").toString())
                .hasMessageNotContaining("no process");
    }

    @Test
    void trustsALoginAccountsProcessOnlyIfSystemdReportsItAsAUnitsMainProcess() throws Exception {
        process(812, "SYSTEMD_EXEC_PID=812", "/opt/etcd --name a");
        write("/proc/812/status", "Name:\tetcd\nPPid:\t1\nUid:\t54321\t0\t0\t0\n");
        Path systemctl =
                write(
                        "/bin/systemctl",
                        """
                        #!/bin/sh
                        case $* in *' etcd.service' | *' user@'*) echo MainPID=812 ;; *) echo MainPID=81 ;; esac
                        """);
        assertThat(systemctl.toFile().setExecutable(true)).isTrue();
        var discovery =
                new EtcdDiscovery(
                        root, new MachineFiles.Local(systemctl.toString()), "this machine");

        for (String group :
                List.of(
                        "system.slice/cron.service",
                        "user.slice/user-54321.slice/user@54321.service",
                        "user.slice/user-54321.slice/user@54321.service/a:/x.slice/etcd.service",
                        "user.slice/user-54321.slice/user@54321.service/app.slice/etcd.service",
                        "kubepods.slice/cri-containerd-1.scope")) {
            write("/proc/812/cgroup", "0::/" + group + "\n");
            assertThatThrownBy(discovery::discover)
                    .hasMessageContaining("ignored etcd process 812");
        }

        write("/proc/812/cgroup", "0::/system.slice/etcd.service\n");
        assertThat(discovery.discover().spec().unit()).contains("etcd.service");

        Files.delete(systemctl);
        assertThatThrownBy(discovery::discover).hasMessageContaining("ignored etcd process 812");
    }

    @Test
    void findsKubeadmByManifestAndByProcess() throws Exception {
        var command = installKubeadm();
        assertFinds(
                InstallationKind.KUBEADM,
                KUBEADM_PKI,
                "ca.crt",
                "healthcheck-client.crt",
                "healthcheck-client.key");
        assertThat(discover().source()).endsWith("etcd.yaml (kubeadm static pod)");

        process(812, "", command);
        process(813, "", "etcd grpc-proxy start");
        process(814, "", "kube-apiserver --etcd-servers=https://127.0.0.1:2379");
        assertFinds(
                InstallationKind.KUBEADM,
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
                InstallationKind.KUBESPRAY,
                KUBESPRAY_PKI,
                "ca.pem",
                "admin-n1.pem",
                "admin-n1-key.pem");

        process(700, variables.replace("2379", "2383"), "/usr/local/bin/etcd");
        process(701, variables, "/usr/local/bin/etcd");
        assertFinds(
                InstallationKind.KUBESPRAY,
                KUBESPRAY_PKI,
                "ca.pem",
                "admin-n1.pem",
                "admin-n1-key.pem");
        assertThat(discover().notes())
                .singleElement()
                .asString()
                .contains("etcd process 700", "--endpoints https://127.0.0.1:2383 --cacert");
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
                InstallationKind.K3S,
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
                InstallationKind.RKE2,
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
                InstallationKind.RKE2,
                server + "tls/etcd/",
                "server-ca.crt",
                "client.crt",
                "client.key");
        assertThat(discover().source()).isEqualTo("etcd process 900 (RKE2)");
    }

    @Test
    void readsTheSettingsOfK3sInTheirOrderOfPrecedence() throws Exception {
        for (String name : List.of("variable", "config", "drop-in", "a flag")) {
            write("/" + name + "/server/db/etcd/member/snap/db", "");
        }
        write("/etc/systemd/system/k3s-agent.service", "ExecStart=/bin/k3s agent");
        write(
                "/etc/systemd/system/k3s-a.service",
                "EnvironmentFile=-/etc/default/%N\n"
                        + "ExecStart=/bin/k3s \\\n"
                        + " server \\\n"
                        + " '-c' '/k.yaml' \\\n\n");
        write("/etc/default/k3s-a", "K3S_DATA_DIR='/variable'");
        assertThat(discover().spec().layout().data().entries()).containsExactly("/variable");
        write("/k.yaml", "data-dir: /config\nhttps-listen-port: 7443");
        assertThat(discover().spec().layout().data().entries()).containsExactly("/config");
        write("/k.yaml.d/a.yaml", "\"data-dir\": /drop-in");
        assertThat(discover().spec().layout().data().entries()).containsExactly("/drop-in");
        write(
                "/etc/systemd/system/k3s-a.service.d/a.conf",
                "ExecStart=\nExecStart=/bin/k3s server --config=/k.yaml -d '/a flag'");

        RancherServer server = discover().spec().rancher().orElseThrow();
        assertThat(server.tokenFile()).hasToString("/a flag/server/token");
        assertThat(server.unit()).isEqualTo("k3s-a");
        assertThat(server.joinPort()).isEqualTo(7443);
    }

    @Test
    void readsTheCommandOfK3sFromAVariable() throws Exception {
        write("/srv/k3s/server/db/etcd/member/snap/db", "");
        write(
                "/lib/systemd/system/k3s.service",
                "EnvironmentFile=/etc/%p/*.env\nExecStart=/bin/k3s $ARGS");
        write("/etc/k3s/a.env", "ARGS=\"server server --disable a b --data-dir \\\"/srv/k3s\\\"\"");
        write("/etc/rancher/k3s/config.yaml", "supervisor-port: 0\nhttps-listen-port: 7443");

        RancherServer server = discover().spec().rancher().orElseThrow();

        assertThat(server.dataDir()).hasToString("/srv/k3s");
        assertThat(server.joinPort()).isEqualTo(7443);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    /etc/rancher/k3s/config.yaml    | data-dir: [                                     | config.yaml is not valid YAML
                    /etc/rancher/k3s/config.yaml    | https-listen-port: auto                         | is not a port: auto
                    /etc/systemd/system/k3s.service | ExecStart=/opt/start-k3s.sh                     | does not show the server's flags
                    /etc/systemd/system/k3s.service | ExecStart=/bin/k3s server -d %S/k3s             | cannot resolve in %S/k3s
                    /etc/systemd/system/k3s.service | ExecStart=/bin/k3s server -d ${STATE_DIRECTORY} | uses the variable STATE_DIRECTORY
                    """)
    void usesNoDefaultOfK3sForASettingThatItCannotRead(String file, String text, String problem)
            throws Exception {
        write(installRancher("k3s") + "db/etcd/member/snap/db", "");
        write(file, text);

        var error = catchThrowableOfType(OperatorException.class, this::discover);

        assertThat(error).hasMessageContaining(problem);
        assertThat(error.code()).isEqualTo(ErrorCode.DISCOVERY_FAILED);
    }

    @Test
    void readsAConfigurationInUtf16() throws Exception {
        write("/etc/default/etcd", "DAEMON_ARGS=\"--config-file /etc/etcd.yml\"");
        Files.writeString(
                file("/etc/etcd.yml"),
                "listen-client-urls: http://127.0.0.1:4001",
                StandardCharsets.UTF_16);

        assertThat(discover().spec().endpoints())
                .containsExactly(URI.create("http://127.0.0.1:4001"));
    }

    @Test
    void readsTheArgumentsAndTheConfigurationOfAStoppedEtcd() throws Exception {
        write("/etc/default/etcd", "DAEMON_ARGS=\"--config-file /etc/etcd.yml\"");
        write("/etc/etcd.yml", "listen-client-urls: http://127.0.0.1:4001");
        assertThat(discover().spec().endpoints())
                .containsExactly(URI.create("http://127.0.0.1:4001"));

        String manifest = "{\"spec\": {\"containers\": [{\"command\": [%s]}]}}";
        write(
                "/etc/kubernetes/manifests/etcd.yaml",
                manifest.formatted("etcd, '--listen-client-urls=http://:4002'"));
        assertThat(discover().spec().endpoints())
                .containsExactly(URI.create("http://127.0.0.1:4002"));

        write("/etc/kubernetes/manifests/etcd.yaml", manifest.formatted("/start.sh"));
        assertThatThrownBy(this::discover).hasMessageContaining("etcd.yaml does not have etcd");
    }

    @Test
    void recordsTheSupervisorAndTheDataDirectoryOfK0s() throws Exception {
        write("/var/lib/k0s/etcd/member/snap/db", "");
        process(80, "SYSTEMD_EXEC_PID=80", "k0s controller");
        process(81, "", "/var/lib/k0s/bin/etcd --data-dir=/var/lib/k0s/etcd");
        write("/proc/80/status", "Name:\tk0s\nPPid:\t1\nUid:\t0\n");
        write("/proc/81/status", "Name:\tetcd\nPPid:\t80\nUid:\t0\n");
        write("/proc/80/cgroup", "0::/system.slice/k0scontroller.service\n");
        write("/proc/81/cgroup", "0::/system.slice/k0scontroller.service\n");
        assertThat(discover().spec().layout())
                .isEqualTo(
                        NodeLayout.of(
                                Optional.of("k0scontroller.service"),
                                Optional.of(file("/var/lib/k0s/etcd")),
                                Optional.empty()));

        write("/proc/81/cgroup", "0::/system.slice/docker-1.scope\n");
        assertThat(discover().spec().layout().supervisor()).isEmpty();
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
        assertThat(discover().spec().installation()).isEqualTo(InstallationKind.DEBIAN);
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

        assertFinds(InstallationKind.OTHER, "/etc/etcd/tls/", "ca.crt", "server.crt", "server.key");
        assertThat(discover().notes()).singleElement().asString().contains("the server's is used");
    }

    @Test
    void recordsTheUnitOnlyOfAServicesMainProcess() throws Exception {
        process(812, "SYSTEMD_EXEC_PID=812", "/opt/etcd --name a");
        write("/proc/812/status", "Name:\tetcd\nPPid:\t1\nUid:\t0\t0\t0\t0\n");
        write("/proc/812/cgroup", "0::/system.slice/system-store.slice/store@main.service\n");
        assertThat(discover().spec().installation()).isEqualTo(InstallationKind.SYSTEMD);
        assertThat(discover().spec().unit()).contains("store@main.service");

        write("/proc/812/environ", "SYSTEMD_EXEC_PID=81");
        assertThat(discover().spec().installation()).isEqualTo(InstallationKind.OTHER);
        assertThat(discover().spec().unit()).isEmpty();
    }

    @Test
    void refusesIfNothingIsFound() {
        var error = catchThrowableOfType(OperatorException.class, this::discover);
        assertThat(error.code()).isEqualTo(ErrorCode.DISCOVERY_FAILED);
        assertThat(error.remedy().text()).contains("--endpoints");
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

        var resolved =
                ConnectionSettings.resolve(
                        flags, variables, Optional.empty(), work.resolve("password"));

        var found = discover();
        assertThat(resolved.spec())
                .isEqualTo(
                        new AdoptedAccess(
                                List.of(URI.create("https://n1:2379")),
                                found.spec().caFile(),
                                found.spec().client(),
                                Optional.of(
                                        new AdoptedAccess.Login("root", work.resolve("password"))),
                                InstallationKind.KUBEADM));
        assertThat(resolved.source()).contains(found.source() + ", ETCDCTL_PASSWORD");
    }

    @Test
    void findsTheStoppedServerThatADirectoryBelongsTo() throws Exception {
        write("/etc/systemd/system/k3s-a.service", "ExecStart=/bin/k3s server -d /srv/a");
        Path k3s = write("/srv/a/server/db/etcd/member/snap/db", "");
        Path rke2 = write(installRancher("rke2") + "db/snapshots/etcd-snapshot-1", "");
        write("/etc/rancher/rke2/config.yaml", "token: [");
        var discovery = new EtcdDiscovery(root);

        assertThat(discovery.serverOf(List.of(k3s)).map(RancherServer::stopCommand))
                .contains("systemctl stop k3s-a");
        assertThat(discovery.serverOf(List.of(rke2)).map(RancherServer::stopCommand))
                .contains(
                        "systemctl stop rke2-server; RKE2_DATA_DIR=/var/lib/rancher/rke2"
                                + " rke2-killall.sh");
        assertThat(discovery.serverOf(List.of(write("/var/lib/etcd/member/snap/db", ""))))
                .isEmpty();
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

    private void assertFinds(
            InstallationKind installation,
            String directory,
            String ca,
            String certificate,
            String key) {
        assertThat(discover().spec())
                .isEqualTo(
                        new AdoptedAccess(
                                List.of(URI.create("https://127.0.0.1:2379")),
                                Optional.of(file(directory + ca)),
                                Optional.of(
                                        new ClientCertificate(
                                                file(directory + certificate),
                                                file(directory + key))),
                                Optional.empty(),
                                installation));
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
            write(directory + name, certificatePem);
        }
    }

    private void process(int pid, String environment, String command) throws IOException {
        write("/proc/" + pid + "/cmdline", command.replace(' ', '\0') + "\0");
        write("/proc/" + pid + "/status", "Uid:\t0\t0\t0\t0\n");
        write("/proc/" + pid + "/environ", environment.replace('\n', '\0'));
        Files.createSymbolicLink(file("/proc/" + pid + "/root"), root);
    }

    private EtcdDiscovery.Found discover() {
        return new EtcdDiscovery(root).discover();
    }
}
