package dev.quorate.tests.support.hosts;

import static org.awaitility.Awaitility.await;

import dev.quorate.ShellText;
import dev.quorate.io.DurableFiles;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Three [TestHosts] on which systemd runs etcd as common installers set it up.
public final class SystemdEtcd implements AutoCloseable {
    public static final String TOKEN = "owner-token";
    private static final String SSL = "/etc/ssl/etcd/ssl";

    /// How etcd is installed.
    public enum Style {
        /// The package, with `/etc/default/etcd`.
        DEBIAN("etcd.service", "/var/lib/etcd/default"),
        /// Root, `/etc/etcd.env` and client certificates.
        KUBESPRAY("etcd.service", "/var/lib/etcd"),
        /// Root, with `--data-dir` in a variable of the unit that has a space.
        OPTIONS("etcd.service", "/srv/etcd"),
        /// An instance of a template, with `--config-file`, a relative data directory and a
        /// separate log. etcd runs as a user from a plain `useradd`. `--initial-cluster` has host
        /// names, and the advertised URLs have addresses.
        YAML("store@main.service", "/var/lib/store/main"),
        /// Like [#YAML], with client certificates and without the host names.
        YAML_TLS("store@main.service", "/var/lib/store/main");

        public final String unit;
        public final String data;

        Style(String unit, String data) {
            this.unit = unit;
            this.data = data;
        }

        boolean usesTls() {
            return this == KUBESPRAY || this == YAML_TLS;
        }
    }

    private final TestHosts hosts;
    private final Style style;

    private SystemdEtcd(TestHosts hosts, Style style) {
        this.hosts = hosts;
        this.style = style;
    }

    /// Skips the test if this machine cannot run hosts.
    ///
    /// @param version ignored for Debian's package
    public static SystemdEtcd start(Style style, String version)
            throws IOException, InterruptedException {
        return startOn("", style, version);
    }

    /// @param release the code name of a Debian release; empty for that of this machine
    public static SystemdEtcd startOn(String release, Style style, String version)
            throws IOException, InterruptedException {
        TestHosts.assumeSupported();
        var binaries = AdoptedRelease.binaries(version).directory();
        var etcd = new SystemdEtcd(TestHosts.startOn(release, 3), style);
        try {
            var certificates = style.usesTls() ? etcd.certificates() : "";
            etcd.nodes().parallelStream()
                    .forEach(node -> etcd.install(node, binaries, certificates));
            etcd.nodes()
                    .forEach(node ->
                            node.succeed(
                                    "systemctl daemon-reload; systemctl -q enable --now --no-block "
                                            + style.unit));
            etcd.nodes().forEach(etcd::awaitHealthy);
            return etcd;
        } catch (RuntimeException | Error e) {
            etcd.close();
            throw e;
        }
    }

    /// Returns a tar archive in Base64.
    private String certificates() {
        var names =
                nodes().stream().map(node -> ",IP:" + node.address()).collect(Collectors.joining());
        return hosts.host(1)
                .succeed(
                        """
                        set -e; cd "$(mktemp -d)"; new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30'
                        $new -subj /CN=etcd-ca -keyout ca-key.pem -out ca.pem
                        for name in {member,admin}-h{1,2,3}; do
                            $new -subj /CN=$name -CA ca.pem -CAkey ca-key.pem -keyout $name-key.pem -out $name.pem \\
                                -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1%s
                        done
                        tar -cz *.pem | base64 -w 0
                        """
                                .formatted(names));
    }

