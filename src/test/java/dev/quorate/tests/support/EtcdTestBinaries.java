package dev.quorate.tests.support;

import dev.quorate.Checkout;
import dev.quorate.manager.simulation.TestTier;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The directory with etcd, etcdctl and (since 3.5) etcdutl of one version, found in
/// `QUORATE_ETCD_BIN` or in the binary cache.
public record EtcdTestBinaries(String version, Path directory) {
    /// One release of each supported minor version, for tests of formats, membership and upgrades.
    public static final List<String> SUPPORTED = versionsOf("default|full");

    /// The versions for other tests of etcd's behavior, which have the tag `sampled`: 3.6, and all
    /// in the tier `explore`.
    public static final List<String> VERSIONS = TestTier.sampleOr(versionsOf("default"), SUPPORTED);

    /// The newest supported version, which the next Kubernetes releases use.
    public static final String NEWEST = SUPPORTED.getLast();

    private static final int VERSION_DEADLINE_SECONDS = 20;
    private static final Map<Path, String> KNOWN = new ConcurrentHashMap<>();

    /// Finds the binaries of a version.
    ///
    /// @throws IllegalStateException if they are missing, so that tests fail instead of being
    ///   skipped, or if the running tier does not install them
    public static EtcdTestBinaries of(String version) {
        return of(version, TestTier.current());
    }

    static EtcdTestBinaries of(String version, TestTier tier) {
        var installed = tier.isThorough() ? SUPPORTED : versionsOf("default");
        if (!installed.contains(version)) {
            throw new IllegalStateException(
                    "this tier does not install etcd %s: run the test with src/test/run CLASS, and do not tag it `journey` or `smoke`"
                            .formatted(version));
        }
        return Stream.concat(
                        configured()
                                .flatMap(directory ->
                                        Stream.of(
                                                directory,
                                                directory.resolve(version),
                                                directory.resolve("v" + version))),
                        Stream.of(cached(version)))
                .filter(directory -> Files.isExecutable(directory.resolve("etcd")))
                .filter(directory -> versionIn(directory).equals(version))
                .findFirst()
                .map(directory -> new EtcdTestBinaries(version, directory))
                .orElseThrow(() ->
                        new IllegalStateException(
                                "etcd %s is neither in QUORATE_ETCD_BIN nor in %s: run `quorate etcd install %s`"
                                        .formatted(version, cached(version), version)));
    }

    /// Reads the list from which `src/test/run` installs.
    private static List<String> versionsOf(String tiers) {
        var file = Checkout.file("src/test/etcd-versions");
        try {
            return Files.readAllLines(file).stream()
                    .filter(line -> line.matches("[0-9.]+ (%s)".formatted(tiers)))
                    .map(line -> line.substring(0, line.indexOf(' ')))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public Path etcd() {
        return directory.resolve("etcd");
    }

    public Path etcdctl() {
        return directory.resolve("etcdctl");
    }

    private static Stream<Path> configured() {
        return Optional.ofNullable(System.getenv("QUORATE_ETCD_BIN")).stream()
                .flatMap(Pattern.compile(":")::splitAsStream)
                .filter(directory -> !directory.isBlank())
                .map(Path::of);
    }

    /// Returns the directory that `quorate etcd install` uses.
    private static Path cached(String version) {
        var environment = System.getenv();
        var home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        var caches = environment.getOrDefault("XDG_CACHE_HOME", home + "/.cache");
        var cache = Path.of(environment.getOrDefault("QUORATE_CACHE", caches + "/quorate"));
        return cache.resolve("etcd").resolve(version).resolve(platform());
    }

    private static String platform() {
        var architecture =
                switch (System.getProperty("os.arch")) {
                    case "amd64", "x86_64" -> "amd64";
                    case "aarch64" -> "arm64";
                    case String other -> other;
                };
        return System.getProperty("os.name").toLowerCase(Locale.ROOT) + "-" + architecture;
    }

    private static String versionIn(Path directory) {
        return KNOWN.computeIfAbsent(directory, EtcdTestBinaries::askVersion);
    }

    private static String askVersion(Path directory) {
        try {
            var process =
                    new ProcessBuilder(directory.resolve("etcd").toString(), "--version")
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start();
            try (var lines = process.inputReader()) {
                return lines.lines()
                        .filter(line -> line.startsWith("etcd Version: "))
                        .map(line -> line.substring("etcd Version: ".length()).strip())
                        .findFirst()
                        .orElse("");
            } finally {
                if (!process.waitFor(VERSION_DEADLINE_SECONDS, TimeUnit.SECONDS)) {
                    process.destroyForcibly();
                }
            }
        } catch (IOException e) {
            return "";
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "";
        }
    }
}
