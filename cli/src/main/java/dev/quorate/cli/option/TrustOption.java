package dev.quorate.cli.option;

import dev.quorate.app.backup.BackupScope;
import dev.quorate.restore.plan.TrustedSigners;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.util.List;

/// Whose signature is believed of the backups of a cluster.
public final class TrustOption {
    @Option(
            names = "--trust",
            paramLabel = "FINGERPRINT",
            description = "Vouch for the key that signed the backups of a cluster not known here.")
    private @Nullable String fingerprint;

    /// The same option as it is typed; empty when it was not given.
    public List<String> arguments() {
        return fingerprint == null ? List.of() : List.of("--trust", fingerprint);
    }

    public TrustedSigners of(BackupScope scope) {
        if (fingerprint != null) {
            return new TrustedSigners.Fingerprint(fingerprint);
        }
        return scope.cluster().isPresent()
                ? new TrustedSigners.Known(scope.trusted().orElseThrow())
                : new TrustedSigners.None();
    }
}
