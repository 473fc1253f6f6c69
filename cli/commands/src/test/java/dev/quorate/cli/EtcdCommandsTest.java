package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.command.Environment;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.Map;
import java.util.StringJoiner;

/// Tests the `etcd` commands with scripts in place of etcd's binaries.
public class EtcdCommandsTest {
    @TempDir Path directory;

    private Shell shell;

    @BeforeEach
    void createShell() {
        shell = new Shell(directory.resolve("home"));
    }

    @ParameterizedTest
    @CsvSource({
        "v3.6.14, 'remove the v and use 3.6.14'",
        "3.5, 'all three numbers, for example 3.5.'",
        "latest, 'three numbers, for example 3.6.'",
        "3.6.14-rc.1, 'only released versions'",
        "3.99.0, 'is not supported'",
        "2.3.8, 'is not supported'"
    })
    void invalidVersionIsAUsageErrorWithASuggestion(String version, String suggestion) {
        var result = shell.run("etcd", "install", version);

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("VERSION: ", suggestion);
        assertThat(directory.resolve("cache")).doesNotExist();
    }

    @Test
    void refusesVersionWithDataLossBug() {
        var result = shell.run("etcd", "install", "3.5.1");

        assertThat(result.exit()).isEqualTo(6);
        assertThat(result.err()).contains("cannot install etcd 3.5.", "quorate etcd install 3.5.");
    }

    @Test
    void sha256RequiresFrom() {
        var result = shell.run("etcd", "install", "3.6.18", "--sha256", "00");

        assertThat(result.exit()).isEqualTo(2);
        assertThat(result.err()).contains("--sha256 requires --from");
    }

    @Test
    void importsADirectoryAndListsIt() throws IOException {
        var release = release("3.6.18");

        var installed = shell.run("etcd", "install", "3.6.18", "--from", release.toString());
        var listed = shell.run("etcd", "list");
        var document = shell.run("etcd", "list", "-o", "json");

        assertThat(installed.exit()).as(installed.err()).isZero();
        assertThat(installed.out()).contains("etcd 3.6.18 (imported: " + release);
        assertThat(installed.err()).contains("Copying from");
        assertThat(listed.exit()).isZero();
        assertThat(listed.out()).contains("VERSION", "3.6.18", "imported", "yes");
        assertThat(document.out()).contains("\"pinned\" : \"yes\"", "\"sha256\"");
    }

    @Test
    void warnsAboutChangedBinary() throws IOException {
        shell.run("etcd", "install", "3.6.18", "--from", release("3.6.18").toString());
        try (var files = Files.walk(directory.resolve("cache"))) {
            var etcd = files.filter(file -> file.endsWith("etcd")).filter(Files::isRegularFile);
            Files.writeString(etcd.findFirst().orElseThrow(), "#!/bin/sh\necho other\n");
        }

        var listed = shell.run("etcd", "list");

        assertThat(listed.exit()).isEqualTo(3);
        assertThat(listed.out()).contains("changed");
        assertThat(listed.err()).contains("warning: etcd 3.6.18");
    }

    @Test
    void refusesImportWithWrongDigest() throws IOException {
        var result =
                shell.run(
                        "etcd",
                        "install",
                        "3.6.18",
                        "--from",
                        release("3.6.18").toString(),
                        "--sha256",
                        "0".repeat(64));

        assertThat(result.exit()).isEqualTo(13);
        assertThat(shell.run("etcd", "list", "-o", "json").out()).contains("\"items\" : [ ]");
    }

    @ParameterizedTest
    @CsvSource({
        "3.7.5 3.6.18, demo, --local 3",
        "3.4.23 3.6.14, demo, --etcd-version 3.6.14",
        "3.99.0 3.5.1 3.4.23, demo, --etcd-version 3.4.23",
        "3.6.18 3.5.37, demo --etcd-version 3.5.37, --etcd-version 3.5.37"
    })
    void demoUsesASuitableEtcdFromPath(String installed, String command, String lastOption)
            throws IOException {
        var path = new StringJoiner(":");
        for (var version : installed.split(" ", -1)) {
            path.add(
                    release(Files.createDirectory(directory.resolve(version)), version).toString());
        }
        var environment =
                new Environment(
                        Map.of(
                                "PATH", path.toString(),
                                "QUORATE_CACHE", directory.resolve("cache").toString(),
                                "QUORATE_ETCD_MIRROR", directory.resolve("none").toUri().toString(),
                                // An invalid port makes the demo fail before it creates a cluster.
                                "QUORATE_FIRST_PORT", "none"),
                        false,
                        new BufferedReader(Reader.nullReader()),
                        InstantSource.system());
        var line = command.split(" ", -1);
        var err = new StringWriter();

        Main.commandLine(environment, line)
                .setOut(new PrintWriter(err, true))
                .setErr(new PrintWriter(err, true))
                .execute(line);

        assertThat(err.toString())
                .contains(
                        "# 1. Create a cluster", lastOption + "\n", "QUORATE_FIRST_PORT is 'none'")
                .doesNotContain("cannot find or install");
    }

    private Path release(String version) throws IOException {
        return release(directory, version);
    }

    public static Path release(Path directory, String version) throws IOException {
        var release = Files.createDirectories(directory.resolve("release"));
        script(release.resolve("etcd"), "etcd Version: " + version);
        script(release.resolve("etcdctl"), "etcdctl version: " + version);
        script(release.resolve("etcdutl"), "etcdutl version: " + version);
        return release;
    }

    private static void script(Path file, String output) throws IOException {
        Files.writeString(file, "#!/bin/sh\necho '%s'\n".formatted(output));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
}
