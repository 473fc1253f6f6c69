package dev.quorate.app.revert;

import com.fasterxml.jackson.annotation.JsonInclude;

import dev.quorate.KeyText;
import dev.quorate.restore.keys.PlannedKey;

import org.jspecify.annotations.Nullable;

import java.util.Base64;
import java.util.Optional;

/// A key of a revert's plan in JSON output.
///
/// @param key as printable text
/// @param currentBytes null if the key does not exist
/// @param revertedBytes null if the key returns to not existing
/// @param currentValue null unless values were requested, as are the following
@JsonInclude(JsonInclude.Include.NON_NULL)
public record RevertItem(
        String action,
        String key,
        String keyBase64,
        @Nullable Long currentRevision,
        @Nullable Integer currentBytes,
        @Nullable Integer revertedBytes,
        @Nullable String currentValue,
        @Nullable String currentValueBase64,
        @Nullable String revertedValue,
        @Nullable String revertedValueBase64) {
    public static RevertItem of(PlannedKey key, boolean values) {
        Base64.Encoder base64 = Base64.getEncoder();
        Optional<byte[]> reverted = values ? key.value() : Optional.empty();
        return new RevertItem(
                key.action().text(),
                KeyText.of(key.key()),
                base64.encodeToString(key.key()),
                key.exists() ? key.liveRevision() : null,
                key.exists() ? key.liveBytes() : null,
                key.value().isPresent() ? key.bytes() : null,
                key.liveValue().map(KeyText::of).orElse(null),
                key.liveValue().map(base64::encodeToString).orElse(null),
                reverted.map(KeyText::of).orElse(null),
                reverted.map(base64::encodeToString).orElse(null));
    }
}
