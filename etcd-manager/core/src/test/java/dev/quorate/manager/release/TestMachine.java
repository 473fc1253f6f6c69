package dev.quorate.manager.release;

import dev.quorate.io.ContentDigest;
import dev.quorate.manager.release.install.EtcdReleases;
import dev.quorate.manager.spec.value.EtcdVersion;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Map;
import java.util.TreeMap;

/// An isolated machine in a temporary directory, with a cache, an empty `PATH` and fake binaries
/// that only print a version. It finds no real binaries and uses no network.
public final class TestMachine {
    public static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");

    private final Path root;
    private final Map<String, String> environment = new TreeMap<>();
    private String userName = "ops";

    public TestMachine(Path root) throws IOException {
        this.root = root;
        Files.createDirectories(path());
        environment.put("PATH", path().toString());
        environment.put("QUORATE_CACHE", cache().toString());
        // Prevents downloads that a test has not set up.
        environment.put("QUORATE_ETCD_MIRROR", root.resolve("no-mirror").toUri().toString());
    }

    public Path cache() {
        return root.resolve("cache");
    }

    public Path path() {
        return root.resolve("path");
    }

    public Path directory(String name) {
        return root.resolve(name);
    }

    /// Returns the cache directory of a version.
    public Path cached(String version) {
        return cache().resolve("etcd").resolve(version).resolve("linux-amd64");
    }

    public TestMachine with(String variable, Object value) {
        environment.put(variable, value.toString());
        return this;
    }

    public TestMachine without(String variable) {
        environment.remove(variable);
        return this;
    }

    public TestMachine as(String user) {
        userName = user;
        return this;
    }

    public Machine machine() {
        return new Machine(environment, "Linux", "amd64", userName);
    }

    public EtcdReleases releases() {
        return new EtcdReleases(machine(), Clock.fixed(NOW, ZoneOffset.UTC));
    }

    /// Creates a script on the `PATH`.
    public void program(String name, String script) throws IOException {
        executable(path().resolve(name), script);
    }

    /// Creates fake binaries that report the given version.
    public static Path binaries(Path directory, String version) throws IOException {
        Files.createDirectories(directory);
        for (var binary : EtcdBinary.of(EtcdVersion.parse(version))) {
            executable(directory.resolve(binary.fileName()), script(binary, version));
        }
        return directory;
    }

    static String script(EtcdBinary binary, String version) {
        return switch (binary) {
            case ETCD -> "[ \"$1\" = --version ] && echo 'etcd Version: %s'\n".formatted(version);
            case ETCDCTL ->
                    "[ \"$1\" = version ] && echo 'etcdctl version: %s'\n".formatted(version);
            case ETCDUTL ->
                    "[ \"$1\" = version ] && echo 'etcdutl version: %s'\n".formatted(version);
        };
    }

    public static void executable(Path file, String script) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + script);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    /// Changes a binary's digest but not its output.
    public static void tamper(Path binary) throws IOException {
        Files.writeString(binary, Files.readString(binary) + "# changed\n");
    }

    /// Builds an archive with the layout of an official release.
    public static byte[] archive(String version) throws IOException {
        var folder = "etcd-v%s-linux-amd64/".formatted(version);
        var tar = new TarWriter().directory(folder).file(folder + "README.md", "about etcd");
        for (var binary : EtcdBinary.of(EtcdVersion.parse(version))) {
            tar.file(folder + binary.fileName(), "#!/bin/sh\n" + script(binary, version));
        }
        return tar.gzipped();
    }

    /// Creates a mirror directory with a release archive and its checksums.
    Path mirror(String version, byte[] archive, String digest) throws IOException {
        var mirror = root.resolve("mirror");
        var folder = Files.createDirectories(mirror.resolve("v" + version));
        var name = "etcd-v%s-linux-amd64.tar.gz".formatted(version);
        Files.write(folder.resolve(name), archive);
        Files.writeString(
                folder.resolve("SHA256SUMS"),
                "%s  etcd-v%s-linux-arm64.tar.gz%n%s  %s%n"
                        .formatted("0".repeat(64), version, digest, name));
        with("QUORATE_ETCD_MIRROR", mirror.toUri());
        // Replaces the digest of the real release.
        with("QUORATE_ETCD_SHA256SUMS", folder.resolve("SHA256SUMS"));
        return mirror;
    }

    public static String digest(byte[] content) throws IOException {
        return ContentDigest.of(new ByteArrayInputStream(content)).sha256();
    }
}
