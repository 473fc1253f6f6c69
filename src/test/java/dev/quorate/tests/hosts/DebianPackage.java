package dev.quorate.tests.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/// Quorate's Debian package, built once per JVM from the current jar by the script of `-Pdist`. The
/// system property `tests.jar` selects another jar.
public final class DebianPackage {
    private static @Nullable Path built;

    private DebianPackage() {}

    /// Copies the package to `/root/quorate.deb` on a host and installs it with apt.
    public static void install(TestHost host) throws IOException {
        host.upload(file(), "/root/quorate.deb");
        host.succeed("apt-get install -y /root/quorate.deb");
    }

    /// Unpacks the package on this machine, and returns the directory that has `bin/quorate`.
    public static Path unpack(Path directory) throws IOException, InterruptedException {
        assertThat(
                        new ProcessBuilder(
                                        "dpkg-deb", "-x", file().toString(), directory.toString())
                                .start()
                                .waitFor())
                .isZero();
        return directory.resolve("usr/lib/quorate");
    }

    public static synchronized Path file() throws IOException {
        if (built == null) {
            var directory = Files.createTempDirectory("quorate-deb");
            directory.toFile().deleteOnExit();
            build(directory, "--fast");
            try (var files = Files.list(directory)) {
                built = files.findFirst().orElseThrow();
            }
            built.toFile().deleteOnExit();
        }
        return built;
    }

    public static void build(Path directory, String option) {
        var jar =
                System.getProperty(
                        "tests.jar", Script.ROOT.resolve("cli/target/lib/quorate.jar").toString());
        new Script("cli/src/dist/build", Map.of("QUORATE_JDK", System.getProperty("java.home")))
                .succeed(jar, "0.0.0-test", directory.toString(), option);
    }
}