    private void install(TestHost node, Path binaries, String certificates) {
        if (style == Style.YAML) {
            nodes().forEach(each ->
                    append(node, "/etc/hosts", each.address() + " " + dnsName(each)));
        }
        var flags = new LinkedHashMap<String, String>();
        flags.put("name", node.name());
        flags.put("listen-client-urls", url(node, 2379));
        flags.put("advertise-client-urls", url(node, 2379));
        flags.put("listen-peer-urls", url(node, 2380));
        flags.put("initial-advertise-peer-urls", url(node, 2380));
        flags.put(
                "initial-cluster",
                nodes().stream()
                        .map(each -> each.name() + "=" + initialPeerUrl(each))
                        .collect(Collectors.joining(",")));
        flags.put("initial-cluster-token", TOKEN);
        flags.put("initial-cluster-state", "new");
        if (style == Style.DEBIAN) {
            node.installPackages("etcd-server", "etcd-client");
            // The unit takes the name from the host.
            flags.remove("name");
            node.succeed("systemctl stop etcd; rm -r " + style.data);
            append(node, "/etc/default/etcd", variables(flags, "\""));
            return;
        }
        Stream.of("etcd", "etcdctl")
                .forEach(name -> node.upload(binaries.resolve(name), "/usr/local/bin/" + name));
        var service =
                "[Install]\n"
                        + "WantedBy=multi-user.target\n"
                        + "[Service]\n"
                        + "Type=notify\n"
                        + "Restart=always\n"
                        + "RestartSec=10s\n";
        if (style.usesTls()) {
            node.succeed(
                    "mkdir -p %1$s; echo %2$s | base64 -d | tar -xz -C %1$s"
                            .formatted(SSL, certificates));
        }
        if (style == Style.KUBESPRAY) {
            flags.put("data-dir", style.data);
            for (var side : List.of("", "peer-")) {
                flags.put(side + "trusted-ca-file", SSL + "/ca.pem");
                flags.put(side + "cert-file", "%s/member-%s.pem".formatted(SSL, node.name()));
                flags.put(side + "key-file", "%s/member-%s-key.pem".formatted(SSL, node.name()));
                flags.put(side + "client-cert-auth", "true");
            }
            append(node, "/etc/etcd.env", variables(flags, ""));
            append(
                    node,
                    "/etc/systemd/system/etcd.service",
                    service
                            + "User=root\n"
                            + "EnvironmentFile=/etc/etcd.env\n"
                            + "ExecStart=/usr/local/bin/etcd");
        } else if (style == Style.OPTIONS) {
            append(node, "/etc/etcd.env", variables(flags, ""));
            append(
                    node,
                    "/etc/systemd/system/etcd.service",
                    service
                            + "EnvironmentFile=/etc/etcd.env\n"
                            + "Environment=\"OPTIONS=--data-dir %s\"\n".formatted(style.data)
                            + "ExecStart=/usr/local/bin/etcd $OPTIONS");
        } else {
            flags.put("data-dir", "main");
            flags.put("wal-dir", "/srv/log/wal");
            node.succeed("useradd store; install -d -o store /var/lib/store /srv/log");
            if (style.usesTls()) {
                node.succeed("chown -R store " + SSL);
                var files =
                        "{trusted-ca-file: %1$s/ca.pem, cert-file: %1$s/member-%2$s.pem, key-file: %1$s/member-%2$s-key.pem, client-cert-auth: true}"
                                .formatted(SSL, node.name());
                flags.put("client-transport-security", files);
                flags.put("peer-transport-security", files);
            }
            append(
                    node,
                    "/etc/main.yaml",
                    flags.entrySet().stream()
                            .map(flag -> flag.getKey() + ": " + flag.getValue())
                            .collect(Collectors.joining("\n")));
            append(
                    node,
                    "/etc/systemd/system/store@.service",
                    service
                            + "User=store\n"
                            + "WorkingDirectory=/var/lib/store\n"
                            + "ExecStart=/usr/local/bin/etcd --config-file /etc/%i.yaml");
        }
    }

    private static String dnsName(TestHost node) {
        return node.name() + ".example.com";
    }

    private String initialPeerUrl(TestHost node) {
        return style == Style.YAML ? "http://%s:2380".formatted(dnsName(node)) : url(node, 2380);
    }

    private static String variables(Map<String, String> flags, String quote) {
        return flags.entrySet().stream()
                .map(flag ->
                        "ETCD_"
                                + flag.getKey().toUpperCase(Locale.ROOT).replace('-', '_')
                                + "="
                                + quote
                                + flag.getValue()
                                + quote)
                .collect(Collectors.joining("\n"));
    }

