package dev.quorate.backup.store.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;

import dev.quorate.OperatorException;
import dev.quorate.backup.repository.Stores;
import dev.quorate.backup.store.LocalS3;
import dev.quorate.backup.store.S3Keys;
import dev.quorate.backup.store.StoreSettings;
import dev.quorate.backup.store.StoreSettings.SavedVariables;
import dev.quorate.backup.store.TestStoreSettings;
import dev.quorate.manager.spec.value.StoreAddress;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

class S3ConnectionTest {
    /// Responds to all requests on one connection until it is closed.
    private static void serve(ServerSocket server) {
        var answer =
                "HTTP/1.1 200 OK\r\nContent-Type: application/xml\r\nContent-Length: %d\r\n\r\n%s"
                        .formatted(LocalS3.EMPTY_LISTING.length(), LocalS3.EMPTY_LISTING);
        try (var socket = server.accept()) {
            var asked = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            for (var line = asked.readLine(); line != null; line = asked.readLine()) {
                if (line.isEmpty()) {
                    socket.getOutputStream().write(answer.getBytes(UTF_8));
                }
            }
        } catch (IOException reset) {
            // A reset also closes the connection.
        }
    }

    /// Lists a store, and returns the key ID with which the request was signed.
    private static String keyUsed(StoreSettings settings) throws IOException {
        var authorization = new AtomicReference<>("");
        HttpServer server = LocalS3.serve(() -> LocalS3.EMPTY_LISTING);
        server.createContext(
                "/backups",
                exchange -> {
                    try (exchange) {
                        authorization.set(exchange.getRequestHeaders().getFirst("Authorization"));
                        exchange.sendResponseHeaders(403, -1);
                    }
                });
        StoreAddress address =
                StoreAddress.fromSettings(
                        Map.of(
                                "store",
                                "s3://backups",
                                "s3-path-style",
                                "true",
                                "s3-endpoint",
                                "http://127.0.0.1:" + server.getAddress().getPort()));
        try (var store = Stores.open(address, settings)) {
            assertThatThrownBy(() -> store.list("dev/").close()).hasMessageContaining("403");
            return authorization.get().replaceFirst(".*Credential=(\\w+)/.*", "$1");
        } finally {
            server.stop(0);
        }
    }

    private static StoreSettings saved(Map<String, String> variables) {
        return StoreSettings.DEFAULT.withSaved(
                new SavedVariables(Path.of("/etc/store.env"), variables));
    }

    @Test
    void usesSavedCredentialsOnlyWithoutItsOwn(@TempDir Path directory) throws IOException {
        assumeFalse(
                System.getenv().containsKey("AWS_ACCESS_KEY_ID")
                        || !AwsProfiles.own().profiles().isEmpty(),
                "this test needs an environment without AWS credentials");
        StoreSettings keys =
                saved(Map.of("AWS_ACCESS_KEY_ID", "saved", "AWS_SECRET_ACCESS_KEY", "secret"));
        Path profiles =
                Files.writeString(
                        directory.resolve("credentials"),
                        "[daemon]\naws_access_key_id = profile\naws_secret_access_key = secret\n");

        assertThat(keyUsed(keys)).isEqualTo("saved");
        assertThat(keyUsed(TestStoreSettings.withKeys(keys, new S3Keys("own", "secret"))))
                .isEqualTo("own");
        assertThat(
                        keyUsed(
                                saved(
                                        Map.of(
                                                "AWS_PROFILE",
                                                "daemon",
                                                "AWS_SHARED_CREDENTIALS_FILE",
                                                profiles.toString()))))
                .isEqualTo("profile");
    }

    /// By default, the client keeps idle connections open for a minute.
    @Test
    void closesConnectionsOnClose() throws Exception {
        try (var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            var serving = Thread.ofVirtual().start(() -> serve(server));

            try (var store = LocalS3.open(server.getLocalPort());
                    var all = store.list("dev/")) {
                assertThat(all).isEmpty();
            }

            assertThat(serving.join(Duration.ofSeconds(30))).isTrue();
        }
    }

    /// Lists a bucket at a server that gives every request the same error.
    private static Throwable failureOf(String path, int status, String code, StoreSettings settings)
            throws IOException {
        String error = "<Error><Code>%s</Code><Message>Own words</Message></Error>".formatted(code);
        HttpServer server = LocalS3.serve(() -> status, () -> error);
        String endpoint = "http://127.0.0.1:" + server.getAddress().getPort() + path;
        StoreAddress address =
                StoreAddress.fromSettings(Map.of("store", "s3://backups", "s3-endpoint", endpoint));
        try (var store =
                Stores.open(
                        address,
                        TestStoreSettings.withKeys(settings, new S3Keys("key", "secret")))) {
            return catchThrowable(() -> store.list("dev/").close());
        } finally {
            server.stop(0);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "/backups, .*ends in the bucket's name: set --s3-endpoint to http://127.0.0.1:\\d+",
        "/backups/, .*ends in the bucket's name: set --s3-endpoint to http://127.0.0.1:\\d+",
        "/old-backups, .*the cause is unknown.*"
    })
    void blamesTheEndpointOnlyIfItEndsInTheBucket(String path, String advice) throws IOException {
        assertThat(failureOf(path, 404, "NoSuchKey", StoreSettings.DEFAULT))
                .hasMessageContainingAll("404 NoSuchKey", "Own words")
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        error -> assertThat(error.remedy().text()).matches(advice));
    }

    @Test
    void failedLoginNamesTheFlawOfTheSavedVariables() throws IOException {
        StoreSettings flawed =
                StoreSettings.DEFAULT.withSaved(
                        new SavedVariables(
                                Path.of("/etc/store.env"), Map.of(), Optional.of("line 2 is bad")));

        assertThat(failureOf("", 403, "InvalidAccessKeyId", flawed))
                .hasMessageContaining("line 2 is bad");
        assertThat(failureOf("", 404, "NoSuchBucket", flawed)).hasMessageNotContaining("line 2");
    }
}
