package dev.quorate.manager.host.local;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// When a process started, as the kernel counts it: together with the pid it tells a process from
/// all others that ever ran on this machine. The time of day that the JVM gives for a start is
/// another for each program once somebody has set the clock.
///
/// @param boot the kernel's name for the time since it was booted
/// @param ticks of its clock since then
public record ProcessStart(String boot, long ticks) {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
    private static final Path NAMESPACE = Path.of("/proc/self/ns/pid");

    /// Empty when no such process is alive.
    public static Optional<ProcessStart> of(long pid) {
        return ProcessTable.Stat.of(pid)
                .filter(stat -> !stat.dead())
                .map(stat -> new ProcessStart(currentBoot(), stat.startTicks()));
    }

    /// In which this process has its pid: a container has one of its own.
    public static String namespace() {
        try {
            return Files.readSymbolicLink(NAMESPACE).toString();
        } catch (IOException e) {
            throw new UncheckedIOException("every Linux names its namespaces", e);
        }
    }

    private static String currentBoot() {
        try {
            return Files.readString(BOOT_ID).strip();
        } catch (IOException e) {
            throw new UncheckedIOException("every Linux names its boot", e);
        }
    }
}
