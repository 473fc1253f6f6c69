package dev.quorate.restore.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.certs.AlternativeName;
import dev.quorate.certs.CertificateAuthority;
import dev.quorate.certs.CertificateRequest;
import dev.quorate.manager.spec.local.TestPorts;

import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.PemKeyCertOptions;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/// Tests the client against faults that a real API server does not produce on demand.
class KubeClientTest {
    private static final JsonNode OBJECT = JsonNodeFactory.instance.objectNode();

    private final Vertx vertx = Vertx.vertx();

    /// The `Authorization` header of each request.
    private final List<String> requests = new CopyOnWriteArrayList<>();

    @TempDir private Path directory;

    @AfterEach
    void stopServer() {
        vertx.close().await();
    }

    @ParameterizedTest
    @ValueSource(ints = {307, 429, 503})
    void neitherRepeatsNorRedirectsARequest(int status) throws Exception {
        var config =
                serve(request ->
                        request.response()
                                .setStatusCode(status)
                                .putHeader("Location", "/other")
                                .end());

        try (var api = new KubeClient(config)) {
            assertThat(api.send("POST", "/jobs", OBJECT).status()).isEqualTo(status);
        }
        assertThat(requests).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {429, 503})
    void repeatsARequestIfTheServerAsksForIt(int status) throws Exception {
        var config =
                serve(request ->
                        request.response()
                                .setStatusCode(requests.size() < 3 ? status : 201)
                                .putHeader("Retry-After", "0")
                                .end());

        try (var api = new KubeClient(config)) {
            assertThat(api.send("POST", "/jobs", OBJECT).status()).isEqualTo(201);
        }
        assertThat(requests).hasSize(3);
    }

    @Test
    void doesNotRepeatARequestWhoseAnswerWasLost() throws Exception {
        try (var api = new KubeClient(serve(request -> request.connection().close()))) {
            assertThatThrownBy(() -> api.send("POST", "/jobs", OBJECT))
                    .hasMessageContaining("cannot use the API server");
        }
        assertThat(requests).hasSize(1);
    }

    @Test
    void timesOutOnAnUnfinishedBody() throws Exception {
        var config = serve(request -> request.response().setChunked(true).write("{"));

        try (var api = new KubeClient(config, Duration.ofMillis(500))) {
            assertThatThrownBy(api::clusterUid).hasMessageContaining("timed out");
        }
    }

    @Test
    void renewsARejectedTokenOnceAndLeavesTheKubeconfigUnchanged() throws Exception {
        var config = serve(request -> request.response().setStatusCode(401).end());
        var before = Files.readString(directory.resolve("config"));
        Files.writeString(directory.resolve("token"), "renewed");

        try (var api = new KubeClient(config)) {
            assertThatThrownBy(api::clusterUid).hasMessageEndingWith("401 Unauthorized");
        }
        assertThat(requests).containsExactly("Bearer initial", "Bearer renewed");
        assertThat(directory.resolve("config")).hasContent(before);
    }

    @Test
    void ignoresTheDefaultProxy() throws Exception {
        var config = serve(request -> request.response().end("{}"));
        var usual = ProxySelector.getDefault();
        ProxySelector.setDefault(
                ProxySelector.of(new InetSocketAddress("127.0.0.1", TestPorts.free())));

        try (var api = new KubeClient(config)) {
            assertThat(api.get("/api").ok()).isTrue();
        } finally {
            ProxySelector.setDefault(usual);
        }
    }

    @Test
    void givesTheServersReasonForARefusedStream() throws Exception {
        var config =
                serve(request ->
                        request.response()
                                .setStatusCode(403)
                                .end("{\"message\": \"cannot get pods/exec\"}"));

        try (var api = new KubeClient(config)) {
            assertThatThrownBy(() -> api.stream("/exec", (_, _) -> {}))
                    .hasMessage("HTTP status 403: cannot get pods/exec");
        }
    }

    @Test
    void streamsMoreThanTheSocketBuffersHoldWithoutLoss() throws Exception {
        var sent = new byte[8 << 20];
        new Random(1).nextBytes(sent);
        var received = new ByteArrayOutputStream();

        try (var api = new KubeClient(serve(request -> echo(request, sent.length)));
                var stream = api.stream("/exec", (_, bytes) -> received.write(bytes))) {
            stream.send(new ByteArrayInputStream(sent));
            stream.awaitEnd(KubeClient.TIMEOUT);
        }

        assertThat(received.toByteArray()).isEqualTo(sent);
    }

    @Test
    void reportsThatTheOutputOfAStreamCannotBeWritten() throws Exception {
        var full = new IOException("No space left on device");
        KubeStream.Receiver failing =
                (_, _) -> {
                    throw full;
                };

        try (var api = new KubeClient(serve(request -> echo(request, 1)));
                var stream = api.stream("/exec", failing)) {
            stream.send(new ByteArrayInputStream(new byte[1]));

            assertThatThrownBy(() -> stream.awaitEnd(KubeClient.TIMEOUT)).isSameAs(full);
        }
    }

    /// Sends each message back, and closes the stream after the given number of bytes. Stalls at
    /// first, so that the socket buffers fill.
    private void echo(HttpServerRequest request, int bytes) {
        var remaining = new AtomicInteger(bytes);
        request.toWebSocket()
                .onSuccess(socket ->
                        socket.binaryMessageHandler(message -> {
                            if (remaining.get() == bytes) {
                                socket.pause();
                                vertx.setTimer(500, _ -> socket.resume());
                            }
                            socket.writeBinaryMessage(message);
                            if (remaining.addAndGet(1 - message.length()) == 0) {
                                socket.close();
                            }
                        }));
    }

    private Kubeconfig serve(Handler<HttpServerRequest> handler) throws Exception {
        var validity = Duration.ofDays(1);
        var ca = CertificateAuthority.create("test", "ca", validity.multipliedBy(2), Instant.now());
        var names = List.of(AlternativeName.parse("127.0.0.1"));
        var credentials = ca.issue(new CertificateRequest("api", names, validity), Instant.now());
        var keys =
                new PemKeyCertOptions()
                        .setCertValue(
                                Buffer.buffer(
                                        pem("CERTIFICATE", credentials.certificate().getEncoded())))
                        .setKeyValue(
                                Buffer.buffer(pem("PRIVATE KEY", credentials.key().getEncoded())));
        var options =
                new HttpServerOptions()
                        .setSsl(true)
                        .setKeyCertOptions(keys)
                        .addWebSocketSubProtocol(KubeStream.PROTOCOL);
        int port =
                vertx.createHttpServer(options)
                        .requestHandler(request -> {
                            requests.add(request.getHeader("Authorization"));
                            handler.handle(request);
                        })
                        .listen(0, "127.0.0.1")
                        .await()
                        .actualPort();
        Files.writeString(
                directory.resolve("ca"), pem("CERTIFICATE", ca.certificate().getEncoded()));
        Files.writeString(directory.resolve("token"), "initial");
        var text =
                """
                contexts: [{name: test, context: {cluster: test, user: admin}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: ca}}]
                users: [{name: admin, user: {tokenFile: token}}]
                """
                        .formatted(port);
        return KubeconfigReader.read(
                List.of(Files.writeString(directory.resolve("config"), text)), "test");
    }

    private static String pem(String label, byte[] der) {
        return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
                .formatted(label, Base64.getEncoder().encodeToString(der));
    }
}
