package dev.quorate.manager.host.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.quorate.Deadline;
import dev.quorate.io.DurableFiles;
import dev.quorate.manager.host.HostFacts;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

class StopTest {
    private static final String BOOT_ID = "/proc/sys/kernel/random/boot_id";

    @TempDir Path scratch;
    FakeMember member;

    @BeforeEach
    void prepare() throws IOException {
        member = new FakeMember(scratch);
    }

    @AfterEach
    void stop() throws IOException {
        member.close();
    }

    @Test
    void stopsMemberAndIsIdempotent() throws Exception {
        member.permitAndStart();

        member.local.stop(member.host, FakeMember.TIMEOUT);
        member.local.stop(member.host, FakeMember.TIMEOUT);

        assertThat(member.isRunning()).isFalse();
        assertThat(member.local.inspect(member.host).data()).isEqualTo(HostFacts.Data.PRESENT);
    }

    @Test
    void killsMemberThatIgnoresSigterm() throws Exception {
        member.permitAndStart(FakeMember.IGNORE_TERM);

        member.local.stop(member.host, Duration.ofMillis(200));

        assertThat(member.isRunning()).isFalse();
    }

    @Test
    void killsFrozenMember() throws Exception {
        member.permitAndStart();
        var pid = Long.toString(member.running().pid());
        assertThat(new ProcessBuilder("kill", "-STOP", pid).start().waitFor()).isZero();
        assertThat(member.isRunning()).as("a frozen process counts as running").isTrue();

        member.local.stop(member.host, Duration.ofMillis(200));

        assertThat(member.isRunning()).isFalse();
    }

    /// The PID was reused: it is the same, but the start time differs.
    @Test
    void sparesUnrelatedProcessInStalePidFile() throws Exception {
        var unrelated = new ProcessBuilder("sleep", "600").start();
        try {
            writePidFile(unrelated.pid(), 1);

            assertThat(member.isRunning()).isFalse();
            member.local.stop(member.host, Duration.ZERO);

            assertThat(unrelated.isAlive()).isTrue();
        } finally {
            unrelated.destroyForcibly();
        }
    }

    /// A process is not a member just because its PID, start time and boot ID match the PID file.
    @Test
    void sparesUnrelatedProcessThatMatchesPidFile() throws Exception {
        var unrelated = new ProcessBuilder("sleep", "600").start();
        try {
            writePidFile(unrelated.pid(), startTicks(unrelated.pid()));

            assertThat(member.isRunning()).isFalse();
            member.local.stop(member.host, Duration.ZERO);

            assertThat(unrelated.isAlive()).isTrue();
        } finally {
            unrelated.destroyForcibly();
        }
    }

    @Test
    void sparesEtcdOnOtherDirectory() throws Exception {
        try (var other = new FakeMember(scratch.resolve("other"))) {
            other.permitAndStart();
            var pid = other.running().pid();
            writePidFile(pid, startTicks(pid));

            member.local.stop(member.host, Duration.ZERO);

            assertThat(other.isRunning()).isTrue();
        }
    }

    /// Simulates a container, which has different files at the same path.
    @Test
    void sparesEtcdInOtherMountNamespace() throws Exception {
        var other = Files.createDirectories(scratch.resolve("other"));
        Files.createDirectories(member.paths.dataDir());
        var contained =
                new ProcessBuilder(
                                "unshare",
                                "--map-root-user",
                                "--mount",
                                "sh",
                                "-c",
                                "mount --bind \"$1\" \"$2\" && echo mounted && exec \"$3\" -c 'echo"
                                        + " serving; read x' etcd \"--data-dir=$2\"",
                                "sh",
                                other.toString(),
                                member.paths.dataDir().toString(),
                                member.binary.toString())
                        .start();
        try {
            var output = contained.inputReader();
            assumeThat(output.readLine()).as("permission to mount").isEqualTo("mounted");
            assertThat(output.readLine()).isEqualTo("serving");

            assertThat(member.isRunning()).isFalse();
            member.local.stop(member.host, Duration.ZERO);

            assertThat(contained.isAlive()).isTrue();
        } finally {
            contained.destroyForcibly();
        }
    }

    @Test
    void findsMemberWhoseDirectoryWasDeleted() throws Exception {
        member.permitAndStart();
        DurableFiles.deleteTree(member.paths.dataDir());

        assertThat(member.isRunning()).isTrue();
    }

