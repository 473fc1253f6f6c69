package dev.quorate.cli.option;

import dev.quorate.backup.encryption.AgeIdentities;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The option that supplies private keys for encrypted backups.
public final class IdentityOption {
    @Option(
            names = "--identity",
            paramLabel = "FILE",
            description = "Identity file from age-keygen that decrypts the backups. Repeatable.")
    private List<Path> files = new ArrayList<>();

    public List<Path> files() {
        return List.copyOf(files);
    }

    /// Returns the option as command-line arguments, if it was given.
    public List<String> arguments() {
        return files.stream().flatMap(file -> Stream.of("--identity", file.toString())).toList();
    }

    public AgeIdentities identities() throws IOException {
        return AgeIdentities.read(files.toArray(Path[]::new));
    }
}
