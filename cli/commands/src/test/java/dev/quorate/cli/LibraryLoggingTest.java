package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;

class LibraryLoggingTest {
    /// Runs in its own process, because logging is configured only once.
    static final class Logging {
        private Logging() {}

        static void main() throws ReflectiveOperationException {
            Main.useSimpleLogger();
            logWithSlf4j("org.example", "from SLF4J");
            // The JDK sends this through its own logging.
            System.getLogger("org.example").log(System.Logger.Level.ERROR, "from System.Logger");
            logWithSlf4j("dev.quorate.app", "from Quorate");
        }

        /// This module has SLF4J only through its dependencies, and must not compile against it.
        private static void logWithSlf4j(String name, String message)
                throws ReflectiveOperationException {
            Object logger =
                    Class.forName("org.slf4j.LoggerFactory")
                            .getMethod("getLogger", String.class)
                            .invoke(null, name);
            Class.forName("org.slf4j.Logger")
                    .getMethod("warn", String.class)
                    .invoke(logger, message);
        }
    }

    @Test
    void onlyQuorateLogsToTheTerminal() throws Exception {
        Process process =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                                "-cp",
                                System.getProperty("java.class.path"),
                                Logging.class.getName())
                        .redirectErrorStream(true)
                        .start();

        assertThat(process.getInputStream())
                .asString(UTF_8)
                .contains("from Quorate")
                .doesNotContain("org.example", "from System.Logger");
    }
}
