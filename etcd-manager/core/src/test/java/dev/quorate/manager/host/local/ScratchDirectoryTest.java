package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;

class ScratchDirectoryTest {
    private static final String HERE = ProcessStart.namespace().replaceAll("\\D", "");

    @TempDir private Path directory;

    private Path made(long pid, long ticks, String namespace, int number) throws IOException {
        return Files.createFile(
                directory.resolve(
                        "snapshot-%d-%d-%s-00000000-0000-0000-0000-%012d.db"
                                .formatted(pid, ticks, namespace, number)));
    }

    private static long ended() throws Exception {
        var process = new ProcessBuilder("true").start();
        process.waitFor();
        return process.pid();
    }

    @Test
    void deletesOnlyFilesOfExitedProcesses() throws Exception {
        var own = Files.createFile(ScratchDirectory.at(directory).newFile());
        var self = ProcessHandle.current().pid();
        // A change of the wall clock must not make this process look like another one.
        var ofOwnStart = made(self, ProcessStart.of(self).orElseThrow().ticks(), HERE, 1);
        var left = made(ended(), 1, HERE, 2);
        var reused = made(self, 1, HERE, 3);
        var partial =
                Files.createFile(directory.resolve(left.getFileName() + ".1234567890.partial"));
        var fetched = Files.createFile(directory.resolve("." + left.getFileName() + ".partial"));
        var foreign = Files.createFile(directory.resolve("notes.db"));

        ScratchDirectory.at(directory);

        assertThat(left).doesNotExist();
        assertThat(reused).doesNotExist();
        assertThat(partial).doesNotExist();
        assertThat(fetched).doesNotExist();
        assertThat(own).exists();
        assertThat(ofOwnStart).exists();
        assertThat(foreign).exists();
    }

    /// This is how a command on the host and a daemon in a container see each other's files.
    @Test
    void keepsRecentFilesFromAnotherPidNamespace() throws Exception {
        var used = made(ended(), 1, "1", 1);
        var left = made(ended(), 1, "1", 2);
        Files.setLastModifiedTime(left, FileTime.from(Instant.now().minus(Duration.ofHours(2))));

        ScratchDirectory.at(directory);

        assertThat(used).exists();
        assertThat(left).doesNotExist();
    }

    @Test
    void reportsInsufficientSpaceInAdvance() {
        assertThatThrownBy(() -> ScratchDirectory.at(directory).requireSpace(Long.MAX_VALUE))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> {
                            assertThat(refused.problem()).contains("not enough space in");
                            // A different state directory would not know the cluster.
                            assertThat(refused.remedy().text()).doesNotContain("QUORATE_HOME");
                        });
    }
}
