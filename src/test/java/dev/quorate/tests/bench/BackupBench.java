package dev.quorate.tests.bench;

import com.sun.management.OperatingSystemMXBean;

import dev.quorate.tests.support.InProcessCli;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;

/// Measures backups in a warmed-up process, such as the daemon. `BackupBench STATE_DIRECTORY
/// COMMAND...` runs the command once per input line, and prints its CPU and wall time in seconds.
final class BackupBench {
    private static final double SECOND_NANOS = 1e9;

    private BackupBench() {}

    public static void main(String[] arguments) throws IOException {
        var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
        var commandLine = new InProcessCli(Path.of(arguments[0]));
        var command = Arrays.copyOfRange(arguments, 1, arguments.length);
        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        while (input.readLine() != null) {
            long before = system.getProcessCpuTime();
            long began = System.nanoTime();
            commandLine.succeed(command);
            System.out.printf(
                    Locale.ROOT,
                    "%.2f %.2f%n",
                    (system.getProcessCpuTime() - before) / SECOND_NANOS,
                    (System.nanoTime() - began) / SECOND_NANOS);
        }
    }
}
