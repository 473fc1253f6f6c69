package dev.quorate.tests.support;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Throttles the disk writes of one member with a cgroup, where the machine allows it.
public final class SlowDisk implements AutoCloseable {
    /// etcd needs about eight writes per log entry, so an entry takes two seconds: longer than an
    /// election.
    private static final int WRITES_PER_SECOND = 4;

    /// Takes two seconds when throttled.
    private static final int WRITES_TRIED = 2 * WRITES_PER_SECOND;

    private static final Duration SLOW = Duration.ofSeconds(1);

    /// cgroup v1 and v2.
    private static final List<CgroupHierarchy> KNOWN =
            List.of(
                    new CgroupHierarchy(
                            Path.of("/sys/fs/cgroup/blkio"),
                            "blkio",
                            "blkio.throttle.write_iops_device",
                            "%s " + WRITES_PER_SECOND,
                            "%s 0"),
                    new CgroupHierarchy(
                            Path.of("/sys/fs/cgroup"),
                            "",
                            "io.max",
                            "%s wiops=" + WRITES_PER_SECOND,
                            "%s wiops=max"));

    private final CgroupHierarchy groups;
    private final String device;
    private final Path group;
    private final Path before;
    private final long pid;

    /// A cgroup hierarchy.
    ///
    /// @param controller its name in `/proc/PID/cgroup`
    /// @param file the file that sets a group's limit for a device
    private record CgroupHierarchy(
            Path root, String controller, String file, String limit, String unlimited) {
        /// Returns the cgroup of a process.
        Path of(long pid) throws IOException {
            return Files.readAllLines(Path.of("/proc", "" + pid, "cgroup")).stream()
                    .map(line -> line.split(":", 3))
                    .filter(part -> part[1].equals(controller))
                    .findFirst()
                    .map(part -> root.resolve(part[2].substring(1)))
                    .orElseThrow(() -> new IOException("no cgroup found for pid " + pid));
        }
    }

    private SlowDisk(CgroupHierarchy groups, String device, Path group, Path before, long pid) {
        this.groups = groups;
        this.device = device;
        this.group = group;
        this.before = before;
        this.pid = pid;
    }

    /// Throttles a member. Requires root and a file system on a block device.
    ///
    /// @return empty if the machine does not allow it
    public static Optional<SlowDisk> under(MemberProcess member)
            throws IOException, InterruptedException {
        for (var groups : KNOWN) {
            var group = groups.root().resolve("quorate-" + member.pid());
            try {
                var device = device(member.dataDirectory());
                var before = groups.of(member.pid());
                Files.createDirectory(group);
                write(group.resolve(groups.file()), groups.limit().formatted(device));
                requireSlow(group, member.dataDirectory().resolve("tried"));
                write(group.resolve("cgroup.procs"), "" + member.pid());
                return Optional.of(new SlowDisk(groups, device, group, before, member.pid()));
            } catch (IOException refused) {
                // Try the other cgroup version.
                Files.deleteIfExists(group);
            }
        }
        return Optional.empty();
    }

    /// Checks that the limit works: some kernels accept it without enforcing it.
    ///
    /// @param file a temporary file on the same disk
    private static void requireSlow(Path group, Path file)
            throws IOException, InterruptedException {
        var begun = System.nanoTime();
        var writing =
                new ProcessBuilder(
                                "sh",
                                "-c",
                                "echo $$ > \"$0\" && exec dd if=/dev/zero \"of=$1\" bs=4096"
                                        + " count=%d oflag=dsync".formatted(WRITES_TRIED),
                                group.resolve("cgroup.procs").toString(),
                                file.toString())
                        .redirectError(ProcessBuilder.Redirect.DISCARD)
                        .start();
        var written = writing.waitFor() == 0;
        var took = Duration.ofNanos(System.nanoTime() - begun);
        Files.deleteIfExists(file);
        if (!written || took.compareTo(SLOW) < 0) {
            throw new IOException("writes to %s are not throttled: took %s".formatted(file, took));
        }
    }

    /// Returns MAJOR:MINOR of the whole disk, because limits do not apply to partitions.
    private static String device(Path directory) throws IOException, InterruptedException {
        var find =
                new ProcessBuilder("findmnt", "-no", "MAJ:MIN", "-T", directory.toString()).start();
        var device =
                new String(find.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        var _ = find.waitFor();
        var known = Path.of("/sys/dev/block", device);
        return Files.exists(known.resolve("partition"))
                ? Files.readString(known.toRealPath().resolveSibling("dev")).strip()
                : device;
    }

    private static void write(Path file, String line) throws IOException {
        Files.writeString(file, line, StandardOpenOption.WRITE);
    }

    /// Removes the limit.
    @Override
    public void close() throws IOException {
        write(group.resolve(groups.file()), groups.unlimited().formatted(device));
        if (Files.exists(Path.of("/proc", "" + pid))) {
            write(before.resolve("cgroup.procs"), "" + pid);
        }
        Files.delete(group);
    }
}
