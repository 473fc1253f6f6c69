package dev.quorate.backup.log.segment;

import dev.quorate.backup.encryption.AgeRecipients;

/// How segments are encrypted.
///
/// @param key with which their chain is computed
/// @param recipients who can open them; with a key there is at least one, without it none
public record SegmentEncryption(ChainKey key, AgeRecipients recipients) {
    /// Not at all.
    public static final SegmentEncryption NONE =
            new SegmentEncryption(ChainKey.NONE, AgeRecipients.NONE);

    public SegmentEncryption {
        if (key.keyed() != recipients.any()) {
            throw new IllegalArgumentException(
                    "a key without recipients, or recipients without one");
        }
    }

    public boolean any() {
        return key.keyed();
    }
}
