package dev.quorate.tests.support;

import dev.quorate.cli.Main;
import dev.quorate.cli.command.Environment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;

/// An adjustable wall clock for a Quorate process. Linux has no per-process wall clock, so this one
/// is injected at startup. Heartbeats are file times and still follow the system clock.
///
/// @param file stores the offset as the distance of its modification time from [#ZERO_OFFSET],
///   which can be read atomically, even by an interrupted thread
public record AdjustableClock(Path file) {
    private static final Instant ZERO_OFFSET = Instant.parse("2000-01-01T00:00:00Z");

    /// Creates a clock with no offset.
    public static AdjustableClock in(Path directory) throws IOException {
        var clock = new AdjustableClock(Files.createFile(directory.resolve("clock")));
        clock.set(Duration.ZERO);
        return clock;
    }

    /// Sets the offset from the system clock. A negative offset sets the clock back.
    public void set(Duration ahead) throws IOException {
        Files.setLastModifiedTime(file, FileTime.from(ZERO_OFFSET.plus(ahead)));
    }

    /// Returns the time that the process sees.
    public Instant instant() {
        try {
            var ahead = Duration.between(ZERO_OFFSET, Files.getLastModifiedTime(file).toInstant());
            return Instant.now().plus(ahead);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the command that starts Quorate with this clock.
    List<String> launcher() {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-Xmx512m",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                System.getProperty("java.class.path"),
                AdjustableClock.class.getName(),
                file.toString());
    }

    /// Returns the command that starts an unpacked package with this clock. The package's launcher,
    /// runtime and JVM options are used, and only the main class differs.
    public List<String> launcher(Path program) {
        var options =
                "-cp %s/lib/quorate.jar:%s %s %s"
                        .formatted(
                                program,
                                Path.of("target/test-classes").toAbsolutePath(),
                                AdjustableClock.class.getName(),
                                file);
        return List.of(
                "env", "QUORATE_JDK=", "QUORATE_JAVA_OPTS=" + options, program + "/bin/quorate");
    }

    /// Takes the clock file, followed by Quorate's arguments or by the end of the launcher's
    /// command line.
    public static void main(String[] arguments) {
        Main.useSimpleLogger();
        var own = Environment.ofProcess();
        var clock = new AdjustableClock(Path.of(arguments[0]));
        var first = Math.max(0, List.of(arguments).indexOf(Main.class.getName())) + 1;
        var command = Arrays.copyOfRange(arguments, first, arguments.length);
        var environment =
                new Environment(own.variables(), own.terminal(), own.input(), clock::instant);
        System.exit(Main.commandLine(environment, command).execute(command));
    }
}
