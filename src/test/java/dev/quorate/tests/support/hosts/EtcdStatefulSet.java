package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.etcd.Endpoint;
import dev.quorate.manager.etcd.grpc.ClientCredentials;
import dev.quorate.manager.spec.AdoptedAccess.ClientCertificate;
import dev.quorate.manager.spec.AdoptedAccess.Login;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.Etcdctl;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.RecordingWriter;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// The StatefulSet `etcd` with three members in a namespace of a [PodCluster].
public final class EtcdStatefulSet {
    /// The options of `pods.sh etcd`, which describes them.
    public enum Option {
        BITNAMI,
        BITNAMI_SCRIPTS,
        NEWEST,
        NEW_PASSWORD,
        OTHER_NAME,
        PASSWORD,
        TLS,
        VOLUME_ROOT,
        WAL_DIR,
        WAL_VOLUME;

        String flag() {
            return "--" + name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    private final PodCluster kubernetes;
    private final String namespace;
    private final List<Endpoint> endpoints;
    private final ClientCredentials credentials;

    EtcdStatefulSet(PodCluster kubernetes, String namespace, List<Option> options) {
        this.kubernetes = kubernetes;
        this.namespace = namespace;
        var ports =
                kubernetes.kubectl(
                        "-n", namespace, "get", "services", "-o", "jsonpath={..nodePort}");
        this.endpoints =
                Stream.of(ports.split(" "))
                        .map(port ->
                                new Endpoint(kubernetes.node().address(), Integer.parseInt(port)))
                        .toList();
        var tls = Optional.of("etcd-client").filter(_ -> options.contains(Option.TLS));
        this.credentials =
                new ClientCredentials(
                        tls.isPresent(),
                        tls.map(secret -> download(secret, "ca.crt")),
                        tls.map(secret ->
                                new ClientCertificate(
                                        download(secret, "tls.crt"), download(secret, "tls.key"))),
                        options.contains(Option.PASSWORD) || options.contains(Option.NEW_PASSWORD)
                                ? Optional.of(new Login("root", download("etcd-root", "password")))
                                : Optional.empty());
    }

    private Path download(String secret, String key) {
        var file = kubernetes.workstation().directory().resolve(namespace + "-" + key);
        kubernetes
                .workstation()
                .succeed(
                        "umask 077; kubectl -n %s get secret %s -o 'jsonpath={.data.%s}' | base64 -d >%s"
                                .formatted(
                                        namespace,
                                        secret,
                                        key.replace(".", "\\."),
                                        file.getFileName()));
        return file;
    }

    public String namespace() {
        return namespace;
    }

    /// Returns the node ports at which this machine reaches `etcd-0` to `etcd-2`.
    public List<Endpoint> endpoints() {
        return endpoints;
    }

    public ClientCredentials credentials() {
        return credentials;
    }

    /// Returns the chart's values that give a release in the same namespace this cluster's
    /// credentials.
    public String values() {
        return "etcd: {tlsSecret: '%s', passwordSecret: '%s'}"
                .formatted(
                        credentials.tls() ? "etcd-client" : "",
                        credentials.login().isPresent() ? "etcd-root" : "");
    }

    /// Runs kubectl in the namespace, asserts that it succeeds, and returns its standard output.
    ///
    /// @param arguments a part of a shell command
    public String kubectl(String arguments) {
        return kubernetes.workstation().succeed("kubectl -n %s %s".formatted(namespace, arguments));
    }

    /// Registers the cluster as `prod` in a state directory of this machine, which reaches the
    /// members through the API server.
    ///
    /// @param files receives the spec, the signing key and the store. A second registration reuses
    ///   them.
    public void register(Quorate quorate, Path files, Path kubeconfig) throws IOException {
        register(quorate, files, kubeconfig, "etcd.%s.svc".formatted(namespace));
    }

    /// @param host of the only endpoint in the spec
    public void register(Quorate quorate, Path files, Path kubeconfig, String host)
            throws IOException {
        var settings =
                new StringBuilder(
                        "endpoints: [\"%s://%s:2379\"]"
                                .formatted(credentials.tls() ? "https" : "http", host));
        credentials
                .client()
                .ifPresent(pair ->
                        settings.append(
                                ", tls: {caFile: %s, certFile: %s, keyFile: %s}"
                                        .formatted(
                                                credentials.caFile().orElseThrow(),
                                                pair.certFile(),
                                                pair.keyFile())));
        Path spec =
                Files.writeString(
                        files.resolve("cluster.yaml"),
                        """
                        apiVersion: quorate.dev/v1
                        kind: EtcdCluster
                        metadata: {name: prod}
                        spec:
                          external: {%s, statefulSet: {namespace: %s, name: etcd, image: "%s", kubeconfig: %s}}
                          backup: {store: "file://%s"}
                        """
                                .formatted(
                                        settings,
                                        namespace,
                                        kubernetes.image(),
                                        kubeconfig,
                                        Files.createDirectories(files.resolve("store"))));
        Path key = files.resolve("key.pem");
        if (!Files.exists(key)) {
            quorate.succeed("certs", "signing-key", "--to-file", key.toString());
        }
        quorate.succeed("cluster", "adopt", "-f", spec.toString(), "--signing-key", key.toString());
    }

    /// Asserts that no Job and no blocked pod remains.
    public void assertNothingRemains() {
        assertThat(kubectl("get jobs -o name")).isEmpty();
        assertThat(kubectl("get pods -l app=etcd -o 'jsonpath={..finalizers}'")).isEmpty();
    }

    /// Returns how long the Service of [Option#BITNAMI] refused connections while a command ran.
    /// The Service must accept them again when the command has ended.
    public Duration serviceOutageDuring(Runnable command) {
        String address =
                kubernetes.kubectl(
                        "-n",
                        namespace,
                        "get",
                        "service",
                        "etcd",
                        "-o",
                        "jsonpath={.spec.clusterIP}");
        String log = "/run/%s.log".formatted(namespace);
        String connect = "timeout 1 bash -c \": </dev/tcp/%s/2379\"".formatted(address);
        TestHost node = kubernetes.node();
        node.succeed(
                "systemd-run --unit %s sh -c 'while sleep 0.5; do %s || cat /proc/uptime; done >%s'"
                        .formatted(namespace, connect, log));
        try {
            command.run();
            node.succeed(connect);
        } finally {
            node.succeed("systemctl stop " + namespace);
        }
        List<Double> failures =
                node.succeed("cut -d' ' -f1 " + log).lines().map(Double::valueOf).toList();
        return Duration.ofSeconds(Math.round(failures.getLast() - failures.getFirst()));
    }

    /// Returns the directory on this machine of a PVC such as `data-etcd-0`.
    public Path volume(String claim) {
        return kubernetes.node().varLib("volumes/%s/%s".formatted(namespace, claim));
    }

    /// Runs etcdctl on this machine against `etcd-0`, and returns its standard output.
    public String etcdctl(String... arguments) throws IOException, InterruptedException {
        return new Etcdctl(EtcdTestBinaries.of(AdoptedRelease.QUORATE_VERSION), credentials)
                .run(
                        endpoints.getFirst(),
                        "",
                        Stream.concat(
                                        Stream.of("--dial-timeout=30s", "--command-timeout=30s"),
                                        Stream.of(arguments))
                                .toArray(String[]::new));
    }

    public long revision() throws IOException, InterruptedException {
        return JsonMapper.shared()
                .readTree(etcdctl("get", "any", "-w", "json"))
                .at("/header/revision")
                .asLong();
    }

    /// Starts writing to all members.
    public RecordingWriter writer() {
        return RecordingWriter.to(endpoints, credentials);
    }

    /// Describes each difference between a stopped writer's acknowledged writes and the data.
    public List<String> losses(RecordingWriter writer) throws IOException, InterruptedException {
        return writer.losses(etcdctl("get", "--prefix", "writer/", "-w", "json"));
    }
}
