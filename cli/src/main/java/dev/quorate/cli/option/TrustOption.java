package dev.quorate.cli.option;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.restore.plan.TrustedSigners;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.List;

/// The option that trusts the signing key of a cluster that is not in the state directory.
public final class TrustOption {
    @Option(
            names = "--trust",
            paramLabel = "FINGERPRINT",
            description =
                    "Fingerprint of the signing key to trust, for a cluster that is not in the"
                            + " state directory.")
    private @Nullable String fingerprint;

    /// Returns the option as command-line arguments, if it was given.
    public List<String> arguments() {
        return fingerprint == null ? List.of() : List.of("--trust", fingerprint);
    }

    public TrustedSigners of(BackupScope scope) {
        if (fingerprint != null) {
            return new TrustedSigners.Fingerprint(fingerprint);
        }
        return scope.cluster().isPresent()
                ? new TrustedSigners.Known(scope.trustedKey().orElseThrow())
                : new TrustedSigners.None();
    }
}
