package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.manager.simulation.TestTier;
import dev.quorate.tests.support.EtcdTestBinaries;

import org.jspecify.annotations.Nullable;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.dockerclient.DockerClientProviderStrategy;
import org.testcontainers.dockerclient.TransportConfig;

import java.io.IOException;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Stream;

/// The Docker engine for Testcontainers. The default tier uses the user's own engine. The other
/// tiers start a private engine on a test host, which cannot change this machine's network. No
/// image is pulled.
///
/// Testcontainers selects its engine once, so a JVM can use only one. When the JVM exits, its
/// cleanup hook prints a harmless "Broken pipe" if a private engine is already gone.
public final class DockerEngine implements AutoCloseable {
    private static final String SOCKET = "docker.sock";

    private static volatile @Nullable Location selected;

    private final @Nullable TestHosts hosts;
    private final List<String> images = new ArrayList<>();

    /// @param address where the engine publishes ports
    private record Location(Path socket, String address) {
        URI uri() {
            return URI.create("unix://" + socket);
        }
    }

    private DockerEngine(@Nullable TestHosts hosts) {
        this.hosts = hosts;
    }

    /// Returns the engine of the running tier, or skips the test if there is none.
    public static DockerEngine open() throws IOException, InterruptedException {
        assertThat(System.getenv("TESTCONTAINERS_RYUK_DISABLED"))
                .as("TESTCONTAINERS_RYUK_DISABLED, which src/test/pom.xml sets")
                .isEqualTo("true");
        assertThat(selected).as("an earlier engine of this JVM").isNull();
        if (TestTier.current() == TestTier.DEFAULT) {
            return connectToUsersEngine();
        }
        return startPrivateEngine();
    }

    private static DockerEngine connectToUsersEngine() {
        var missing = "no Docker engine responds to this user: start Docker, or set DOCKER_HOST";
        if (System.getenv("DOCKER_HOST") == null) {
            // Testcontainers' own search would write its result to ~/.testcontainers.properties.
            var socket = usualSockets().filter(DockerEngine::acceptsConnections).findFirst();
            assumeTrue(socket.isPresent(), missing);
            var address = System.getenv().getOrDefault("TESTCONTAINERS_HOST_OVERRIDE", "127.0.0.1");
            selected = new Location(socket.orElseThrow(), address);
        }
        assumeTrue(DockerClientFactory.instance().isDockerAvailable(), missing);
        return new DockerEngine(null);
    }

    /// Returns the sockets of the system's engine, rootless Docker and Docker Desktop.
    private static Stream<Path> usualSockets() {
        var home = System.getProperty("user.home");
        return Stream.of(
                        "/var/run",
                        System.getenv().getOrDefault("XDG_RUNTIME_DIR", "/run"),
                        home + "/.docker/run",
                        home + "/.docker/desktop")
                .map(directory -> Path.of(directory, SOCKET));
    }

    private static boolean acceptsConnections(Path socket) {
        try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static DockerEngine startPrivateEngine() throws IOException, InterruptedException {
        assumeTrue(
                System.getenv("DOCKER_HOST") == null,
                "DOCKER_HOST would override the test's own Docker engine");
        var hosts = TestHosts.start(1);
        try {
            var host = hosts.host(1);
            install(host);
            var location = new Location(host.varLib(SOCKET), host.address());
            selected = location;
            assertThat(DockerClientFactory.instance().getTransportConfig().getDockerHost())
                    .as("the engine that Testcontainers has selected")
                    .isEqualTo(location.uri());
            return new DockerEngine(hosts);
        } catch (RuntimeException | Error e) {
            hosts.close();
            throw e;
        }
    }

    /// Installs and starts Docker on a host, whose `docker` command then uses it.
    public static void install(TestHost host) {
        host.succeed("systemctl mask docker.service docker.socket");
        host.installPackages("docker.io");
        // Docker sets disable_ipv6 for each container if the kernel has IPv6.
        host.succeed(
                "mkdir -p /run/proc && mount -t proc proc /run/proc"
                        + " && mount --bind /run/proc/sys/net /proc/sys/net && umount /run/proc");
        host.succeed(
                "systemd-run --service-type=notify --property=Delegate=yes dockerd"
                        + " --iptables=false --ip-masq=false --ip-forward=false"
                        + " --host=unix:///run/docker.sock --host=unix:///var/lib/"
                        + SOCKET);
    }

    /// Builds and loads an image with etcd, and returns its name. [#close] removes it.
    public String etcdImage(EtcdTestBinaries binaries, Path scratch)
            throws IOException, InterruptedException {
        var name = "localhost/quorate-test-etcd:" + UUID.randomUUID();
        var archive = scratch.resolve("image.tar");
        var build =
                new Script("src/test/hosts/image.sh", Map.of())
                        .builder(name, "[\"etcd\"]", binaries.etcd().toString());
        assertThat(build.redirectOutput(archive.toFile()).start().waitFor())
                .as("the exit code of image.sh")
                .isZero();
        try (var in = Files.newInputStream(archive)) {
            DockerClientFactory.instance().client().loadImageCmd(in).exec();
        }
        images.add(name);
        return name;
    }

    @Override
    public void close() throws IOException, InterruptedException {
        try (var _ = hosts) {
            for (var image : images) {
                DockerClientFactory.instance().client().removeImageCmd(image).exec();
            }
        }
    }

    /// Directs Testcontainers to this engine. It is registered in `META-INF/services`.
    public static final class Strategy extends DockerClientProviderStrategy {
        @Override
        public String getDescription() {
            return "the Docker engine at " + selected;
        }

        @Override
        public TransportConfig getTransportConfig() {
            return TransportConfig.builder()
                    .dockerHost(Objects.requireNonNull(selected).uri())
                    .build();
        }

        @Override
        public synchronized String getDockerHostIpAddress() {
            return Objects.requireNonNull(selected).address();
        }

        @Override
        protected boolean isApplicable() {
            return selected != null;
        }

        @Override
        protected boolean isPersistable() {
            return false;
        }

        @Override
        protected int getPriority() {
            return Integer.MAX_VALUE;
        }
    }
}
