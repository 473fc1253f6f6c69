package dev.quorate.tests.hosts.packaging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.quorate.tests.support.hosts.Artifacts;
import dev.quorate.tests.support.hosts.Debian13;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;

/// Installs the Debian package on Debian 13, and backs up and restores Debian's etcd there.
/// `docs/reference/platforms.md` says what these tests run, so change both together.
@Tag("explore")
class PlatformsIT {
    /// Each JVM logs the native libraries that it loads, and the functions that it finds in them.
    /// Quorate uses zstd, the C library and `libsystemd`, and none of Netty's native libraries.
    private static final String QUORATE =
            "QUORATE_STARTUP_CACHE=off QUORATE_JAVA_OPTS=-Xlog:library:file=/root/library-%p.log"
                    + " quorate ";

    /// Takes the place of systemd, and writes the daemon's first notification to a file.
    private static final String RECEIVE_NOTIFICATION =
            """
            perl -MIO::Socket::UNIX -e '
                $socket = IO::Socket::UNIX->new(Type => SOCK_DGRAM, Local => "/root/notify") or die $!;
                exit if fork;
                $socket->recv($message, 4096);
                print $message' >/root/notification
            """;

    @Test
    void backsUpAndRestoresOnDebian13() throws Exception {
        try (var system = Debian13.start("amd64")) {
            install(system, system.copy(Artifacts.debianPackage()));
            // The package's script ignores a JVM that fails to write these.
            assertThat(system.succeed("find /usr/lib/quorate/lib -name '*.aot' -size +0").lines())
                    .as("the startup caches")
                    .hasSize(2);

            backUpAndRestore(system);
            readStoreTimes(system);
            startDaemon(system);

            assertNativeCodeWasLoaded(system, "x86_64");
        }
    }

    @Test
    void backsUpAndRestoresOnEmulatedArm64() throws Exception {
        try (var system = Debian13.start("arm64")) {
            install(system, system.copy(Artifacts.arm64Package(system)));

            backUpAndRestore(system);
            readStoreTimes(system);
            startDaemon(system);

            assertThat(system.succeed("etcd --version")).contains("linux/arm64");
            assertNativeCodeWasLoaded(system, "aarch64");
        }
    }

    private static void install(Debian13 system, Path debianPackage) {
        assertThat(system.succeed("cat /etc/debian_version")).startsWith("13.");
        system.succeed("apt-get install -y '%s'".formatted(debianPackage));
        assertThat(system.succeed("find /usr/lib/quorate -name '*.debuginfo'")).isEmpty();
    }

    /// Uses few commands, because each takes about a minute under emulation.
    private static void backUpAndRestore(Debian13 system) {
        startEtcd(system, "/root/original", 2379);
        system.succeed("etcdctl put key backed-up");
        system.succeed("mkdir /root/store");
        // Adoption takes the first backup.
        system.succeed(
                QUORATE
                        + "cluster adopt -c dev --endpoints http://127.0.0.1:2379 --recovery-kit"
                        + " /root/kit --store file:///root/store --yes");
        system.succeed("etcdctl put key later");

        system.succeed(
                QUORATE
                        + "restore run -c dev --to-revision 2 --to-file /root/restored.db"
                        + " --recovery-kit /root/kit");

        system.succeed("etcdutl snapshot restore /root/restored.db --data-dir /root/restored");
        startEtcd(system, "/root/restored", 3379);
        assertThat(system.succeed("etcdctl --endpoints 127.0.0.1:3379 get key --print-value-only"))
                .isEqualTo("backed-up");
    }

    private static void startEtcd(Debian13 system, String dataDirectory, int port) {
        String url = "http://127.0.0.1:" + port;
        system.succeed(
                "etcd --data-dir %1$s --listen-client-urls %2$s --advertise-client-urls %2$s --listen-peer-urls http://127.0.0.1:%3$d &>%1$s.log &"
                        .formatted(dataDirectory, url, port + 1));
        system.succeed(
                "etcdctl --endpoints %s --dial-timeout 2m --command-timeout 2m get key"
                        .formatted(url));
    }

    /// Only this plan calls open(2) through the C library, with flags that depend on the platform.
    private static void readStoreTimes(Debian13 system) {
        assertThat(
                        system.succeed(
                                QUORATE
                                        + "certs rotate-signing-key -c dev --leaked-since now-1s"
                                        + " --dry-run 2>&1"))
                .containsPattern("Endorse +[1-9]");
    }

    private static void startDaemon(Debian13 system) {
        system.succeed(RECEIVE_NOTIFICATION);
        system.succeed("NOTIFY_SOCKET=/root/notify " + QUORATE + "daemon run &>/root/daemon.log &");
        await().atMost(Duration.ofMinutes(5))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() ->
                        assertThat(system.succeed("cat /root/notification"))
                                .as(system.succeed("cat /root/daemon.log"))
                                .startsWith("READY=1"));
    }

    /// @param machine the output of `uname -m`
    private static void assertNativeCodeWasLoaded(Debian13 system, String machine) {
        String zstd =
                system.succeed("ls /usr/lib/quorate/lib/native/%s/libzstd-jni*".formatted(machine));
        String log =
                system.succeed(
                        "grep -ohE '(Loaded library|Found) [^ ,]+' /root/library-*.log | sort -u");
        assertThat(log.lines())
                .contains(
                        "Loaded library /usr/lib/quorate/runtime/lib/libnio.so",
                        "Loaded library " + zstd,
                        "Found ZSTD_compressStream2_simpleArgs",
                        "Found ZSTD_decompressStream_simpleArgs",
                        "Found open",
                        "Found sd_notify");
    }
}
