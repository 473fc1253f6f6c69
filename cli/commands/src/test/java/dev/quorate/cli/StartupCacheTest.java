package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.quorate.Checkout;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;

/// Tests how `bin/quorate` and `startup-cache.sh` prepare the startup cache, with a fake JVM.
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class StartupCacheTest {
    /// The preparation has the lowest priority, so it is slow on a busy machine.
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    /// A command prints its arguments. A training run writes a part of the cache, and then has a
    /// child process wait for the exit code on the pipe `finish`.
    private static final String JAVA =
            """
            #!/bin/sh
            for word; do
                case $word in -XX:AOTCacheOutput=*) output=${word#*=} ;; esac
            done
            [ -n "$output" ] || exec echo "$@"
            test=${0%/jre/bin/java}
            echo classes >"$output"
            echo "nice=$(nice) directory=$PWD secret=$SECRET" >>"$test/trainings"
            exit "$(cat "$test/finish")"
            """;

    @TempDir private Path directory;

    @BeforeEach
    void unpack() throws Exception {
        var bin = Files.createDirectories(directory.resolve("a package/bin"));
        for (var script : List.of("quorate", "find-java.sh", "startup-cache.sh")) {
            Files.copy(Checkout.file("cli/bin").resolve(script), bin.resolve(script));
        }
        var java = Files.createDirectories(directory.resolve("jre/bin")).resolve("java");
        Files.writeString(java, JAVA);
        Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.writeString(
                directory.resolve("jre/release"),
                "JAVA_VERSION=\"25\"\nJAVA_RUNTIME_VERSION=\"25+1\"\n");
        run("mkdir 'a package/lib'; touch 'a package/lib/quorate.jar' trainings; mkfifo finish");
    }

    @AfterEach
    void killPreparation() {
        await().atMost(DEADLINE)
                .until(() -> {
                    var running = processes();
                    running.forEach(ProcessHandle::destroyForcibly);
                    return running.isEmpty();
                });
    }

    @Test
    void preparesOneCacheInTheBackgroundAndHoldsNothingOfTheCaller() throws Exception {
        var first =
                run("exec 200>lock; flock 200; SECRET=key quorate cluster list 2>&1 3>&1 | cat");
        awaitTrainings(1);

        assertThat(first).hasLineCount(1).contains("cluster list").doesNotContain("AOTCache");
        assertThat(run("flock -n lock echo free")).isEqualTo("free\n");
        assertThat(run("quorate cluster list")).doesNotContain("AOTCache");

        finishTraining(0);

        assertThat(trainings()).containsExactly("nice=19 directory=/ secret=");
        assertThat(cacheFiles()).singleElement().asString().endsWith(".aot");
        assertThat(run("QUORATE_STARTUP_CACHE=off quorate cluster list")).contains("-XX:AOTCache=");

        // A start with a cache does not read the script that prepares it.
        assertThat(run("rm 'a package/bin/startup-cache.sh'; quorate cluster list"))
                .contains("-XX:AOTCache=");
    }

    @Test
    void givesUpAfterThreeAttemptsUntilItIsToldToWait() throws Exception {
        run("quorate cluster list");
        finishTraining(1);
        for (int attempt = 2; attempt <= 3; attempt++) {
            assertThat(run("quorate cluster list")).doesNotContain("AOTCache");
            awaitTrainings(attempt);
            killPreparation();
        }

        run("quorate cluster list");
        await().atMost(DEADLINE)
                .untilAsserted(
                        () -> assertThat(cacheFiles()).singleElement().asString().endsWith(".aot"));

        assertThat(run("quorate cluster list")).doesNotContain("AOTCache");
        assertThat(trainings()).hasSize(3);
        assertThat(run("echo 0 >finish & QUORATE_STARTUP_CACHE=wait quorate cluster list"))
                .contains("preparing the startup cache", "-XX:AOTCache=");
    }

    @Test
    void waitingReplacesThePreparationInTheBackground() throws Exception {
        run("quorate cluster list");
        awaitTrainings(1);

        var waiting = start("QUORATE_STARTUP_CACHE=wait quorate cluster list");
        awaitTrainings(2);
        finishTraining(0);

        assertThat(waiting.getInputStream()).asString(UTF_8).contains("-XX:AOTCache=");
        assertThat(cacheFiles()).singleElement().asString().endsWith(".aot");
    }

    @ParameterizedTest
    @ValueSource(strings = {"QUORATE_STARTUP_CACHE=off", "QUORATE_CONTAINER=true"})
    void preparesNoCacheWith(String variable) throws Exception {
        assertThat(run(variable + " quorate cluster list")).contains("cluster list");

        assertThat(processes()).isEmpty();
        assertThat(cacheFiles()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"TERM, 143", "INT, 130"})
    void interruptedPreparationLeavesNoProcessesOrFiles(String signal, int exitCode)
            throws Exception {
        // Background jobs of a shell ignore SIGINT, and child processes inherit that.
        var launcher =
                start(
                        "exec env --default-signal=INT QUORATE_STARTUP_CACHE=wait quorate cluster"
                                + " list");
        awaitTrainings(1);

        run("kill -%s %d".formatted(signal, launcher.pid()));

        assertThat(launcher.waitFor()).isEqualTo(exitCode);
        await().atMost(DEADLINE).until(() -> processes().isEmpty());
        assertThat(cacheFiles()).isEmpty();
    }

    private List<String> trainings() throws IOException {
        return Files.readAllLines(directory.resolve("trainings"));
    }

    private void awaitTrainings(int count) {
        await().atMost(DEADLINE).until(() -> trainings().size() == count);
    }

    private void finishTraining(int exitCode) throws Exception {
        run("echo %d >finish".formatted(exitCode));
        await().atMost(DEADLINE).until(() -> processes().isEmpty());
    }

    private List<Path> cacheFiles() throws IOException {
        try (var files = Files.list(directory.resolve("a package/lib"))) {
            return files.filter(file -> !file.endsWith("quorate.jar")).toList();
        }
    }

    private List<ProcessHandle> processes() {
        return ProcessHandle.allProcesses().filter(this::belongsToThisTest).toList();
    }

    private boolean belongsToThisTest(ProcessHandle process) {
        try {
            var commandLine = Path.of("/proc/%d/cmdline".formatted(process.pid()));
            return Files.readString(commandLine, ISO_8859_1).contains(directory + "/");
        } catch (IOException exited) {
            return false;
        }
    }

    private Process start(String script) throws IOException {
        var builder = new ProcessBuilder("bash", "-ec", script).directory(directory.toFile());
        var environment = builder.environment();
        environment.clear();
        environment.put("PATH", directory.resolve("a package/bin") + ":" + System.getenv("PATH"));
        environment.put("QUORATE_JDK", directory.resolve("jre").toString());
        return builder.redirectErrorStream(true).start();
    }

    private String run(String script) throws IOException, InterruptedException {
        var process = start(script);
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
