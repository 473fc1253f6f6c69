package dev.quorate.tests.support.hosts;

import dev.quorate.Checkout;
import dev.quorate.tests.support.CommandRun;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// A script in the repository, with the environment variables to run it with.
///
/// @param path relative to the repository's root
record Script(String path, Map<String, String> variables) {
    static final Path ROOT = Checkout.ROOT;

    /// The first use on a machine includes downloads.
    private static final Duration DEADLINE = Duration.ofMinutes(20);

    ProcessBuilder builder(String... arguments) {
        var command = new ArrayList<>(List.of(ROOT.resolve(path).toString()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        builder.environment().putAll(variables);
        return builder;
    }

    CommandRun succeed(String... arguments) {
        return run(Path.of("/dev/null"), arguments).expect(0);
    }

    /// Runs the script to completion, with a file as its standard input.
    CommandRun run(Path input, String... arguments) {
        var description = "(%s %s)".formatted(path, String.join(" ", arguments));
        try {
            var out = Files.createTempFile("script", ".out");
            var err = Files.createTempFile("script", ".err");
            var process =
                    builder(arguments)
                            .redirectInput(input.toFile())
                            .redirectOutput(out.toFile())
                            .redirectError(err.toFile())
                            .start();
            try {
                if (!process.waitFor(DEADLINE)) {
                    throw new IllegalStateException(
                            description + " timed out: " + Files.readString(err));
                }
                return new CommandRun(
                        description,
                        process.exitValue(),
                        Files.readString(out),
                        Files.readString(err));
            } finally {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
                Files.delete(out);
                Files.delete(err);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(description + " was interrupted", e);
        }
    }
}
