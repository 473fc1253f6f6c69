package dev.quorate.tests.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.quorate.Checkout;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The directory `test` in Quorate's cache, in which fixtures keep their downloads between runs.
public final class TestCache {
    private TestCache() {}

    /// Returns a subdirectory, which is created if it is missing.
    public static Path directory(String name) throws IOException {
        var environment = System.getenv();
        var home = environment.getOrDefault("HOME", System.getProperty("user.home"));
        var caches = environment.getOrDefault("XDG_CACHE_HOME", home + "/.cache");
        var cache = environment.getOrDefault("QUORATE_CACHE", caches + "/quorate");
        return Files.createDirectories(Path.of(cache, "test", name)).toRealPath();
    }

    /// Runs a script in `src/test` that installs a program into the cache, and returns the path
    /// that it prints. Skips the test if the script exits with 77, because a prerequisite is
    /// missing.
    public static String program(String script, String... arguments)
            throws IOException, InterruptedException {
        var command = new ArrayList<>(List.of(arguments));
        command.addFirst(Checkout.ROOT + "/src/test/" + script);
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        var output = process.inputReader().readAllLines();
        assumeTrue(process.waitFor() != 77, String.join("\n", output));
        assertThat(process.exitValue()).as(output.toString()).isZero();
        return output.getLast();
    }
}
