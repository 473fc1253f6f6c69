package dev.quorate.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.logging.Logger;

class LibraryLoggingTest {
    /// Runs in its own process, because logging is configured only once.
    static final class Logging {
        private Logging() {}

        static void main() {
            Main.useSimpleLogger();
            LoggerFactory.getLogger("org.example").error("from SLF4J");
            Logger.getLogger("org.example").severe("from java.util.logging");
            System.getLogger("org.example").log(System.Logger.Level.ERROR, "from System.Logger");
            LoggerFactory.getLogger("dev.quorate.app").warn("from Quorate");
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
                .doesNotContain("org.example", "from java.util.logging", "from System.Logger");
    }
}
