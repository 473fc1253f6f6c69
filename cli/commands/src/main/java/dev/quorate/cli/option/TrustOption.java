package dev.quorate.cli.option;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.app.backup.Repositories;
import dev.quorate.app.backup.StoreChoice;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// The option that trusts the signing key of a cluster that is not in the state directory.
public final class TrustOption {
    @Option(
            names = "--trust",
            paramLabel = "FINGERPRINT",
            description =
                    "Fingerprint of the signing key to trust, for a cluster that is not in the"
                            + " state directory. Repeatable.")
    private List<String> fingerprints = new ArrayList<>();

    private List<String> ofKit = List.of();

    /// Adds the fingerprint of a recovery kit.
    public void addFromKit(String fingerprint) {
        ofKit = List.of(fingerprint);
    }

    public List<String> fingerprints() {
        return Stream.concat(fingerprints.stream(), ofKit.stream()).distinct().toList();
    }

    /// Returns the option as command-line arguments, if it was given.
    public List<String> arguments() {
        return fingerprints.stream().flatMap(text -> Stream.of("--trust", text)).toList();
    }

    /// Opens a repository for reading, with the given keys as the trusted ones.
    ///
    /// @param name null for the only cluster in the state directory
    public BackupScope open(Repositories repositories, @Nullable String name, StoreChoice store)
            throws IOException {
        return repositories.openForReading(name, store).trusting(fingerprints());
    }

    /// Returns the arguments for suggested commands. They never name a key from the store.
    public List<String> arguments(BackupScope scope) {
        return scope.verified() ? arguments() : List.of("--trust", "FINGERPRINT");
    }
}
