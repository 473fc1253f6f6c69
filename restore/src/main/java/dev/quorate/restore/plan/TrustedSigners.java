package dev.quorate.restore.plan;

import dev.quorate.backup.repository.BackupRepository;
import dev.quorate.certs.VerifyingKey;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/// Determines which signing key is trusted.
public sealed interface TrustedSigners {
    /// The key of a cluster in the state directory.
    record Known(VerifyingKey key) implements TrustedSigners {}

    /// The keys with the fingerprints that the user supplied.
    record Fingerprints(List<String> texts) implements TrustedSigners {}

    /// No key is trusted.
    record None() implements TrustedSigners {}

    /// Returns the trusted key. Fingerprints are looked up among the signers in the repository.
    default Optional<VerifyingKey> key(BackupRepository repository) throws IOException {
        return switch (this) {
            case Known(var key) -> Optional.of(key);
            case Fingerprints(var texts) -> repository.successions().trust(texts);
            case None _ -> Optional.empty();
        };
    }
}
