package dev.quorate.restore.plan;

import dev.quorate.backup.catalog.Backup;
import dev.quorate.backup.catalog.Catalog;
import dev.quorate.backup.format.SignatureStatus;
import dev.quorate.certs.VerifyingKey;

import java.util.Optional;

/// Whose signature is believed.
public sealed interface TrustedSigners {
    /// The key of a cluster that this manager knows.
    record Known(VerifyingKey key) implements TrustedSigners {}

    /// A person vouches for the key with this fingerprint.
    record Fingerprint(String text) implements TrustedSigners {}

    /// Nobody vouches for any key.
    record None() implements TrustedSigners {}

    /// The one key whose signatures count, looked for among those who signed backups.
    default Optional<VerifyingKey> key(Catalog backups) {
        return switch (this) {
            case Known(var key) -> Optional.of(key);
            case Fingerprint(var text) ->
                    backups.backups().stream()
                            .map(Backup::signing)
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
