package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Runs shell commands as an operator would.
record Shell(Path directory) {
    private static final int DEADLINE_SECONDS = 60;

    /// Runs a script, asserts that it succeeds, and returns its standard output.
    String run(String script) throws IOException, InterruptedException {
        var out = directory.resolve("shell-out.txt");
        var errors = directory.resolve("shell-errors.txt");
        var process =
                new ProcessBuilder("/bin/bash", "-c", "set -e -o pipefail; " + script)
                        .redirectOutput(out.toFile())
                        .redirectError(errors.toFile())
                        .start();
        try {
            assertThat(process.waitFor(DEADLINE_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(errors)).isZero();
            return Files.readString(out);
        } finally {
            process.destroyForcibly();
        }
    }
}
