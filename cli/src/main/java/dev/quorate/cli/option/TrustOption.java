package dev.quorate.cli.option;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.restore.plan.TrustedSigners;

import picocli.CommandLine.Option;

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

    public List<String> fingerprints() {
        return List.copyOf(fingerprints);
    }

    /// Returns the option as command-line arguments, if it was given.
    public List<String> arguments() {
        return fingerprints.stream().flatMap(text -> Stream.of("--trust", text)).toList();
    }

    public TrustedSigners of(BackupScope scope) {
        if (!fingerprints.isEmpty()) {
            return new TrustedSigners.Fingerprints(fingerprints());
        }
        return scope.cluster().isPresent()
                ? new TrustedSigners.Known(scope.trustedKey().orElseThrow())
                : new TrustedSigners.None();
    }
}
