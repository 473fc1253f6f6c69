package dev.quorate.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.cli.Shell;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

class DoctorCommandTest {
    @TempDir Path directory;

    @Test
    void runsAllChecksAndLeavesNoFiles() throws IOException {
        var shell = new Shell(directory.resolve("home"));

        var result = shell.run("doctor");

        assertThat(result.exit()).isIn(0, 3, 4);
        assertThat(result.out().lines().map(line -> line.split(" {2,}")[0]))
                .containsExactly(
                        "CHECK",
                        "java",
                        "native library",
                        "etcd",
                        "state directory",
                        "disk space",
                        "file system",
                        "fsync latency",
                        "clock",
                        "ports",
                        "open files",
                        "programs");
        assertThat(shell.stateRoot()).doesNotExist();
        try (var left = Files.list(directory)) {
            assertThat(left.filter(file -> file.getFileName().toString().contains("doctor")))
                    .isEmpty();
        }
    }

    @Test
    void suggestsChmodForWorldReadableStateDirectory() throws IOException {
        var stateRoot = Files.createDirectory(directory.resolve("home"));
        Files.setPosixFilePermissions(stateRoot, PosixFilePermissions.fromString("rwxr-xr-x"));

        var result = new Shell(stateRoot).run("doctor", "-o", "json");

        assertThat(result.exit()).isIn(3, 4);
        assertThat(result.out()).contains("chmod 700 " + stateRoot);
    }

    @Test
    void failsWhenStateDirectoryIsAFile() throws IOException {
        var stateRoot = Files.writeString(directory.resolve("home"), "");

        var result = new Shell(stateRoot).run("doctor", "-o", "json");

        assertThat(result.exit()).isEqualTo(4);
        assertThat(result.out()).contains("not a directory", "\"verdict\" : \"failed\"");
    }

    @Test
    void failsForTheStateOfANewerVersion() throws IOException {
        Files.writeString(
                directory.resolve("instance.json"), "{\"format\": 999, \"managerUid\": \"a\"}");

        var result = new Shell(directory).run("doctor", "-o", "json");

        assertThat(result.exit()).isEqualTo(4);
        assertThat(result.out()).contains("newer Quorate version");
    }
}
