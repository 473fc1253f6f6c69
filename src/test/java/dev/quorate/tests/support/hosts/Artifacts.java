package dev.quorate.tests.support.hosts;

import dev.quorate.app.BuildVersion;
import dev.quorate.tests.support.Directories;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32;

/// Quorate's packages and image, built by the scripts of `-Pdist`. All test JVMs share them until
/// the jar or a script changes. The system property `tests.jar` selects another jar.
public final class Artifacts {
    /// The name of the image in [#image].
    public static final String IMAGE = "localhost/quorate:test";

    private static final String VERSION = "0.0.0-test";
    private static final String JAR =
            System.getProperty(
                    "tests.jar", Script.ROOT.resolve("cli/dist/target/lib/quorate.jar").toString());
    private static final Path DIRECTORY = Script.ROOT.resolve("src/test/target/artifacts");

    /// Fills an empty directory.
    interface Build {
        void into(Path directory) throws IOException;
    }

    private Artifacts() {}

    /// Returns a directory with the tarball, the chart and all packages.
    public static Path packages() throws IOException {
        return buildOnce(
                "packages", output -> script("build").succeed(JAR, VERSION, output.toString()));
    }

    /// Returns a Debian package that is not compressed, and thus quick to build and install.
    public static Path debianPackage() throws IOException {
        return debianPackage("deb", VERSION);
    }

    /// Like [#debianPackage()], but with the project's version, which is above that of each
    /// release.
    public static Path upgradePackage() throws IOException {
        return debianPackage("deb-upgrade", BuildVersion.read());
    }

    private static Path debianPackage(String name, String version) throws IOException {
        Path directory =
                buildOnce(
                        name,
                        output ->
                                script("build").succeed(JAR, version, output.toString(), "--fast"));
        try (var files = Files.list(directory)) {
            return files.findFirst().orElseThrow();
        }
    }

    /// Returns the Debian package for arm64, which the given arm64 system builds with its JDK.
    public static Path arm64Package(Debian13 system) throws IOException {
        String name = "quorate_%s_arm64.deb".formatted(VERSION);
        Build build =
                output -> {
                    for (var input :
                            List.of("cli/bin", "cli/dist/src", "docs", "README.md", "LICENSE")) {
                        system.copy(Script.ROOT.resolve(input));
                    }
                    system.copy(Path.of(JAR).resolveSibling("native"));
                    Path jar = system.copy(Path.of(JAR));
                    Path script = Script.ROOT.resolve("cli/dist/src/build").normalize();
                    system.succeed("'%s' '%s' %s /root --fast".formatted(script, jar, VERSION));
                    Files.move(system.file("root/" + name), output.resolve(name));
                };
        return buildOnce("deb-arm64", build).resolve(name);
    }

    /// Returns a directory with the optional packages that have etcd's binaries.
    public static Path etcdPackages() throws IOException {
        return buildOnce(
                "etcd", output -> script("etcd-package").succeed(JAR, VERSION, output.toString()));
    }

    /// Returns the archive of the image. Its startup cache speeds up every command in a pod.
    public static Path image() throws IOException {
        Build build =
                output ->
                        script("image")
                                .succeed("--jar=" + JAR, "--name=" + IMAGE, output + "/image.tar");
        return buildOnce("image", build).resolve("image.tar");
    }

    /// Returns the directory that a build has filled from the current inputs.
    static synchronized Path buildOnce(String name, Build build) throws IOException {
        var versions = Files.createDirectories(DIRECTORY.resolve(name));
        var current = versions.resolve(checksumOfInputs());
        var lockFile = DIRECTORY.resolve(name + ".lock");
        try (var channel =
                        FileChannel.open(
                                lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var _ = channel.lock()) {
            if (!Files.exists(current)) {
                Directories.delete(versions);
                var partial = Files.createDirectories(versions.resolve("partial"));
                build.into(partial);
                Files.move(partial, current);
            }
        }
        return current;
    }

    private static String checksumOfInputs() throws IOException {
        var checksum = new CRC32();
        for (var input : List.of(JAR, "cli/bin", "cli/dist/src")) {
            try (var files = Files.walk(Script.ROOT.resolve(input), FileVisitOption.FOLLOW_LINKS)) {
                for (var file : files.filter(Files::isRegularFile).sorted().toList()) {
                    checksum.update(Files.readAllBytes(file));
                }
            }
        }
        return "%s-%08x".formatted(Runtime.version(), checksum.getValue());
    }

    private static Script script(String name) {
        return new Script(
                "cli/dist/src/" + name, Map.of("QUORATE_JDK", System.getProperty("java.home")));
    }
}