    @Test
    void sparesEtcdToolOnSameDirectory() throws Exception {
        var tool = member.binary.resolveSibling("etcdutl");
        Files.copy(member.binary, tool);
        var process =
                new ProcessBuilder(
                                tool.toString(),
                                "-c",
                                "read x",
                                "etcdutl",
                                "--data-dir=" + member.paths.dataDir())
                        .start();
        try {
            assertThat(member.isRunning()).isFalse();
            member.local.stop(member.host, Duration.ZERO);

            assertThat(process.isAlive()).isTrue();
        } finally {
            process.destroyForcibly();
        }
    }

    @Test
    void findsOrphanWithoutPidFile() throws Exception {
        member.permitAndStart();
        var pid = member.running().pid();
        Files.delete(member.paths.pidFile());

        assertThat(member.running().pid()).isEqualTo(pid);
        member.local.stop(member.host, FakeMember.TIMEOUT);

        assertThat(new ProcessTable().read(pid)).isEmpty();
    }

    @Test
    void findsOrphanDespiteStalePidFile() throws Exception {
        member.permitAndStart();
        var pid = member.running().pid();
        for (var text :
                List.of("", "x\ny\nz\n", "1\n2\n3\n", ProcessHandle.current().pid() + "\n")) {
            Files.writeString(member.paths.pidFile(), text);

            assertThat(member.running().pid()).as("pid file '%s'", text).isEqualTo(pid);
        }
    }

    @Test
    void ignoresZombie() throws Exception {
        // The parent never reaps its child, which has a member's command line.
        var parent =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "\"$1\" -c 'kill -STOP $$' etcd \"--data-dir=$2\" & echo $!; exec"
                                        + " sleep 600",
                                "sh",
                                member.binary.toString(),
                                member.paths.dataDir().toString())
                        .start();
        try {
            var child = Long.parseLong(parent.inputReader().readLine());
            var processes = new ProcessTable();
            awaitTrue(() ->
                    stateOf(child).equals("T")
                            && processes
                                    .read(parent.pid())
                                    .orElseThrow()
                                    .program()
                                    .equals("sleep"));
            assertThat(member.running().pid()).isEqualTo(child);

            ProcessHandle.of(child).orElseThrow().destroyForcibly();

            awaitTrue(() -> stateOf(child).equals("Z"));
            assertThat(processes.read(child)).isEmpty();
            assertThat(member.isRunning()).isFalse();
        } finally {
            parent.destroyForcibly();
        }
    }

    @Test
    void parsesAllFormsOfDataDirFlag() {
        assertThat(ProcessTable.dataDirArgument(List.of("etcd", "--data-dir=/a b")))
                .contains("/a b");
        assertThat(ProcessTable.dataDirArgument(List.of("etcd", "-data-dir", "/a"))).contains("/a");
        assertThat(ProcessTable.dataDirArgument(List.of("etcd", "--data-dir=/a", "--data-dir=/b")))
                .contains("/b");
        assertThat(ProcessTable.dataDirArgument(List.of("etcd", "--data-dir"))).isEmpty();
        assertThat(ProcessTable.dataDirArgument(List.of("etcd", "data-dir=/a"))).isEmpty();
        assertThat(ProcessTable.dataDirArgument(List.of("etcd", "--data-dir-x=/a"))).isEmpty();
        assertThat(ProcessTable.dataDirArgument(List.of("--data-dir=/a"))).isEmpty();
    }

    @Test
    void findsEtcdWithRelativeDataDir() throws Exception {
        Files.createDirectories(member.paths.dataDir());
        var process =
                new ProcessBuilder(
                                member.binary.toString(),
                                "-c",
                                "read x",
                                "etcd",
                                "--data-dir",
                                "data dir/")
                        .directory(member.paths.parent().toFile())
                        .start();
        try {
            assertThat(Deadline.after(FakeMember.TIMEOUT).await(member::isRunning)).isTrue();
            assertThat(member.running().pid()).isEqualTo(process.pid());
        } finally {
            process.destroyForcibly();
        }
    }

    private static void awaitTrue(Deadline.Condition condition) throws Exception {
        assertThat(Deadline.after(FakeMember.TIMEOUT).await(condition)).isTrue();
    }

    private static String stateOf(long pid) throws IOException {
        return Files.readString(Path.of("/proc/" + pid + "/stat"))
                .replaceFirst("(?s).*\\) (.).*", "$1");
    }

    private void writePidFile(long pid, long startTicks) throws IOException {
        var boot = Files.readString(Path.of(BOOT_ID)).strip();
        Files.writeString(member.paths.pidFile(), pid + "\n" + startTicks + "\n" + boot + "\n");
    }

    private static long startTicks(long pid) {
        return new ProcessTable().read(pid).orElseThrow().startTicks();
    }
}
