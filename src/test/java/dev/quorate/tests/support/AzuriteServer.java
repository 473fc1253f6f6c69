package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobServiceClient;
import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.sas.BlobContainerSasPermission;
import com.azure.storage.blob.sas.BlobServiceSasSignatureValues;
import com.azure.storage.common.StorageSharedKeyCredential;

import dev.quorate.certs.Tls;
import dev.quorate.manager.spec.local.TestPorts;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/// Azurite, Microsoft's emulator of Azure Blob Storage, in a separate process. It has one account.
public final class AzuriteServer implements AutoCloseable {
    public static final String ACCOUNT = "acmebackups";
    public static final String KEY =
            Base64.getEncoder()
                    .encodeToString(
                            "the account key of the tests, which no output may show"
                                    .getBytes(StandardCharsets.UTF_8));

    private final Process process;
    private final Thread shutdownHook;
    private final URI endpoint;
    private final BlobServiceClient admin;

    /// Starts a server without TLS, or skips the test if Azurite cannot be installed.
    public static AzuriteServer start(Path directory, String address)
            throws IOException, InterruptedException {
        return new AzuriteServer(directory, address, null);
    }

    /// Starts a server on loopback that also accepts bearer tokens, whose signature it ignores.
    public static AzuriteServer startWithTls(Path directory, ServerCertificate certificate)
            throws IOException, InterruptedException {
        return new AzuriteServer(directory, "127.0.0.1", certificate);
    }

    private AzuriteServer(Path directory, String address, @Nullable ServerCertificate certificate)
            throws IOException, InterruptedException {
        String program = TestCache.program("azurite/install");
        int port = TestPorts.free();
        endpoint =
                URI.create(
                        "%s://%s:%d/%s"
                                .formatted(
                                        certificate == null ? "http" : "https",
                                        address,
                                        port,
                                        ACCOUNT));
        Files.createDirectories(directory);
        var command =
                new ArrayList<>(
                        List.of(
                                program,
                                "--disableTelemetry",
                                "--silent",
                                "--disableProductStyleUrl"));
        command.addAll(
                List.of(
                        "--location",
                        directory.toString(),
                        "--blobHost",
                        address,
                        "--blobPort",
                        String.valueOf(port)));
        HttpClient.Builder http = HttpClient.newBuilder();
        if (certificate != null) {
            Path keyStore = Files.copy(certificate.keyStore(), directory.resolve("server.pfx"));
            command.addAll(
                    List.of(
                            "--oauth",
                            "basic",
                            "--cert",
                            keyStore.toString(),
                            "--pwd",
                            ServerCertificate.PASSWORD));
            http.sslContext(
                    Tls.context(
                            certificate.pemFile(),
                            Optional.of(Files.readString(certificate.pemFile())),
                            Optional.empty()));
        }
        Path log = directory.resolve("azurite.log");
        var builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.environment().put("AZURITE_ACCOUNTS", ACCOUNT + ":" + KEY);
        process = builder.start();
        shutdownHook = new Thread(process::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        await("Azurite listens")
                .atMost(Duration.ofMinutes(2))
                .failFast(() ->
                        assertThat(process.isAlive())
                                .as("Azurite runs: %s", Files.readString(log))
                                .isTrue())
                .until(() -> Files.readString(log).contains("successfully listens"));
        admin =
                new BlobServiceClientBuilder()
                        .endpoint(endpoint.toString())
                        .serviceVersion(BlobServiceVersion.V2024_11_04)
                        .credential(new StorageSharedKeyCredential(ACCOUNT, KEY))
                        .httpClient(new JdkHttpClientBuilder(http).build())
                        .buildClient();
    }

    /// Returns the URL of the account's Blob service.
    public URI endpoint() {
        return endpoint;
    }

    public String connectionString() {
        return "DefaultEndpointsProtocol=%s;AccountName=%s;AccountKey=%s;BlobEndpoint=%s;"
                .formatted(endpoint.getScheme(), ACCOUNT, KEY, endpoint);
    }

    /// Returns the owner's client for a container, which is created if it is missing.
    public BlobContainerClient container(String name) {
        return admin.createBlobContainerIfNotExists(name);
    }

    /// @param permissions letters such as `rwdl`
    public String sas(String container, String permissions, Duration validity) {
        var values =
                new BlobServiceSasSignatureValues(
                        OffsetDateTime.now(ZoneOffset.UTC).plus(validity),
                        BlobContainerSasPermission.parse(permissions));
        return container(container).generateSas(values);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
    }
}
