package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.ErrorCode;
import dev.quorate.Remedy;
import dev.quorate.app.FullHeap;
import dev.quorate.app.TestState;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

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

    @ParameterizedTest
    @CsvSource({
        "backup list -c dev, Nothing was changed.",
        "backup prune -c dev --dry-run, Nothing was changed.",
        "restore run -c dev --latest --to-file a.db, No cluster and no backup was changed.",
        "backup prune -c dev, The command may have made changes."
    })
    void saysWhatWasChangedIfTheHeapRunsOutAndPrintsTheCommandForMore(
            String command, String changed) throws Exception {
        new Shell(directory).register("dev");
        var full = new OutOfMemoryError("Java heap space");
        List<InstantSource> failingClocks =
                List.of(
                        () -> {
                            throw full;
                        },
                        () -> {
                            throw new UncheckedIOException(
                                    new IOException(new ExecutionException(full)));
                        },
                        () -> {
                            throw ErrorCode.STORE_FAILED.error("cannot list", Remedy.RETRY, full);
                        });

        for (InstantSource clock : failingClocks) {
            new Shell(directory, clock, Map.of("QUORATE_JAVA_OPTS", "-Xmx1m -Da=b"))
                    .run(command.split(" ", -1))
                    .expectRefusal(
                            1,
                            "error: out of memory: the Java heap is full\n       " + changed,
                            "next:  QUORATE_JAVA_OPTS='-Da=b %s' quorate %s\n"
                                    .formatted(FullHeap.largerHeap(), command));
        }
    }

    @Test
    void everyCommandThatIsSaidToChangeNothingExists() {
        for (String name :
                Stream.concat(CommandEffects.READ_ONLY.stream(), CommandEffects.CHECKS.stream())
                        .toList()) {
            var command = Main.commandLine(new Shell(directory).environment(), name.split(" ", -1));
            for (String word : name.split(" ", -1)) {
                command = Objects.requireNonNull(command.getSubcommands().get(word), name);
            }
        }
    }

    @Test
    @Timeout(120)
    void exitsWithOneLineWhenAnotherThreadDiesOfAnError() throws Exception {
        assertThat(errorsOf("Metaspace", "--version"))
                .isEqualTo(
                        "error: thread \"worker\" failed: internal error: out of memory:"
                                + " Metaspace\n");
    }

    @Test
    @Timeout(120)
    void explainsAFullHeapInAnotherThreadEvenIfItStaysFull() throws Exception {
        String error = "error: out of memory: the Java heap is full\n       Nothing was changed.\n";

        assertThat(errorsOf("Java heap space", "cluster", "list", "-o", "json"))
                .isEqualTo(
                        error + "next:  QUORATE_JAVA_OPTS=-Xmx1g quorate cluster list -o json\n");
        assertThat(errorsOf("", "cluster", "list", "-o", "json"))
                .contains(error, "QUORATE_JAVA_OPTS=-Xmx1g");
    }

    /// @param message of the error; empty to really fill the heap
    private String errorsOf(String message, String... arguments) throws Exception {
        var builder =
                new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Xmx48m",
                        "-Dmessage=" + message,
                        "-cp",
                        System.getProperty("java.class.path"),
                        WaitsForDeadThread.class.getName());
        builder.command().addAll(List.of(arguments));
        builder.environment().remove("QUORATE_JAVA_OPTS");
        builder.environment().putAll(new TestState(directory).variables());
        Process process = builder.start();
        try {
            assertThat(process.onExit().get().exitValue()).isEqualTo(1);
            return new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        } finally {
            process.destroyForcibly();
        }
    }

    /// Runs a command whose output waits for a thread that dies.
    static final class WaitsForDeadThread {
        private static final Queue<byte[]> KEPT = new ConcurrentLinkedQueue<>();

        private WaitsForDeadThread() {}

        static void main(String[] arguments) {
            System.setOut(
                    new PrintStream(
                            new OutputStream() {
                                @Override
                                public void write(int ignored) {
                                    Thread.ofPlatform()
                                            .name("worker")
                                            .start(WaitsForDeadThread::fail);
                                    new CompletableFuture<Void>().join();
                                }
                            }));
            Main.main(arguments);
        }

        private static void fail() {
            String message = System.getProperty("message");
            while (message.isEmpty()) {
                KEPT.add(new byte[256]);
            }
            throw new OutOfMemoryError(message);
        }
    }
}
