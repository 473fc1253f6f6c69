package dev.quorate.tests.support;

import static org.awaitility.Awaitility.await;

import dev.quorate.manager.spec.local.TestPorts;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// An S3 server for tests: S3Proxy in a separate process, over HTTP, backed by a directory.
///
/// A new server on the same directory serves the same objects.
public final class S3Server implements AutoCloseable {
    public static final String ACCESS_KEY_ID = "tester";
    public static final String SECRET_ACCESS_KEY = "tester/secret+key=";

    /// A name for a server without signatures that only a test's proxy can reach.
    public static final String PROXIED_HOST = "store.invalid";

    private static final String LOOPBACK = "127.0.0.1";
    private static final List<String> SIGNATURES =
            List.of(
                    "s3proxy.authorization=aws-v2-or-v4",
                    "s3proxy.identity=" + ACCESS_KEY_ID,
                    "s3proxy.credential=" + SECRET_ACCESS_KEY);
    private static final String MAIN_CLASS = "org.gaul.s3proxy.Main";
    private static final Duration START_MAX = Duration.ofSeconds(60);

    private static @Nullable S3Server shared;

    private final Process process;
    private final Path directory;
    private final URI endpoint;
    private final int port;
    private final Thread shutdownHook;

    private S3Server(Process process, Path directory, URI endpoint) {
        this.process = process;
        this.endpoint = endpoint;
        this.directory = directory;
        this.port = endpoint.getPort();
        this.shutdownHook = new Thread(process::destroyForcibly);
    }

    /// Returns the server that all tests of this JVM share. It requires signatures, ignores
    /// [#close], and stops with the JVM. Each test class uses its own bucket.
    public static synchronized S3Server shared() throws IOException {
        if (shared == null) {
            shared = start(Files.createTempDirectory(target(), "s3-"));
        }
        return shared;
    }

    /// Starts a server that requires signatures.
    public static S3Server start(Path directory) throws IOException {
        return start(directory, LOOPBACK);
    }

    /// Starts a server that requires signatures, at another address of this machine.
    public static S3Server start(Path directory, String address) throws IOException {
        return start(directory, "http://" + address, SIGNATURES);
    }

    /// Starts a server that requires signatures and HTTPS.
    public static S3Server startWithTls(
            Path directory, String address, ServerCertificate certificate) throws IOException {
        var settings = new ArrayList<>(SIGNATURES);
        settings.add("s3proxy.keystore-path=" + certificate.keyStore());
        settings.add("s3proxy.keystore-password=" + ServerCertificate.PASSWORD);
        return start(directory, "https://" + address, settings);
    }

    /// Starts a server that ignores signatures, so that a proxy can modify requests.
    public static S3Server startWithoutSignatures(Path directory) throws IOException {
        // Without signatures, S3Proxy answers 403 for host names that it does not know.
        return start(
                directory,
                "http://" + LOOPBACK,
                List.of("s3proxy.authorization=none", "s3proxy.allowed-hosts=" + PROXIED_HOST));
    }

    /// Starts a server that requires signatures, and serves only below a path of its [#endpoint].
    public static S3Server startBelow(Path directory, String path) throws IOException {
        var settings = new ArrayList<>(SIGNATURES);
        settings.add("s3proxy.service-path=" + path);
        return start(directory, "http://" + LOOPBACK, settings);
    }

    private static S3Server start(Path directory, String origin, List<String> access)
            throws IOException {
        var target = target();
        Files.createDirectories(directory.resolve("data"));
        var port = TestPorts.free();
        var endpoint = URI.create(origin + ":" + port);
        var settings =
                Files.write(
                        directory.resolve("s3proxy.conf"), settings(directory, endpoint, access));
        var command =
                List.of(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseSerialGC",
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:-DisplayVMOutput",
                        "-XX:CompilerDirectivesFile=" + target.resolveSibling("hot-methods.json"),
                        "-Dlogback.configurationFile=" + quiet(directory),
                        "-cp",
                        classPath(target),
                        MAIN_CLASS,
                        "--properties",
                        settings.toString());
        var process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(target.resolve("s3proxy-%d.log".formatted(port)).toFile())
                        .start();
        var server = new S3Server(process, directory, endpoint);
        Runtime.getRuntime().addShutdownHook(server.shutdownHook);
        server.awaitReady();
        return server;
    }

    private static List<String> settings(Path directory, URI endpoint, List<String> access) {
        var lines = new ArrayList<>(access);
        lines.add(
                (endpoint.getScheme().equals("https")
                                ? "s3proxy.secure-endpoint="
                                : "s3proxy.endpoint=")
                        + endpoint);
        lines.add("jclouds.provider=filesystem-nio2");
        lines.add("jclouds.filesystem.basedir=" + directory.resolve("data"));
        return lines;
    }

    /// Reduces logging. By default S3Proxy logs every byte, which takes most of its time.
    private static Path quiet(Path directory) throws IOException {
        return Files.writeString(
                directory.resolve("logback.xml"),
                """
                <configuration>
                  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
                    <encoder><pattern>%d %level %logger %msg%n</pattern></encoder>
                  </appender>
                  <root level="WARN"><appender-ref ref="OUT"/></root>
                </configuration>
                """);
    }

    private static Path target() {
        return Path.of(System.getProperty("basedir", "src/test"), "target").toAbsolutePath();
    }

    private static String classPath(Path target) throws IOException {
        var file = target.resolve("s3proxy.classpath");
        if (!Files.exists(file)) {
            throw new IllegalStateException(
                    file + " is missing: run mvn -Dquick -pl src/test -am pre-integration-test");
        }
        return Files.readString(file).strip();
    }

    private void awaitReady() {
        await().atMost(START_MAX)
                .pollInterval(Duration.ofMillis(50))
                .until(() -> {
                    if (!process.isAlive()) {
                        throw new IllegalStateException(
                                "S3Proxy exited, see target/s3proxy-%d.log".formatted(port));
                    }
                    return listens();
                });
    }

    private boolean listens() {
        try (var socket = new Socket(endpoint.getHost(), port)) {
            return socket.isConnected();
        } catch (IOException _) {
            return false;
        }
    }

    public URI endpoint() {
        return endpoint;
    }

    /// Creates a bucket. Quorate never creates buckets.
    public void createBucket(String name) throws IOException {
        Files.createDirectories(directory.resolve("data").resolve(name));
    }

    /// Returns the server's warnings, for failure messages.
    public String log() throws IOException {
        try (Stream<String> lines =
                Files.lines(target().resolve("s3proxy-%d.log".formatted(port)))) {
            return lines.collect(Collectors.joining("\n"));
        }
    }

    @Override
    public void close() {
        synchronized (S3Server.class) {
            if (this.equals(shared)) {
                return;
            }
        }
        Runtime.getRuntime().removeShutdownHook(shutdownHook);
        process.destroy();
        try {
            if (!process.waitFor(Duration.ofSeconds(5))) {
                process.destroyForcibly().waitFor();
            }
        } catch (InterruptedException _) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
