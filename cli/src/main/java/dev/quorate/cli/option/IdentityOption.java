package dev.quorate.cli.option;

import dev.quorate.backup.encryption.AgeIdentities;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The option that supplies private keys for encrypted backups.
public final class IdentityOption {
    @Option(
            names = "--identity",
            paramLabel = "FILE",
            description = "Identity file from age-keygen that decrypts the backups.")
    private @Nullable Path file;

    /// Returns the option as command-line arguments, if it was given.
    public List<String> arguments() {
        return file == null ? List.of() : List.of("--identity", file.toString());
    }

    public AgeIdentities identities() throws IOException {
        return file == null ? AgeIdentities.NONE : AgeIdentities.read(file);
    }
}
