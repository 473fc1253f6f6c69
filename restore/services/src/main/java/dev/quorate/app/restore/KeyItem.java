package dev.quorate.app.restore;

import dev.quorate.KeyText;
import dev.quorate.restore.keys.BackupKey;

import java.util.Base64;
import java.util.Optional;

/// A backed-up key in JSON output and in exported files.
///
/// @param key the key as printable text
/// @param lease the lease ID in hexadecimal, if the key had a lease
public record KeyItem(
        String key,
        String keyBase64,
        String valueBase64,
        long createRevision,
        long modRevision,
        long version,
        Optional<String> lease) {
    public static KeyItem of(BackupKey key) {
        var base64 = Base64.getEncoder();
        return new KeyItem(
                KeyText.of(key.key()),
                base64.encodeToString(key.key()),
                base64.encodeToString(key.value()),
                key.createRevision(),
                key.modRevision(),
                key.version(),
                key.lease() == 0 ? Optional.empty() : Optional.of("%016x".formatted(key.lease())));
    }
}
