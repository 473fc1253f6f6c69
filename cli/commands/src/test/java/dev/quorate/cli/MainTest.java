package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;

/// Tests how an `Error` is reported.
class MainTest {
    @TempDir Path directory;

    @Test
    void reportsErrorInCommandWithoutStackTrace() throws Exception {
        new Shell(directory).register("dev");
        var shell =
                new Shell(
                        directory,
                        () -> {
                            throw new StackOverflowError("too deep");
                        });

        var result = shell.run("backup", "list", "-c", "dev");

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.err())
                .contains("error: internal error: stack overflow: too deep\n")
                .doesNotContain("\tat ");
    }

    @Test
    @Timeout(120)
    void exitsWithOneLineWhenAnotherThreadDiesOfAnError() throws Exception {
        var process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                WaitsForDeadThread.class.getName())
                        .start();
        try {
            assertThat(process.onExit().get().exitValue()).isEqualTo(1);
            assertThat(new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8))
                    .isEqualTo(
                            "error: thread \"worker\" failed: internal error: out of memory:"
                                    + " Metaspace\n");
        } finally {
            process.destroyForcibly();
        }
    }

    /// Runs a command whose output waits for a thread that dies.
    static final class WaitsForDeadThread {
        private WaitsForDeadThread() {}

        static void main(String[] arguments) {
            System.setOut(
                    new PrintStream(
                            new OutputStream() {
                                @Override
                                public void write(int ignored) {
                                    Thread.ofVirtual()
                                            .name("worker")
                                            .start(() -> {
                                                throw new OutOfMemoryError("Metaspace");
                                            });
                                    new CompletableFuture<Void>().join();
                                }
                            }));
            Main.main(new String[] {"--version"});
        }
    }
}