    /// Restarts a [Style#KUBESPRAY] cluster with Kubespray's election timeout and initial
    /// corruption check. They are not the default here, because they slow every election and
    /// restart.
    public void useKubesprayTiming(String version) {
        String check =
                version.startsWith("3.5.")
                        ? "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True"
                        : "ETCD_FEATURE_GATES=InitialCorruptCheck=true";
        for (TestHost node : nodes()) {
            append(
                    node,
                    "/etc/etcd.env",
                    "ETCD_ELECTION_TIMEOUT=5000\nETCD_HEARTBEAT_INTERVAL=250\n" + check);
            node.succeed("systemctl restart " + style.unit);
        }
        nodes().forEach(this::awaitHealthy);
    }

    public static void append(TestHost node, String file, String text) {
        node.succeed(
                "install -d \"$(dirname %2$s)\"; echo %1$s >>%2$s"
                        .formatted(ShellText.quoted(text), file));
    }

    public String url(TestHost node, int port) {
        return "%s://%s:%d".formatted(style.usesTls() ? "https" : "http", node.address(), port);
    }

    public Style style() {
        return style;
    }

    public TestHosts hosts() {
        return hosts;
    }

    public List<TestHost> nodes() {
        return hosts.all();
    }

    /// Returns the command that runs etcdctl on a node against its member.
    public String etcdctl(TestHost node) {
        var tls =
                " --cacert %1$s/ca.pem --cert %1$s/admin-h1.pem --key %1$s/admin-h1-key.pem"
                        .formatted(SSL);
        return "etcdctl --endpoints " + url(node, 2379) + (style.usesTls() ? tls : "") + " ";
    }

    public void awaitHealthy(TestHost node) {
        await("etcd on " + node.name())
                .atMost(Duration.ofMinutes(2))
                .until(() -> node.run(etcdctl(node) + "get health").exitCode() == 0);
    }

    /// Writes `ca.pem`, `cert.pem` and `key.pem` of a client.
    public void copyCertificate(Path directory) throws IOException {
        Files.createDirectories(directory);
        for (var file : Map.of("ca", "ca", "cert", "admin-h1", "key", "admin-h1-key").entrySet()) {
            DurableFiles.replaceWithoutSync(
                    directory.resolve(file.getKey() + ".pem"),
                    (hosts.host(1).succeed("cat %s/%s.pem".formatted(SSL, file.getValue())) + "\n")
                            .getBytes(StandardCharsets.UTF_8));
        }
    }

    /// Stops a member and deletes its data.
    public void wipe(TestHost node) {
        // If the stop comes before systemd has noticed the kill, the unit would count as crashed.
        node.succeed(
                "systemctl kill -s KILL %1$s; systemctl stop %1$s; systemctl reset-failed %1$s; rm -rf %2$s/member /srv/log/wal"
                        .formatted(style.unit, style.data));
    }

    /// Adopts the cluster as `prod` through discovery over SSH.
    public CommandRun adopt(Quorate quorate, String... options) {
        var targets =
                nodes().stream()
                        .map(node -> TestHosts.USER + "@" + node.address())
                        .collect(Collectors.joining(","));
        quorate.succeed("host", "trust", "--yes", "--ssh", targets);
        var command =
                Stream.of(
                        "cluster",
                        "adopt",
                        "prod",
                        "--yes",
                        "--ssh",
                        targets,
                        "--ssh-key",
                        hosts.identityFile().toString());
        if (Stream.of(options)
                .noneMatch(option -> option.matches("--(store|recovery-kit)(=.*)?"))) {
            command = Stream.concat(command, Stream.of("--store", quorate.localStore()));
        }
        return quorate.succeed(Stream.concat(command, Stream.of(options)).toArray(String[]::new));
    }

    @Override
    public void close() throws IOException, InterruptedException {
        hosts.close();
    }
}
