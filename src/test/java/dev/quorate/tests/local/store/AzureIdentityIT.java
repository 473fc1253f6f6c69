package dev.quorate.tests.local.store;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;

import dev.quorate.tests.support.AzuriteServer;
import dev.quorate.tests.support.CommandRun;
import dev.quorate.tests.support.Quorate;
import dev.quorate.tests.support.ServerCertificate;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// Logs in to Azurite with a workload identity and a managed identity. Servers on loopback imitate
/// Microsoft Entra ID and the metadata service.
class AzureIdentityIT {
    private static final String TENANT = "11111111-2222-3333-4444-555555555555";
    private static final String CLIENT = "66666666-7777-8888-9999-000000000000";
    private static final String ASSERTION = "token-of-the-service-account";

    private static final List<String> REQUESTS = new CopyOnWriteArrayList<>();

    private static ServerCertificate certificate;
    private static AzuriteServer server;
    private static HttpsServer entra;
    private static HttpServer metadata;

    @RegisterExtension private final Quorate quorate = Quorate.forEachTest();
    @TempDir private Path files;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        certificate = ServerCertificate.selfSigned(directory, "ip:127.0.0.1");
        server = AzuriteServer.startWithTls(directory.resolve("azurite"), certificate);
        server.container("backups");
        var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        entra = HttpsServer.create(loopback, 0, "/", AzureIdentityIT::issueToken);
        entra.setHttpsConfigurator(new HttpsConfigurator(certificate.context()));
        entra.start();
        metadata = HttpServer.create(loopback, 0, "/", AzureIdentityIT::issueToken);
        metadata.start();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
            entra.stop(0);
            metadata.stop(0);
        }
    }

    @BeforeEach
    void forgetRequests() {
        REQUESTS.clear();
    }

    private static void issueToken(HttpExchange exchange) throws IOException {
        try (exchange) {
            String request =
                    exchange.getRequestURI()
                            + " "
                            + new String(exchange.getRequestBody().readAllBytes(), UTF_8);
            REQUESTS.add(request);
            long now = Instant.now().getEpochSecond();
            String claims =
                    "{\"aud\":\"https://storage.azure.com\",\"iss\":\"https://sts.windows.net/%s/\",\"iat\":%d,\"nbf\":%2$d,\"exp\":%d}"
                            .formatted(TENANT, now - 60, now + 3600);
            String token = encoded("{\"alg\":\"none\"}") + "." + encoded(claims) + ".";
            String answer =
                    "{\"access_token\":\"%s\",\"token_type\":\"Bearer\",\"expires_in\":3600,\"expires_on\":\"%d\"}"
                            .formatted(token, now + 3600);
            boolean unknown = request.contains("unknown");
            if (unknown) {
                answer =
                        "{\"error\":\"invalid_request\",\"error_description\":\"AADSTS70021: No"
                                + " matching federated identity record found\"}";
            }
            exchange.getResponseHeaders().add("Content-Type", "application/json");
            exchange.sendResponseHeaders(unknown ? 400 : 200, answer.length());
            exchange.getResponseBody().write(answer.getBytes(UTF_8));
        }
    }

    private static String encoded(String json) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(UTF_8));
    }

    private CommandRun list(String... variables) throws IOException, InterruptedException {
        var wrapper = new ArrayList<>(List.of("env", "SSL_CERT_FILE=" + certificate.pemFile()));
        wrapper.add(
                "AZURE_POD_IDENTITY_AUTHORITY_HOST=http://127.0.0.1:"
                        + metadata.getAddress().getPort());
        wrapper.add("AZURE_STORAGE_SERVICE_ENDPOINT=" + server.endpoint());
        wrapper.addAll(List.of(variables));
        return quorate.startThrough(
                        wrapper, "backup", "list", "--store", "azure://acmebackups/backups")
                .await();
    }

    private CommandRun listAsWorkload(String client) throws IOException, InterruptedException {
        return list(
                "AZURE_FEDERATED_TOKEN_FILE="
                        + Files.writeString(files.resolve("token"), ASSERTION),
                "AZURE_TENANT_ID=" + TENANT,
                "AZURE_CLIENT_ID=" + client,
                "AZURE_AUTHORITY_HOST=https://127.0.0.1:%d/"
                        .formatted(entra.getAddress().getPort()));
    }

    @Test
    void exchangesTheTokenOfAWorkloadOnce() throws Exception {
        assertThat(listAsWorkload(CLIENT).expect(0).toString()).contains("No clusters found");

        assertThat(REQUESTS).singleElement().asString().contains(TENANT, CLIENT, ASSERTION);
    }

    @Test
    void reportsAWorkloadThatEntraDoesNotKnow() throws Exception {
        CommandRun run = listAsWorkload("unknown");

        run.expectRefusal(11, "cannot get a token for the workload identity", "AADSTS70021");
        assertThat(run.err()).doesNotContain(ASSERTION);
        assertThat(REQUESTS).noneMatch(request -> request.contains("/metadata/"));
    }

    @Test
    void usesTheManagedIdentityOfTheMachineOrTheNamedOne() throws Exception {
        list("AZURE_TOKEN_CREDENTIALS=ManagedIdentityCredential").expect(0);
        list("AZURE_CLIENT_ID=" + CLIENT).expect(0);

        assertThat(REQUESTS)
                .hasSize(2)
                .allMatch(request -> request.startsWith("/metadata/identity/"));
        assertThat(REQUESTS.getFirst()).doesNotContain("client_id");
        assertThat(REQUESTS.getLast()).contains("client_id=" + CLIENT);
    }

    @Test
    void reportsAMachineWithoutAMetadataService() throws Exception {
        list("AZURE_CLIENT_ID=" + CLIENT, "AZURE_POD_IDENTITY_AUTHORITY_HOST=http://127.0.0.1:1")
                .expectRefusal(11, "cannot get a token for the managed identity");
    }

    @Test
    void asksNoMetadataServiceWithoutCredentials() throws Exception {
        list().expectRefusal(
                        11,
                        "no credentials found",
                        "AZURE_STORAGE_KEY",
                        "export AZURE_TOKEN_CREDENTIALS=");

        assertThat(REQUESTS).isEmpty();
    }

    @Test
    void reachesOnlyTheStoreThroughAProxyWithAPassword() throws Exception {
        try (var proxy = new ForwardProxy()) {
            list(
                            "AZURE_CLIENT_ID=" + CLIENT,
                            "HTTPS_PROXY=" + proxy.url(),
                            "HTTP_PROXY=" + proxy.url(),
                            "no_proxy=")
                    .expect(0);

            assertThat(proxy.ports()).containsOnly(server.endpoint().getPort());
        }
    }

    @Test
    void explainsAnUntrustedCertificate() throws Exception {
        list("AZURE_STORAGE_KEY=" + AzuriteServer.KEY, "SSL_CERT_FILE=")
                .expectRefusal(11, "TLS handshake", "SSL_CERT_FILE");
    }
}
