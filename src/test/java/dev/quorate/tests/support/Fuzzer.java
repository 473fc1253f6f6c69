package dev.quorate.tests.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Runs the coverage-guided fuzzer Jazzer on one target in a separate process, until the time is up
/// or it finds a failure.
///
/// A failure is an uncaught exception, an input that takes more than a minute, or more memory than
/// a parser of small files should need.
public final class Fuzzer {
    private static final String MAIN_CLASS = "com.code_intelligence.jazzer.Jazzer";
    private static final Duration END_MAX = Duration.ofMinutes(2);

    private final Process process;
    private final Path directory;
    private final Duration time;

    private Fuzzer(Process process, Path directory, Duration time) {
        this.process = process;
        this.directory = directory;
        this.time = time;
    }

    /// Starts the fuzzer.
    ///
    /// @param target a class with a static method `fuzzerTestOneInput(byte[])`
    /// @param directory contains the seed inputs in `corpus`, and receives failing inputs
    public static Fuzzer start(Class<?> target, Path directory, Duration time, long seed)
            throws IOException {
        // libFuzzer's memory limit applies to the peak RSS, which a process inherits from this JVM
        // unless another process forks in between. timeout does, and forwards SIGTERM.
        var command = new ArrayList<>(List.of("timeout", "--kill-after=5", "1d"));
        command.addAll(program());
        command.addAll(
                List.of(
                        "--target_class=" + target.getName(),
                        "--instrumentation_includes=dev.quorate.**",
                        "--reproducer_path=" + directory,
                        "-artifact_prefix=" + directory + "/",
                        // libFuzzer takes 32 bits, and chooses a seed itself for 0.
                        "-seed=" + (1 + Math.floorMod(seed, Integer.MAX_VALUE)),
                        "-max_total_time=" + time.toSeconds(),
                        // The first input includes the time to instrument the classes.
                        "-timeout=60",
                        "-rss_limit_mb=1024",
                        "-print_final_stats=1",
                        directory.resolve("corpus").toString()));
        var process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("fuzzer.log").toFile())
                        .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
        return new Fuzzer(process, directory, time);
    }

    private static List<String> program() {
        var classPath =
                System.getProperty(
                        "surefire.test.class.path", System.getProperty("java.class.path"));
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:+EnableDynamicAgentLoading",
                "--enable-native-access=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                "-cp",
                classPath,
                MAIN_CLASS);
    }

    /// Waits for the fuzzer to exit.
    public Outcome await() throws IOException, InterruptedException {
        if (!process.waitFor(time.plus(END_MAX).toSeconds(), TimeUnit.SECONDS)) {
            process.destroy();
            throw new AssertionError("the fuzzer did not exit: " + directory);
        }
        return new Outcome(process.exitValue(), Files.readString(directory.resolve("fuzzer.log")));
    }

    /// The result of a fuzzer run.
    ///
    /// @param exitCode 0 if no failure was found
    /// @param output the failing input, or statistics
    public record Outcome(int exitCode, String output) {

        /// Returns the number of inputs tried.
        public long runs() {
            return output.lines()
                    .filter(line -> line.startsWith("stat::number_of_executed_units:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .findFirst()
                    .orElse(0);
        }
    }
}
