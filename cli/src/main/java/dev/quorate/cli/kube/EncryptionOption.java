package dev.quorate.cli.kube;

import dev.quorate.backup.kubernetes.EncryptionConfig;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The option that supplies the keys for values that Kubernetes encrypted at rest.
final class EncryptionOption {
    @Option(
            names = "--encryption-config",
            paramLabel = "FILE",
            description =
                    "The API server's EncryptionConfiguration, to read values that are encrypted"
                            + " with aescbc, aesgcm or secretbox.")
    private @Nullable Path file;

    EncryptionConfig config() throws IOException {
        return file == null ? EncryptionConfig.NONE : EncryptionConfig.read(file);
    }

    /// Returns the option as command-line arguments, if it was given.
    List<String> arguments() {
        return file == null ? List.of() : List.of("--encryption-config", file.toString());
    }
}
