package dev.quorate.tests.support.hosts;

import dev.quorate.tests.support.AdoptedRelease;

import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Installs `rancher-server.sh` on three hosts, with a data directory that is not the default.
///
/// k3s has its settings in the unit and its environment file, as its installer writes them. RKE2
/// has them in configuration files, which only a variable of its unit names. The first server has
/// no `server` URL and no token setting.
public final class RancherImitation {
    public static final String SERVER = "/var/lib/fast/server";
    public static final String TOKEN = "first-token";

    private final TestHosts hosts;
    private final String product;
    private final Path binaries;
    private final String certificates;

    /// @param product `k3s` or `rke2`
    public RancherImitation(TestHosts hosts, String product) throws IOException {
        this.hosts = hosts;
        this.product = product;
        binaries = AdoptedRelease.binaries().directory();
        String names =
                hosts.all().stream()
                        .map(node -> ",IP:" + node.address())
                        .collect(Collectors.joining());
        certificates =
                hosts.host(1)
                        .succeed(
                                """
                                set -e; cd "$(mktemp -d)"; new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 300'
                                $new -subj /CN=etcd-ca -keyout server-ca.key -out server-ca.crt
                                for name in client server-client; do
                                    $new -subj /CN=$name -CA server-ca.crt -CAkey server-ca.key -keyout $name.key -out $name.crt \\
                                        -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1%s
                                done
                                tar -cz * | base64 -w 0
                                """
                                        .formatted(names));
    }

    public void start() {
        hosts.concurrently(this::installPrograms);
        hosts.all().forEach(this::startServer);
    }

    public void installPrograms(TestHost node) {
        Stream.of("etcd", "etcdctl", "etcdutl")
                .forEach(name -> node.upload(binaries.resolve(name), "/usr/local/bin/" + name));
        node.upload(
                Script.ROOT.resolve("src/test/hosts/rancher-server.sh"),
                "/usr/local/bin/" + product);
        // The real script finds only the pods below that directory.
        SystemdEtcd.append(
                node,
                "/usr/local/bin/rke2-killall.sh",
                "[ \"${RKE2_DATA_DIR:-}\" != /var/lib/fast ] || systemctl stop etcd-pod");
        node.succeed(
                "chmod +x /usr/local/bin/*; mkdir -p /opt/tls; echo %s | base64 -d | tar -xz -C /opt/tls"
                        .formatted(certificates));
    }

    private void startServer(TestHost node) {
        boolean first = node.name().equals("h1");
        String url = "https://" + hosts.host(1).address();
        String service =
                "[Install]\n"
                        + "WantedBy=multi-user.target\n"
                        + "[Service]\n"
                        + "Type=notify\n"
                        + "NotifyAccess=all\n"
                        + "Restart=always\n"
                        + "RestartSec=5s\n";
        if (first) {
            SystemdEtcd.append(node, SERVER + "/token", TOKEN);
        }
        if (product.equals("k3s")) {
            String file = "/etc/systemd/system/k3s-edge.service";
            String flags =
                    Stream.of(
                                    "--data-dir",
                                    "/var/lib/fast",
                                    "--node-ip",
                                    node.address(),
                                    first ? "--cluster-init" : "--server=" + url + ":6443")
                            .map("\t'%s' \\\n"::formatted)
                            .collect(Collectors.joining());
            SystemdEtcd.append(
                    node,
                    file,
                    service
                            + "EnvironmentFile=-%s.env\nExecStart=/usr/local/bin/k3s \\\n    server \\\n%s"
                                    .formatted(file, flags));
            SystemdEtcd.append(node, file + ".env", first ? "" : "K3S_TOKEN='%s'".formatted(TOKEN));
            node.succeed("systemctl enable --now k3s-edge");
            return;
        }
        SystemdEtcd.append(
                node,
                "/usr/local/lib/systemd/system/rke2-server.service",
                service + "EnvironmentFile=-/etc/default/%N\nExecStart=/usr/local/bin/rke2 server");
        SystemdEtcd.append(
                node, "/etc/default/rke2-server", "RKE2_CONFIG_FILE=/etc/rke2/config.yaml");
        SystemdEtcd.append(
                node,
                "/etc/rke2/config.yaml.d/50-node.yaml",
                "data-dir: /var/lib/fast\nnode-ip: " + node.address());
        if (!first) {
            SystemdEtcd.append(node, "/etc/rancher/join-token", TOKEN);
            SystemdEtcd.append(
                    node,
                    "/etc/rke2/config.yaml",
                    "server: %s:9345\ntoken-file: /etc/rancher/join-token".formatted(url));
        }
        node.succeed("systemctl enable --now rke2-server");
    }

    public void rotateToken(String token) {
        etcdctl(hosts.host(1), "put /bootstrap " + token);
        hosts.concurrently(node ->
                node.succeed(
                        "grep -rlsF %1$s /etc/rancher /etc/rke2 /etc/systemd %2$s/token %2$s/cred | xargs sed -i s/%1$s/%3$s/"
                                .formatted(TOKEN, SERVER, token)));
    }

    public String etcdctl(TestHost node, String arguments) {
        return node.succeed(
                "cd /opt/tls; etcdctl --command-timeout 30s --cacert server-ca.crt --cert"
                        + " client.crt --key client.key --endpoints https://127.0.0.1:2379 "
                        + arguments);
    }
}
