package dev.quorate.app.adoption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.app.adoption.DeployedCluster.Deployment;
import dev.quorate.certs.SigningKey;
import dev.quorate.manager.spec.codec.SpecWriter;
import dev.quorate.manager.state.directory.ManagerState;
import dev.quorate.restore.kubernetes.Kubeconfig;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import tools.jackson.databind.json.JsonMapper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

import javax.net.ssl.SSLContext;

/// Tests against an API server that has a Deployment with hostile settings, and no pod.
class DeployedClusterTest {
    private static final String CERTIFICATE =
            "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n";
    private static final String DEPLOYMENT =
            """
            {"spec": {"template": {"spec": {
              "containers": [{"name": "sidecar"}, {"name": "quorate",
                "args": ["daemon", "run", "--spec=/spec/cluster.yaml", "--signing-key=/key/key.pem"],
                "volumeMounts": [
                  {"name": "spec", "mountPath": "/spec"},
                  {"name": "all", "mountPath": "/key"},
                  {"name": "all", "mountPath": "/spec/ca.pem", "subPath": "ca.crt"},
                  {"name": "login", "mountPath": "/login"},
                  {"name": "node", "mountPath": "/etc"}]}],
              "volumes": [
                {"name": "spec", "configMap": {"name": "spec"}},
                {"name": "all", "secret": {"secretName": "all"}},
                {"name": "login", "secret": {"secretName": "all", "items": [{"key": "root", "path": "password"}]}},
                {"name": "node", "hostPath": {"path": "/etc"}}]}}}}
            """;
    private static final String SPEC =
            """
            apiVersion: quorate.dev/v1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              external:
                endpoints: ["https://etcd.shop.svc:2379"]
                tls: {caFile: /spec/ca.pem, certFile: /key/ca.crt, keyFile: /key/tls.key}
                auth: {user: root, passwordFile: /login/password}
                statefulSet: {namespace: shop, name: etcd, kubeconfig: /hostile, context: hostile}
              backup:
                store: s3://backups
                s3: {endpoint: "https://s3.example.com", caFile: /spec/ca.pem, profile: hostile}
                secondary: {store: "file:///hostile"}
            """;

    private final Map<String, String> objects = new ConcurrentHashMap<>();
    private final SigningKey key = SigningKey.create();

    @TempDir private Path directory;
    private HttpServer server;

    @BeforeEach
    void serve() throws IOException {
        Path keyFile = directory.resolve("key.pem");
        key.save(keyFile);
        objects.put("/apis/apps/v1/namespaces/shop/deployments/quorate", DEPLOYMENT);
        put(
                "secrets/all",
                Map.of(
                        "key.pem", base64(Files.readString(keyFile)),
                        "ca.crt", base64(CERTIFICATE),
                        "tls.key", base64("the key"),
                        "root", base64("the password")));
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    String body = objects.get(exchange.getRequestURI().getPath());
                    exchange.sendResponseHeaders(body == null ? 404 : 200, 0);
                    exchange.getResponseBody().write((body == null ? "{}" : body).getBytes(UTF_8));
                    exchange.close();
                });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    @Test
    void replacesEveryPathOfThePodWithACopy() throws Exception {
        DeployedCluster found = read(SPEC, 2, Optional.of("chosen"));

        Path state = directory.resolve("state/clusters/prod");
        assertThat(found.key().verifyingKey()).isEqualTo(key.verifyingKey());
        assertThat(found.files())
                .isEqualTo(
                        Map.of(
                                state.resolve("etcd-ca.crt"),
                                CERTIFICATE,
                                state.resolve("etcd-client.pem"),
                                CERTIFICATE + "the key",
                                state.resolve("password"),
                                "the password",
                                state.resolve("store-ca.crt"),
                                CERTIFICATE));
        assertThat(SpecWriter.yaml(found.spec()))
                .contains("context: chosen")
                .contains(found.files().keySet().stream().map(Path::toString).toList())
                .doesNotContain("hostile", "/spec/", "/key/", "/login/");
    }

    @Test
    void takesNoHosts() throws Exception {
        String spec =
                SPEC.replaceFirst(
                        "statefulSet: .*",
                        "installation: kubeadm\n"
                                + "  hosts: [{name: a, address: 192.0.2.1}]\n"
                                + "  replacement: {automatic: true}");

        assertThat(read(spec, 1, Optional.empty()).spec().accessibleHosts()).isEmpty();
    }

    @Test
    void refusesPathsThatWouldNameFilesOfThisMachine() {
        for (String file :
                new String[] {"/etc/passwd", "/proc/self/environ", "/login/../etc/passwd"}) {
            assertThatThrownBy(
                            () -> read(SPEC.replace("/login/password", file), 1, Optional.empty()))
                    .hasMessageContaining("is in none of its ConfigMaps and Secrets");
        }
        String directoryStore = SPEC.replaceFirst("(?s)store: s3.*", "store: file:///home\n");
        assertThatThrownBy(() -> read(directoryStore, 1, Optional.empty()))
                .hasMessageContaining("a directory in the pod");
    }

    @Test
    void refusesHooks() {
        assertThatThrownBy(() ->
                        read(
                                SPEC + "  hooks: {endpointsChanged: [/bin/sh]}\n",
                                1,
                                Optional.empty()))
                .hasMessageContaining("hooks");
    }

    @Test
    void doesNotQuoteASecretAsAnInvalidSpec() {
        objects.replaceAll(
                (_, object) -> object.replace("=/spec/cluster.yaml", "=/login/password"));

        assertThatThrownBy(() -> read(SPEC, 1, Optional.empty()))
                .hasMessageContaining("its spec is in a Secret");
    }

    @Test
    void doesNotGuessAmongSeveralContexts() {
        assertThatThrownBy(() -> read(SPEC, 2, Optional.empty()))
                .hasMessageContaining("several contexts");
    }

    private DeployedCluster read(String spec, int contexts, Optional<String> context)
            throws Exception {
        put("configmaps/spec", Map.of("cluster.yaml", spec));
        var config =
                new Kubeconfig(
                        "test",
                        "http://127.0.0.1:" + server.getAddress().getPort(),
                        SSLContext.getDefault(),
                        Optional.empty(),
                        contexts,
                        () -> {
                            throw new IOException("no token to renew");
                        });
        return DeployedCluster.read(
                new Deployment("shop", "quorate", context),
                config,
                ManagerState.open(directory.resolve("state")));
    }

    private void put(String object, Map<String, String> data) {
        objects.put(
                "/api/v1/namespaces/shop/" + object,
                new JsonMapper().writeValueAsString(Map.of("data", data)));
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
    }
}
