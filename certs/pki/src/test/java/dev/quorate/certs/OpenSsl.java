package dev.quorate.certs;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Runs `openssl` as an independent check. Tests that use it are skipped if it is not installed.
final class OpenSsl {
    private OpenSsl() {}

    static void assumeAvailable() throws InterruptedException {
        boolean found;
        try {
            found = start(List.of("version")).waitFor() == 0;
        } catch (IOException e) {
            found = false;
        }
        assumeTrue(found, "openssl is not on PATH");
    }

    /// Returns stdout and stderr, followed by a line with the exit code.
    static String run(Object... arguments) throws IOException, InterruptedException {
        var process = start(List.of(arguments).stream().map(Object::toString).toList());
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return output + "\nexit " + process.waitFor();
    }

    private static Process start(List<String> arguments) throws IOException {
        var command = new ArrayList<String>();
        command.add("openssl");
        command.addAll(arguments);
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }
}
