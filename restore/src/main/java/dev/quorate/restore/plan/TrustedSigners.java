package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.certs.VerifyingKey;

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

    /// Returns the trusted key. Fingerprints are looked up among the signers of the backups, newest
    /// first.
    default Optional<VerifyingKey> key(Catalog backups) {
        return switch (this) {
            case Known(var key) -> Optional.of(key);
            case Fingerprints(var texts) ->
                    backups.backups().reversed().stream()
                            .map(Backup::signatureStatus)
                            .flatMap(signing ->
                                    signing instanceof SignatureStatus.Signed(var signer)
                                            ? Optional.of(signer).stream()
                                            : Optional.<VerifyingKey>empty().stream())
                            .filter(signer -> texts.contains(signer.fingerprint()))
                            .findFirst();
            case None _ -> Optional.empty();
        };
    }
}
