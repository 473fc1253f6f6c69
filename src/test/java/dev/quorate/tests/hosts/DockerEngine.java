package dev.quorate.tests.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.tests.fixture.EtcdTestBinaries;

import org.jspecify.annotations.Nullable;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.dockerclient.DockerClientProviderStrategy;
import org.testcontainers.dockerclient.TransportConfig;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/// A private Docker engine for Testcontainers. It runs on a test host, so it cannot pull images or
/// change this machine's network, and its containers are deleted with the host.
///
/// Testcontainers selects its engine once, so a JVM can start only one. When the JVM exits, its
/// cleanup hook prints a harmless "Broken pipe", because the engine is already gone.
public final class DockerEngine implements AutoCloseable {
    private static final String SOCKET = "docker.sock";

    private static volatile @Nullable TestHost current;

    private final TestHosts hosts;

    private DockerEngine(TestHosts hosts) {
        this.hosts = hosts;
    }

    /// Installs Debian's Docker on a new host and starts it. Skips the test if this machine cannot
    /// run hosts.
    public static DockerEngine start() throws IOException, InterruptedException {
        assumeTrue(
                System.getenv("DOCKER_HOST") == null,
                "DOCKER_HOST would override the test's own Docker engine");
        assertThat(System.getenv("TESTCONTAINERS_RYUK_DISABLED"))
                .as("TESTCONTAINERS_RYUK_DISABLED, which src/test/pom.xml sets")
                .isEqualTo("true");
        assertThat(current).as("an earlier engine of this JVM").isNull();
        var hosts = TestHosts.start(1);
        try {
            var host = hosts.host(1);
            install(host);
            current = host;
            assertThat(DockerClientFactory.instance().getTransportConfig().getDockerHost())
                    .as("the engine that Testcontainers has selected")
                    .isEqualTo(socket());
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
        host.succeed(
                "systemd-run --service-type=notify --property=Delegate=yes dockerd"
                        + " --iptables=false --ip-masq=false --ip-forward=false"
                        + " --host=unix:///run/docker.sock --host=unix:///var/lib/"
                        + SOCKET);
    }

    /// Builds Quorate's image from the current jar, with the script of `-Pdist`.
    public static void buildQuorateImage(String name, Path file) {
        new Script("cli/src/dist/image", Map.of("QUORATE_JDK", System.getProperty("java.home")))
                .succeed("--name=" + name, file.toString());
    }

    /// Builds and loads an image with etcd, and returns its name.
    public String etcdImage(EtcdTestBinaries binaries) throws IOException, InterruptedException {
        var name = "localhost/etcd:" + binaries.version();
        var archive = hosts.host(1).varLib("image.tar");
        var build =
                new Script("src/test/hosts/image.sh", Map.of())
                        .builder(name, "[\"etcd\"]", binaries.etcd().toString());
        assertThat(build.redirectOutput(archive.toFile()).start().waitFor())
                .as("the exit code of image.sh")
                .isZero();
        try (var in = Files.newInputStream(archive)) {
            DockerClientFactory.instance().client().loadImageCmd(in).exec();
        }
        return name;
    }

    private static URI socket() {
        return URI.create("unix://" + Objects.requireNonNull(current).varLib(SOCKET));
    }

    @Override
    public void close() throws IOException, InterruptedException {
        hosts.close();
    }

    /// Directs Testcontainers to this engine. It is registered in `META-INF/services`.
    public static final class Strategy extends DockerClientProviderStrategy {
        @Override
        public String getDescription() {
            return "the Docker engine on a test host";
        }

        @Override
        public TransportConfig getTransportConfig() {
            return TransportConfig.builder().dockerHost(socket()).build();
        }

        @Override
        public synchronized String getDockerHostIpAddress() {
            return Objects.requireNonNull(current).address();
        }

        @Override
        protected boolean isApplicable() {
            return current != null;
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
