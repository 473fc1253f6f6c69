package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.backup.store.S3Keys;
import dev.quorate.manager.spec.local.TestPorts;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// SeaweedFS in a separate process. It sorts listings by folder instead of by key.
public final class SeaweedServer implements AutoCloseable {
    public static final S3Keys KEYS = new S3Keys("tester", "tester-secret");
    public static final String BUCKET = "backups";

    private final Process process;
    private final URI endpoint;
    private final Thread shutdownHook;

    /// SeaweedFS has no option for the location of these.
    private final List<Path> sockets = new ArrayList<>();

    /// Starts a server with one bucket, or skips the test if SeaweedFS cannot be installed.
    public SeaweedServer(Path directory) throws IOException, InterruptedException {
        String program = CondaProgram.install("weed", "seaweedfs", "4.18");
        endpoint = URI.create("http://127.0.0.1:" + TestPorts.free());
        var command =
                new ArrayList<>(
                        List.of(
                                program,
                                "-logtostderr",
                                "server",
                                "-dir=" + directory,
                                "-ip=127.0.0.1",
                                "-master.telemetry=false",
                                "-master.volumeSizeLimitMB=1024",
                                "-volume.max=32",
                                "-volume.minFreeSpace=100MiB",
                                "-filer.localSocket=filer.sock",
                                "-s3",
                                "-s3.localSocket=s3.sock",
                                "-s3.port.iceberg=0",
                                "-s3.port=" + endpoint.getPort(),
                                grpcOption("s3")));
        for (String service : List.of("master", "volume", "filer")) {
            command.add("-%s.port=%d".formatted(service, TestPorts.free()));
            command.add(grpcOption(service));
        }
        Path log = directory.resolve("weed.log");
        var builder =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        builder.environment().put("AWS_ACCESS_KEY_ID", KEYS.accessKeyId());
        builder.environment().put("AWS_SECRET_ACCESS_KEY", KEYS.secretAccessKey());
        process = builder.start();
        shutdownHook = new Thread(process::destroyForcibly);
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        createBucket(log);
    }

    private String grpcOption(String service) throws IOException {
        int port = TestPorts.free();
        sockets.add(Path.of("/tmp", "seaweedfs-%s-grpc-%d.sock".formatted(service, port)));
        return "-%s.port.grpc=%d".formatted(service, port);
    }

    private void createBucket(Path log) {
        try (S3Client admin =
                S3Client.builder()
                        .endpointOverride(endpoint)
                        .region(Region.US_EAST_1)
                        .forcePathStyle(true)
                        .credentialsProvider(() ->
                                AwsBasicCredentials.create(
                                        KEYS.accessKeyId(), KEYS.secretAccessKey()))
                        .build()) {
            var serving =
                    await("SeaweedFS serves, see " + log)
                            .atMost(Duration.ofMinutes(2))
                            .failFast(() ->
                                    assertThat(process.isAlive())
                                            .as("SeaweedFS runs: %s", Files.readString(log))
                                            .isTrue())
                            .ignoreExceptions();
            serving.until(() -> admin.listBuckets() != null);
            admin.createBucket(request -> request.bucket(BUCKET));
            // The S3 gateway answers before the volume server has registered.
            serving.until(() ->
                    admin.putObject(
                                    request -> request.bucket(BUCKET).key("ready"),
                                    RequestBody.fromBytes(new byte[1 << 20]))
                            != null);
        }
    }

    public URI endpoint() {
        return endpoint;
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly().onExit().join();
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        for (Path socket : sockets) {
            Files.deleteIfExists(socket);
        }
    }
}
