package dev.quorate.tests.support.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Installs Quorate's Debian package from [Artifacts].
public final class DebianPackage {
    private static final String LIB = "/usr/lib/quorate/lib";

    private DebianPackage() {}

    /// Copies the package to `/root/quorate.deb` on a host and installs it with apt, which prepares
    /// the startup cache.
    public static void install(TestHost host) throws IOException {
        host.upload(Artifacts.debianPackage(), "/root/quorate.deb");
        host.succeed("apt-get install -y /root/quorate.deb");
    }

    /// Gives a host the files of the package, with the startup cache of an earlier installation.
    /// This is for tests that do not test the package itself.
    public static void installFiles(TestHost host) throws IOException {
        var saved = Artifacts.buildOnce("startup-cache", output -> saveStartupCache(host, output));
        host.upload(Artifacts.debianPackage(), "/root/quorate.deb");
        host.upload(saved.resolve("cache.tar"), "/root/cache.tar");
        host.succeed("dpkg-deb -x /root/quorate.deb / && tar -xf /root/cache.tar -C " + LIB);
    }

    private static void saveStartupCache(TestHost host, Path directory) throws IOException {
        install(host);
        host.succeed("cd %s && tar -cf /var/lib/cache.tar *.aot".formatted(LIB));
        Files.move(host.varLib("cache.tar"), directory.resolve("cache.tar"));
    }

    /// Unpacks the package on this machine, and returns the directory that has `bin/quorate`.
    public static Path unpack(Path directory) throws IOException, InterruptedException {
        assertThat(
                        new ProcessBuilder(
                                        "dpkg-deb",
                                        "-x",
                                        Artifacts.debianPackage().toString(),
                                        directory.toString())
                                .start()
                                .waitFor())
                .isZero();
        return directory.resolve("usr/lib/quorate");
    }
}
