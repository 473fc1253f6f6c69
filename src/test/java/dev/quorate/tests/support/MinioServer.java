package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.store.S3Keys;
import dev.quorate.manager.spec.local.TestPorts;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ObjectLockEnabled;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;
import software.amazon.awssdk.services.sts.StsClient;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;

/// MinIO in a separate process, for tests of versions, Object Lock, policies and SSE-KMS, which
/// [S3Server] lacks.
public final class MinioServer implements AutoCloseable {
    public static final S3Keys ROOT = new S3Keys("administrator", "administrator-secret");
    public static final String KMS_KEY = "test-key";

    private static final AwsCredentials ADMIN =
            AwsBasicCredentials.create(ROOT.accessKeyId(), ROOT.secretAccessKey());

    private final Process process;
    private final URI endpoint;
    private final Thread shutdownHook;
    private final S3Client admin;

    /// Starts a server, or skips the test if MinIO cannot be installed.
    public MinioServer(Path directory) throws IOException, InterruptedException {
        this(directory, "127.0.0.1");
    }

    /// @param host the address to listen on
    public MinioServer(Path directory, String host) throws IOException, InterruptedException {
        var program = CondaProgram.install("minio", "minio-server", "2025.01.20.14.49.07");
        int port = TestPorts.free();
        // MinIO refuses the port of its console, even if that is turned off.
        if (port == 13_333) {
            port = TestPorts.free();
        }
        var address = host + ":" + port;
        endpoint = URI.create("http://" + address);
        var log = Files.createDirectories(directory).resolve("minio.log");
        var builder =
                new ProcessBuilder(
                                program,
                                "server",
                                directory.resolve("data").toString(),
                                "--address",
                                address,
                                "--certs-dir",
                                directory.resolve("certs").toString())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        builder.environment()
                .putAll(
                        Map.of(
                                "MINIO_ROOT_USER",
                                ROOT.accessKeyId(),
                                "MINIO_ROOT_PASSWORD",
                                ROOT.secretAccessKey(),
                                "MINIO_KMS_SECRET_KEY",
                                KMS_KEY + ":" + Base64.getEncoder().encodeToString(new byte[32]),
                                "MINIO_BROWSER",
                                "off",
                                "MINIO_UPDATE",
                                "off"));
        process = builder.start();
        shutdownHook = new Thread(process::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        admin = client(ADMIN);
        await("MinIO serves, see " + log)
                .atMost(Duration.ofMinutes(2))
                .failFast(() ->
                        assertThat(process.isAlive())
                                .as("MinIO runs: %s", Files.readString(log))
                                .isTrue())
                .ignoreExceptions()
                .until(() -> admin.listBuckets() != null);
    }

    public URI endpoint() {
        return endpoint;
    }

    /// Returns the client of the administrator.
    public S3Client admin() {
        return admin;
    }

    public S3Client client(AwsCredentials credentials) {
        return S3Client.builder()
                .endpointOverride(endpoint)
                .region(Region.US_EAST_1)
                .forcePathStyle(true)
                .credentialsProvider(StaticCredentialsProvider.create(credentials))
                .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false))
                .build();
    }

    /// Creates a versioned bucket that locks each version for 30 days in compliance mode.
    public void createLockedBucket(String name) {
        admin.createBucket(request -> request.bucket(name).objectLockEnabledForBucket(true));
        admin.putObjectLockConfiguration(request ->
                request.bucket(name)
                        .objectLockConfiguration(lock ->
                                lock.objectLockEnabled(ObjectLockEnabled.ENABLED)
                                        .rule(rule ->
                                                rule.defaultRetention(retention ->
                                                        retention
                                                                .mode(
                                                                        ObjectLockRetentionMode
                                                                                .COMPLIANCE)
                                                                .days(30)))));
    }

    /// Returns credentials that have only the permissions of an IAM policy.
    public AwsSessionCredentials credentials(String policy) {
        try (var sts =
                StsClient.builder()
                        .endpointOverride(endpoint)
                        .region(Region.US_EAST_1)
                        .credentialsProvider(StaticCredentialsProvider.create(ADMIN))
                        .build()) {
            var issued =
                    sts.assumeRole(request ->
                                    request.roleSessionName("test")
                                            .policy(policy)
                                            .durationSeconds(3600))
                            .credentials();
            return AwsSessionCredentials.create(
                    issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken());
        }
    }

    @Override
    public void close() {
        admin.close();
        process.destroyForcibly().onExit().join();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
    }
}
