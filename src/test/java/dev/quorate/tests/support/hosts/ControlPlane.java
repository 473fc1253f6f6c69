package dev.quorate.tests.support.hosts;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.release.ExternalCommand;
import dev.quorate.manager.release.Machine;
import dev.quorate.manager.spec.local.TestPorts;
import dev.quorate.tests.support.AdoptedRelease;
import dev.quorate.tests.support.EtcdTestBinaries;
import dev.quorate.tests.support.UnmanagedEtcd;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/// A real kube-apiserver and kube-controller-manager on loopback, with one etcd member. It has no
/// nodes, so Pods stay pending. Secrets are encrypted with aescbc, PodTemplates with aesgcm, and
/// LimitRanges with secretbox.
public final class ControlPlane implements AutoCloseable {
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    private final Path programs;
    private final Path directory;
    private final UnmanagedEtcd etcd;
    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private final Thread atExit = new Thread(this::kill);

    private ControlPlane(Path programs, Path directory, UnmanagedEtcd etcd) {
        this.programs = programs;
        this.directory = directory;
        this.etcd = etcd;
    }

    /// Starts a control plane and waits until its controllers run. Skips the test if this machine
    /// cannot run it.
    public static ControlPlane start(Path directory) throws IOException {
        assumeTrue(
                Machine.current().program("micromamba").isPresent(),
                "Kubernetes tests need micromamba, which downloads Kubernetes from conda-forge");
        var version = AdoptedRelease.QUORATE_VERSION;
        var script =
                new Script(
                        "src/test/hosts/kubeadm.sh",
                        Map.of("ETCD_BIN", EtcdTestBinaries.of(version).directory().toString()));
        var programs = Path.of(script.succeed("programs").out().strip());
        var etcd =
                UnmanagedEtcd.start(
                        version, directory.resolve("etcd"), 1, UnmanagedEtcd.Transport.PLAIN);
        var plane = new ControlPlane(programs, directory.toAbsolutePath(), etcd);
        Runtime.getRuntime().addShutdownHook(plane.atExit);
        try {
            plane.launch();
            return plane;
        } catch (IOException | RuntimeException | Error e) {
            plane.close();
            throw e;
        }
    }

    public UnmanagedEtcd etcd() {
        return etcd;
    }

    /// Returns an administrator's kubeconfig with an embedded client certificate, like kubeadm's.
    public Path kubeconfig() {
        return directory.resolve("admin.conf");
    }

    public Path encryptionConfig() {
        return directory.resolve("encryption.yaml");
    }

    /// Runs kubectl, and returns its standard output and standard error.
    ///
    /// @throws IllegalStateException if kubectl fails
    public String kubectl(String... arguments) throws IOException, InterruptedException {
        return run("", arguments);
    }

    /// Runs `kubectl apply` on YAML documents.
    public String apply(String yaml) throws IOException, InterruptedException {
        return run(yaml, "apply", "-f", "-");
    }

