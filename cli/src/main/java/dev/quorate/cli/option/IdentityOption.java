package dev.quorate.cli.option;

import dev.quorate.backup.encryption.AgeIdentities;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The secret keys that open encrypted backups.
public final class IdentityOption {
    @Option(
            names = "--identity",
            paramLabel = "FILE",
            description =
                    "Secret keys of age, as age-keygen writes them, that open encrypted backups.")
    private @Nullable Path file;

    /// The same option as it is typed; empty when it was not given.
    public List<String> arguments() {
        return file == null ? List.of() : List.of("--identity", file.toString());
    }

    public AgeIdentities identities() throws IOException {
        return file == null ? AgeIdentities.NONE : AgeIdentities.read(file);
    }
}
