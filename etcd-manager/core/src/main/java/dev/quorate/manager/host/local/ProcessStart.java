package dev.quorate.manager.host.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// The start time of a process according to the kernel. Together with the PID, it uniquely
/// identifies a process on this machine. The wall-clock start time that the JVM reports does not,
/// because it differs between JVMs after the clock is set.
///
/// @param boot the kernel's boot ID
/// @param ticks clock ticks since boot
public record ProcessStart(String boot, long ticks) {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final Path NAMESPACE = Path.of("/proc/self/ns/pid");

    /// Returns empty if no live process has this PID.
    public static Optional<ProcessStart> of(long pid) {
        return ProcessTable.Stat.of(pid)
                .filter(stat -> !stat.dead())
                .map(stat -> new ProcessStart(currentBoot(), stat.startTicks()));
    }

    /// Returns the PID namespace of this process. A container has its own.
    public static String namespace() {
        try {
            return Files.readSymbolicLink(NAMESPACE).toString();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + NAMESPACE, e);
        }
    }

    private static String currentBoot() {
        try {
            return Files.readString(BOOT_ID).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + BOOT_ID, e);
        }
    }
}