    /// Runs kubectl with text on its standard input.
    public String run(String input, String... arguments) throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(programs.resolve("kubectl").toString()));
        command.addAll(List.of(arguments));
        return runClient(command, input);
    }

    /// Runs Helm in a namespace.
    public String helm(String namespace, String... arguments)
            throws IOException, InterruptedException {
        Path tools =
                Path.of(
                        new Script("src/test/hosts/pods.sh", Map.of())
                                .succeed("tools")
                                .out()
                                .strip());
        var command = new ArrayList<>(List.of(tools.resolve("helm").toString(), "-n", namespace));
        command.addAll(List.of(arguments));
        return runClient(command, "");
    }

    private String runClient(List<String> command, String input)
            throws IOException, InterruptedException {
        var variables = Map.of("HOME", directory.toString(), "KUBECONFIG", kubeconfig().toString());
        var result =
                new ExternalCommand(command, directory, variables)
                        .run(DEADLINE, input.getBytes(StandardCharsets.UTF_8));
        if (!result.succeeded()) {
            throw new IllegalStateException(command + " failed: " + result.output());
        }
        return result.output();
    }

    private void launch() throws IOException {
        int port = TestPorts.free();
        var server = etcd.issue("apiserver", "kube-apiserver", Instant.now());
        var admin = etcd.issue("admin", "admin", Instant.now());
        var signer = etcd.issue("accounts", "accounts", Instant.now());
        Files.writeString(
                kubeconfig(),
                """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority-data: %s}}]
                users: [{name: admin, user: {client-certificate-data: %s, client-key-data: %s}}]
                """
                        .formatted(
                                port,
                                base64(etcd.caFile()),
                                base64(admin.certFile()),
                                base64(admin.keyFile())));
        Files.writeString(
                encryptionConfig(),
                """
                apiVersion: apiserver.config.k8s.io/v1
                kind: EncryptionConfiguration
                resources:
                - resources: [secrets]
                  providers:
                  - aescbc: {keys: [{name: key1, secret: MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=}]}
                  - identity: {}
                - resources: [podtemplates]
                  providers:
                  - aesgcm: {keys: [{name: key1, secret: ZmVkY2JhOTg3NjU0MzIxMA==}]}
                - resources: [limitranges]
                  providers:
                  - secretbox: {keys: [{name: key1, secret: ZmVkY2JhOTg3NjU0MzIxMGZlZGNiYTk4NzY1NDMyMTA=}]}
                """);
        // The administrator's certificate has no group, so RBAC alone would deny everything.
        var policy =
                Files.writeString(
                        directory.resolve("policy.jsonl"),
"""
{"apiVersion": "abac.authorization.kubernetes.io/v1beta1", "kind": "Policy", "spec": {"user": "admin", "namespace": "*", "resource": "*", "apiGroup": "*", "nonResourcePath": "*"}}
""");
        run(
                "kube-apiserver",
                List.of(
                        "--etcd-servers=" + etcd.urls().getFirst(),
                        "--bind-address=127.0.0.1",
                        "--advertise-address=127.0.0.1",
                        "--endpoint-reconciler-type=none",
                        "--secure-port=" + port,
                        "--tls-cert-file=" + server.certFile(),
                        "--tls-private-key-file=" + server.keyFile(),
                        "--client-ca-file=" + etcd.caFile(),
                        "--service-account-issuer=https://kubernetes.default.svc",
                        "--service-account-key-file=" + signer.certFile(),
                        "--service-account-signing-key-file=" + signer.keyFile(),
                        "--service-cluster-ip-range=10.96.0.0/16,fd00:96::/112",
                        "--authorization-mode=ABAC,RBAC",
                        "--authorization-policy-file=" + policy,
                        "--encryption-provider-config=" + encryptionConfig()));
        awaitSuccess("get", "--raw", "/readyz");
        run(
                "kube-controller-manager",
                List.of(
                        "--kubeconfig=" + kubeconfig(),
                        "--secure-port=0",
                        "--leader-elect=false",
                        "--kube-api-qps=200",
                        "--kube-api-burst=400",
                        "--root-ca-file=" + etcd.caFile(),
                        "--service-account-private-key-file=" + signer.keyFile()));
        awaitSuccess("get", "serviceaccount", "default");
    }

    private void run(String program, List<String> flags) throws IOException {
        var command = new ArrayList<>(List.of(programs.resolve(program).toString()));
        command.addAll(flags);
        processes.add(
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve(program + ".log").toFile())
                        .start());
    }

    private void awaitSuccess(String... arguments) {
        await("the control plane; its logs are in " + directory)
                .atMost(DEADLINE)
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(1))
                .failFast(
                        "a component exited; its log is in " + directory,
                        () -> !processes.stream().allMatch(Process::isAlive))
                .ignoreExceptionsInstanceOf(IllegalStateException.class)
                .until(() -> !kubectl(arguments).isEmpty());
    }

    private static String base64(Path file) throws IOException {
        return Base64.getEncoder().encodeToString(Files.readAllBytes(file));
    }

    private void kill() {
        processes.forEach(process -> process.destroyForcibly().onExit().join());
    }

    @Override
    public void close() {
        kill();
        etcd.close();
        Runtime.getRuntime().removeShutdownHook(atExit);
    }
}
