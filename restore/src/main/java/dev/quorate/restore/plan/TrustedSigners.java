package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.certs.VerifyingKey;

import java.util.Optional;

/// Determines which signing key is trusted.
public sealed interface TrustedSigners {
    /// The key of a cluster in the state directory.
    record Known(VerifyingKey key) implements TrustedSigners {}

    /// The key with a fingerprint that the user supplied.
    record Fingerprint(String text) implements TrustedSigners {}

    /// No key is trusted.
    record None() implements TrustedSigners {}

    /// Returns the trusted key. A fingerprint is looked up among the signers of the backups.
    default Optional<VerifyingKey> key(Catalog backups) {
        return switch (this) {
            case Known(var key) -> Optional.of(key);
            case Fingerprint(var text) ->
                    backups.backups().stream()
                            .map(Backup::signatureStatus)
                            .flatMap(signing ->
                                    signing instanceof SignatureStatus.Signed(var signer)
                                            ? Optional.of(signer).stream()
                                            : Optional.<VerifyingKey>empty().stream())
                            .filter(signer -> signer.fingerprint().equals(text))
                            .findFirst();
            case None _ -> Optional.empty();
        };
    }
}
