package dev.quorate.daemon.metrics;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// The resource usage of this process.
///
/// @param residentBytes empty if `/proc` is unavailable
record ProcessSample(
        Duration processor, OptionalLong residentBytes, OptionalLong openFiles, Instant startedAt) {
    private static final Path SELF = Path.of("/proc/self");
    private static final long KIBIBYTE = 1024;

    static ProcessSample now() {
        var info = ProcessHandle.current().info();
        return new ProcessSample(
                info.totalCpuDuration().orElse(Duration.ZERO),
                resident(),
                files(),
                info.startInstant().orElse(Instant.EPOCH));
    }

    private static OptionalLong resident() {
        try (var lines = Files.lines(SELF.resolve("status"))) {
            return lines.filter(line -> line.startsWith("VmRSS:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * KIBIBYTE)
                    .findFirst();
        } catch (IOException unknown) {
            return OptionalLong.empty();
        }
    }

    private static OptionalLong files() {
        try (Stream<Path> files = Files.list(SELF.resolve("fd"))) {
            return OptionalLong.of(files.count());
        } catch (IOException unknown) {
            return OptionalLong.empty();
        }
    }
}
