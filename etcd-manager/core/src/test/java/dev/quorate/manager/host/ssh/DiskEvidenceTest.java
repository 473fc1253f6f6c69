package dev.quorate.manager.host.ssh;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.manager.host.GuardScript;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Runs `disk_hangs` on a copy of the files in `/proc`, because only root can block a disk.
class DiskEvidenceTest {
    private static final String DATA = "/var/lib/etcd/prod";

    @TempDir Path proc;

    @Test
    void threadOfEtcdThatStaysBlockedIsEvidence() throws Exception {
        thread("D (disk sleep)", "etcd\0--data-dir=" + DATA, "/");

        assertThat(diskHangs(":")).isEqualTo("yes");
    }

    @Test
    void blockedReaderInTheDataDirectoryIsEvidence() throws Exception {
        thread("D (disk sleep)", "dd\0if=./0.wal", DATA + "/member/wal");

        assertThat(diskHangs(":")).isEqualTo("yes");
    }

    @Test
    void threadThatWaitsForAProcessorIsNoEvidence() throws Exception {
        thread("R (running)", "etcd\0--data-dir=" + DATA, "/");

        assertThat(diskHangs(":")).isEmpty();
    }

    @Test
    void threadOnABusyDiskIsNoEvidence() throws Exception {
        Path status = thread("D (disk sleep)", "etcd\0--data-dir=" + DATA, "/");

        assertThat(diskHangs("sed -i s/41/42/ " + status)).isEmpty();
    }

    @Test
    void anotherDiskIsNoEvidence() throws Exception {
        thread("D (disk sleep)", "ls\0/mnt/nfs", "/");

        assertThat(diskHangs(":")).isEmpty();
    }

    private Path thread(String state, String commandLine, String directory) throws IOException {
        Path task = Files.createDirectories(proc.resolve("7/task/8"));
        Files.writeString(proc.resolve("7/cmdline"), commandLine);
        Files.createSymbolicLink(proc.resolve("7/cwd"), Path.of(directory));
        return Files.writeString(
                task.resolve("status"), "State:\t" + state + "\nvoluntary_ctxt_switches:\t41\n");
    }

    /// @param meanwhile the command that runs between the two samples
    private String diskHangs(String meanwhile) throws Exception {
        String script =
                "set -eu\n%s\nsleep() { %s; }\ndisk_hangs \"$@\""
                        .formatted(GuardScript.resource("ssh/files.sh"), meanwhile);
        Process shell =
                new ProcessBuilder("sh", "-c", script, "-", proc.toString(), DATA)
                        .redirectErrorStream(true)
                        .start();
        String output = new String(shell.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(shell.waitFor()).as(output).isZero();
        return output;
    }
}
