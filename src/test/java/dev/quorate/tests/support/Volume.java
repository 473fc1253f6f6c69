package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import org.awaitility.Awaitility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// A small tmpfs mounted on a member's data directory, so that tests can fill or unmount it.
public final class Volume implements AutoCloseable {
    /// Free space in addition to the existing data.
    private static final long FREE_BYTES = 100 << 20;

    private final Disk disk;
    private final Path mountPoint;
    private final Path outside;

    private Volume(Disk disk, Path mountPoint, Path outside) {
        this.disk = disk;
        this.mountPoint = mountPoint;
        this.outside = outside;
    }

    /// Returns whether this process may mount file systems.
    public static boolean isSupported() throws Exception {
        var probe = Files.createTempDirectory("probe-");
        try {
            if (!succeeds("mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", probe.toString())) {
                return false;
            }
            run("umount", probe.toString());
            return true;
        } finally {
            Files.delete(probe);
        }
    }

    /// Moves a healthy member's data to a new volume. The daemon restarts the member there.
    public static Volume under(Disk disk) throws Exception {
        assumeTrue(isSupported(), "requires permission to mount file systems");
        var mountPoint = disk.cluster().dataDirectory(disk.host());
        var outside = Files.createTempDirectory(disk.cluster().quorate().stateRoot(), "outside-");
        var volume = new Volume(disk, mountPoint, outside);
        volume.pause();
        disk.cluster().process(disk.host()).kill();
        run("cp", "-a", "--sparse=always", mountPoint + "/.", outside.toString());
        volume.mount();
        volume.resume();
        return volume;
    }

    /// Mounts an empty tmpfs on any directory, until the result is closed.
    public static AutoCloseable empty(Path directory, long bytes) throws Exception {
        assumeTrue(isSupported(), "requires permission to mount file systems");
        var path = Files.createDirectories(directory).toString();
        run("mount", "-t", "tmpfs", "-o", "mode=700,size=" + bytes, "tmpfs", path);
        return () -> run("umount", path);
    }

    /// Covers a directory with a mount on which every call blocks, until the result is closed. It
    /// is a FUSE mount without a server, and also ends when this process does.
    public static AutoCloseable hanging(Path directory) throws Exception {
        assumeTrue(isSupported(), "requires permission to mount file systems");
        assumeTrue(Files.isWritable(Path.of("/dev/fuse")), "requires /dev/fuse");
        String script =
                """
                exec 3<>/dev/fuse
                mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hanging "$1"
                echo mounted
                read -r _ || true
                exec 3>&-
                umount --lazy "$1"
                """;
        Process holder =
                new ProcessBuilder("bash", "-ec", script, "bash", directory.toString())
                        .redirectErrorStream(true)
                        .start();
        assertThat(holder.inputReader().readLine()).isEqualTo("mounted");
        return () -> {
            holder.getOutputStream().close();
            assertThat(holder.waitFor()).isZero();
        };
    }

    /// Makes a directory read-only, also for root, until the result is closed.
    public static AutoCloseable readOnly(Path directory) throws Exception {
        assumeTrue(isSupported(), "requires permission to mount file systems");
        run("mount", "--bind", "-o", "ro", directory.toString(), directory.toString());
        return () -> run("umount", directory.toString());
    }

    private void pause() {
        manager()
                .succeed(
                        "cluster",
                        "pause",
                        disk.cluster().name(),
                        "--reason",
                        "volume change",
                        "--yes");
    }

    private void resume() {
        manager().succeed("cluster", "resume", disk.cluster().name(), "--yes");
    }

    private InProcessCli manager() {
        return new InProcessCli(disk.cluster().quorate().stateRoot());
    }

    public void mount() throws Exception {
        long bytes = FREE_BYTES;
        try (var files = Files.walk(outside)) {
            for (var file : files.filter(Files::isRegularFile).toList()) {
                bytes += Files.size(file);
            }
        }
        run("mount", "-t", "tmpfs", "-o", "size=" + bytes, "tmpfs", mountPoint.toString());
        run("cp", "-a", "--sparse=always", outside + "/.", mountPoint.toString());
    }

    public void unmount() throws Exception {
        run("cp", "-a", "--sparse=always", mountPoint + "/.", outside.toString());
        // The daemon may have a file open for a probe.
        Awaitility.await("umount " + mountPoint)
                .atMost(Duration.ofSeconds(30))
                .until(() -> succeeds("umount", mountPoint.toString()));
        if (Files.exists(mountPoint.resolve("member"))) {
            run("mv", mountPoint.resolve("member").toString(), outside.resolve("below").toString());
        }
    }

    public void recordDevice() throws Exception {
        var device = Files.getAttribute(mountPoint, "unix:dev");
        var record = Files.readString(disk.record());
        Files.writeString(
                disk.record(),
                record.replaceFirst(
                        "\"device\": \"[0-9]+\"", "\"device\": \"%s\"".formatted(device)));
    }

    public void fill() throws Exception {
        var _ = succeeds("dd", "if=/dev/zero", "of=" + mountPoint.resolve("filler"), "bs=64k");
    }

    public void free() throws IOException {
        Files.delete(mountPoint.resolve("filler"));
    }

    private static void run(String... command) throws Exception {
        assertThat(succeeds(command)).as(String.join(" ", command)).isTrue();
    }

    private static boolean succeeds(String... command) throws Exception {
        return new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .waitFor()
                == 0;
    }

    /// Moves the data back to the original file system.
    @Override
    public void close() throws Exception {
        pause();
        MemberProcess.on(mountPoint).ifPresent(MemberProcess::kill);
        run("rm", "-rf", outside.toString());
        run("cp", "-a", "--sparse=always", mountPoint + "/.", outside.toString());
        // A paused daemon still inspects the directory, and has files open meanwhile.
        Awaitility.await("umount " + mountPoint)
                .until(() -> succeeds("umount", mountPoint.toString()));
        run("rm", "-rf", mountPoint.resolve("member").toString());
        run("cp", "-a", "--sparse=always", outside + "/.", mountPoint.toString());
        recordDevice();
        resume();
    }
}
