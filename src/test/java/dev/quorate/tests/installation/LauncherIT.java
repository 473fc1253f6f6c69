package dev.quorate.tests.installation;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests `bin/quorate` in a checkout and in a package.
class LauncherIT {
    private static final Path ROOT = Path.of(System.getProperty("quorate.root"));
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
        for (String script : List.of("quorate", "find-java.sh", "hot-methods.json")) {
            Files.copy(CLI.resolve("bin").resolve(script), packaged.resolve("bin").resolve(script));
        }
        try (Stream<Path> jars = Files.list(CLI.resolve("target/lib"))) {
            for (Path jar : jars.filter(file -> file.toString().endsWith(".jar")).toList()) {
                Files.createSymbolicLink(
                        packaged.resolve("lib").resolve(jar.getFileName()), jar.toRealPath());
            }
        }
    }

    @Test
    void runsFromCheckout() throws Exception {
        var run = run(CLI.resolve("bin/quorate"), Map.of(), "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
    }

    /// Simulates a new user, who has neither the test build's output nor its Maven options.
    @Tag("full")
    @Test
    void buildsFreshCheckout() throws Exception {
        var checkout = directory.resolve("a checkout");
        copySources(ROOT, checkout);

        var run = run(checkout.resolve("cli/bin/quorate"), Map.of("MAVEN_OPTS", ""), "--version");

        assertThat(run.err()).contains("building").doesNotContain("failed");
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
    @Tag("full")
    void runsFromPackageThroughSymlink() throws Exception {
        Path link =
                Files.createSymbolicLink(directory.resolve("q"), packaged.resolve("bin/quorate"));

        var run = run(link, Map.of(), "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
    }

    @Test
    @Tag("full")
    void createsStartupCacheOnlyOnce() throws Exception {
        var first = run(packaged.resolve("bin/quorate"), Map.of(), "--version");
        var second = run(packaged.resolve("bin/quorate"), Map.of(), "--version");

        assertThat(first.err()).contains("startup cache");
        assertThat(second.err()).isEmpty();
        assertThat(caches()).hasSize(1).allSatisfy(cache -> assertThat(cache).isNotEmptyFile());
    }

    @Test
    @Tag("full")
    void ignoresCorruptStartupCache() throws Exception {
        run(packaged.resolve("bin/quorate"), Map.of(), "--version");
        Files.writeString(caches().getFirst(), "not a cache");

        var run = run(packaged.resolve("bin/quorate"), Map.of(), "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
        assertThat(run.err()).isEmpty();
    }

    /// Creating the cache involves several processes: the training run, a fake cluster and the
    /// cache writer.
    @ParameterizedTest
    @ValueSource(strings = {"TERM", "INT"})
    @Tag("full")
    void interruptingStartupCacheCreationLeavesNoProcesses(String signal) throws Exception {
        var err = directory.resolve("err");
        var launcher = packaged.resolve("bin/quorate").toString();
        var process =
                // Background jobs of a shell ignore SIGINT, and child processes inherit that.
                new ProcessBuilder("env", "--default-signal=INT", launcher, "cluster", "list")
                        .redirectError(err.toFile())
                        .start();
        Awaitility.await("the training run and its fake cluster")
                .atMost(Duration.ofSeconds(DEADLINE_SECONDS))
                .until(() -> trainers() >= 2);

        new ProcessBuilder("kill", "-" + signal, "" + process.pid()).start().waitFor();

        assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).isEqualTo(signal.equals("INT") ? 130 : 143);
        Awaitility.await("exit of the training processes")
                .atMost(Duration.ofSeconds(10))
                .until(() -> trainers() == 0);
        assertThat(caches()).isEmpty();
        assertThat(err).content().contains("startup cache");
    }

    private long trainers() {
        return ProcessHandle.allProcesses().filter(this::runsFromThePackage).count();
    }

    private boolean runsFromThePackage(ProcessHandle process) {
        try {
            var line =
                    Files.readString(Path.of("/proc", "" + process.pid(), "cmdline"), ISO_8859_1);
            return line.contains("\0-cp\0" + packaged);
        } catch (IOException gone) {
            return false;
        }
    }

    @Test
    @Tag("full")
    void customGarbageCollectorOverridesDefault() throws Exception {
        var environment = Map.of("QUORATE_JAVA_OPTS", "-Xmx300m -XX:+UseParallelGC");

        var run = run(packaged.resolve("bin/quorate"), environment, "--version");

        assertThat(run.exitCode()).isZero();
        assertThat(run.out()).matches(VERSION);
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
