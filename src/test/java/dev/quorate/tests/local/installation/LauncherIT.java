package dev.quorate.tests.local.installation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Checkout;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/// Tests `bin/quorate` in a checkout and in a package.
class LauncherIT {
    private static final Path ROOT = Checkout.ROOT;
    private static final Path CLI = ROOT.resolve("cli");
    private static final String VERSION = "quorate \\d+\\.\\d+\\.\\d+(-\\w+)?\\R";

    /// Building a checkout takes minutes on a busy machine.
    private static final long DEADLINE_SECONDS = 600;

    @TempDir private Path directory;

    private Path packaged;

    /// Creates the layout of `-Pdist`, with symbolic links to the jars.
    @BeforeEach
    void unpack() throws IOException {
        packaged = directory.resolve("a package");
        Files.createDirectories(packaged.resolve("bin"));
        Files.createDirectories(packaged.resolve("lib"));
        for (String script :
                List.of("quorate", "find-java.sh", "startup-cache.sh", "hot-methods.json")) {
            Files.copy(CLI.resolve("bin").resolve(script), packaged.resolve("bin").resolve(script));
        }
        try (Stream<Path> jars = Files.list(CLI.resolve("dist/target/lib"))) {
            for (Path jar : jars.filter(file -> file.toString().endsWith(".jar")).toList()) {
                Files.createSymbolicLink(
                        packaged.resolve("lib").resolve(jar.getFileName()), jar.toRealPath());
            }
        }
    }

    /// The JDK would construct each registered provider in every process that uses TLS.
    @Test
    void jarRegistersNoSecurityProvider() throws IOException {
        try (var jar = new JarFile(packaged.resolve("lib/quorate.jar").toFile())) {
            assertThat(jar.stream().map(JarEntry::getName))
                    .anyMatch(name -> name.startsWith("META-INF/services/dev.quorate"))
                    .doesNotContain("META-INF/services/java.security.Provider");
        }
    }

    @Test
    void runsFromCheckout() throws Exception {
        var run = run(CLI.resolve("bin/quorate"), Map.of(), "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
    }

    /// Simulates a new user, who has neither the test build's output nor its Maven options.
    @Tag("explore")
    @Test
    void buildsFreshCheckout() throws Exception {
        var checkout = directory.resolve("a checkout");
        copySources(ROOT, checkout);

        var run = run(checkout.resolve("cli/bin/quorate"), Map.of("MAVEN_OPTS", ""), "--version");

        assertThat(run.err())
                .contains("building for the first time", "] cli/commands")
                .doesNotContain("failed");
        assertThat(run.out()).matches(VERSION);
    }

    private static void copySources(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> entries = Files.list(from)) {
            for (Path entry : entries.toList()) {
                var name = entry.getFileName().toString();
                if (Files.isRegularFile(entry)) {
                    Files.copy(entry, to.resolve(name));
                } else if (name.equals(".mvn")
                        || (!name.equals("target") && !name.startsWith("."))) {
                    copySources(entry, to.resolve(name));
                }
            }
        }
    }

    @Test
    void runsFromPackageThroughSymlink() throws Exception {
        Path link =
                Files.createSymbolicLink(directory.resolve("q"), packaged.resolve("bin/quorate"));

        var run = run(link, Map.of(), "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
    }

    /// `StartupCacheTest` covers the preparation in the background, with a fake JVM.
    @Test
    void preparesStartupCacheThatTheJvmAcceptsAndIgnoresACorruptOne() throws Exception {
        var launcher = packaged.resolve("bin/quorate");
        var requireCache =
                Map.of("QUORATE_STARTUP_CACHE", "wait", "QUORATE_JAVA_OPTS", "-XX:AOTMode=on");

        var cached = run(launcher, requireCache, "--version");

        assertThat(cached.out()).as(cached.err()).matches(VERSION);
        assertThat(caches()).hasSize(1).allSatisfy(cache -> assertThat(cache).isNotEmptyFile());

        // The JVM may have made the file read-only.
        var cache = caches().getFirst();
        Files.delete(cache);
        Files.writeString(cache, "not a cache");
        var corrupt = run(launcher, Map.of(), "--version");

        assertThat(corrupt.exitCode()).isZero();
        assertThat(corrupt.out()).matches(VERSION);
        assertThat(corrupt.err()).isEmpty();
    }

    @Test
    void customGarbageCollectorOverridesDefault() throws Exception {
        var environment = Map.of("QUORATE_JAVA_OPTS", "-Xmx300m -XX:+UseParallelGC");

        var run = run(packaged.resolve("bin/quorate"), environment, "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
    }

    @ParameterizedTest
    @ValueSource(strings = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
    void ignoresOptionsForOtherJavaPrograms(String variable) throws Exception {
        var environment = Map.of(variable, "-XX:+UseG1GC -Xms512m");

        for (Path installation : List.of(CLI, packaged)) {
            var run = run(installation.resolve("bin/quorate"), environment, "snapshot", "--help");

            assertThat(run.err()).isEmpty();
            assertThat(run.out()).contains("verify").doesNotContain("directives");
            assertThat(run.exitCode()).isZero();
        }
    }

    /// Only `snapshot` has compiler directives, which turn the JVM's messages off.
    @ParameterizedTest
    @ValueSource(strings = {"version", "snapshot"})
    void showsWhyTheJvmDoesNotStart(String command) throws Exception {
        var environment = Map.of("QUORATE_JAVA_OPTS", "-Xms512m");

        for (Path installation : List.of(CLI, packaged)) {
            var run = run(installation.resolve("bin/quorate"), environment, command, "--help");

            assertThat(run.err()).contains("Initial heap size set to a larger value");
            assertThat(run.out()).isEmpty();
            assertThat(run.exitCode()).isEqualTo(1);
        }
    }

    @Test
    void reportsInvalidJdkWithRemedy() throws Exception {
        var environment = Map.of("QUORATE_JDK", directory.toString());

        var run = run(packaged.resolve("bin/quorate"), environment, "--version");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.out()).isEmpty();
        assertThat(run.err()).contains("QUORATE_JDK=" + directory, "unset it");
    }

    @Test
    void reportsMissingJar() throws Exception {
        try (Stream<Path> jars = Files.list(packaged.resolve("lib"))) {
            for (Path jar : jars.toList()) {
                Files.delete(jar);
            }
        }

        var run = run(packaged.resolve("bin/quorate"), Map.of(), "--version");

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains(packaged + "/lib/quorate.jar", "unpacked package");
    }

    private List<Path> caches() throws IOException {
        try (Stream<Path> files = Files.list(packaged.resolve("lib"))) {
            return files.filter(file -> file.toString().contains(".aot")).toList();
        }
    }

    private Run run(Path program, Map<String, String> environment, String... arguments)
            throws IOException, InterruptedException {
        Path out = directory.resolve("out");
        Path err = directory.resolve("err");
        var builder =
                new ProcessBuilder(
                        Stream.concat(Stream.of(program.toString()), Stream.of(arguments))
                                .toList());
        builder.environment().put("QUORATE_STARTUP_CACHE", "off");
        builder.directory(directory.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile())
                .environment()
                .putAll(environment);
        var process = builder.start();
        try {
            assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return new Run(process.exitValue(), Files.readString(out), Files.readString(err));
    }

    private record Run(int exitCode, String out, String err) {}
}
