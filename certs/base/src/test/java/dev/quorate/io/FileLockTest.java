package dev.quorate.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Failure;
import dev.quorate.OperatorException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Executors;

class FileLockTest {
    private static final Duration SHORT = Duration.ofMillis(100);
    private static final Duration LONG = Duration.ofMinutes(1);

    @TempDir private Path directory;
    private Path file;

    @BeforeEach
    void name() {
        file = directory.resolve("state.lock");
    }

    /// Simulates a process that was suspended with Ctrl-Z.
    @Test
    void timesOutWhenAnotherProcessHoldsTheLock() throws Exception {
        var other = keeper();
        try (var said = other.inputReader()) {
            assertThat(said.readLine()).isEqualTo("held");

            assertThatExceptionOfType(OperatorException.class)
                    .isThrownBy(() -> FileLock.of(file, SHORT))
                    .satisfies(busy -> {
                        assertThat(busy.failure()).isEqualTo(Failure.BUSY);
                        assertThat(busy.remedy().text())
                                .startsWith("fuser -v '%s'".formatted(file));
                    });
        } finally {
            other.destroyForcibly();
        }
        FileLock.of(file, LONG).close();
    }

    @Test
    void timesOutWhenAnotherThreadHoldsTheLock() throws Exception {
        try (var threads = Executors.newSingleThreadExecutor()) {
            try (var _ = FileLock.of(file)) {
                var second = threads.submit(() -> FileLock.of(file, SHORT));
                assertThatThrownBy(second::get).hasCauseInstanceOf(OperatorException.class);
            }
            threads.submit(
                            () -> {
                                FileLock.of(file, LONG).close();
                                return file;
                            })
                    .get();
        }
    }

    private Process keeper() throws IOException {
        return new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx64m",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Keeper.class.getName(),
                        file.toString())
                .redirectError(Redirect.INHERIT)
                .start();
    }

    /// Another JVM that holds the lock until it is killed.
    static final class Keeper {
        private Keeper() {}

        static void main(String[] arguments) throws IOException {
            try (var _ = FileLock.of(Path.of(arguments[0]))) {
                System.out.println("held");
                System.in.read();
            }
        }
    }
}
