package dev.quorate.tests.local.adoption;

import java.io.IOException;
import java.nio.file.Path;

/// Runs openssl, which writes keys and certificates in the forms that other installers use.
final class OpenSsl {
    private OpenSsl() {}

    /// @param arguments separated by spaces
    static void run(Path directory, String arguments) throws IOException, InterruptedException {
        var builder = new ProcessBuilder(("openssl " + arguments).split(" ", -1));
        var process = builder.directory(directory.toFile()).redirectErrorStream(true).start();
        try (var output = process.inputReader()) {
            var printed = output.readAllAsString();
            if (process.waitFor() != 0) {
                throw new IllegalStateException(
                        "openssl %s failed: %s".formatted(arguments, printed));
            }
        }
    }

    /// Writes `NAME.key` and a self-signed CA certificate `NAME.crt` with serial number 0.
    static Path ca(Path directory, String name) throws IOException, InterruptedException {
        run(
                directory,
                "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -set_serial 0 -subj /CN=NAME -keyout NAME.key -out NAME.crt"
                        .replace("NAME", name));
        return directory.resolve(name + ".crt");
    }

    /// Writes `NAME.crt` for the existing `NAME.key`.
    static Path sign(Path directory, String name, String issuer, String extension)
            throws IOException, InterruptedException {
        run(
                directory,
                "req -x509 -key NAME.key -subj /CN=NAME -CA BY.crt -CAkey BY.key -out NAME.crt -addext "
                                .replace("NAME", name)
                                .replace("BY", issuer)
                        + extension);
        return directory.resolve(name + ".crt");
    }
}
