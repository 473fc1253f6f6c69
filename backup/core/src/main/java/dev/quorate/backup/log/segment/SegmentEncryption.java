package dev.quorate.backup.log.segment;

import dev.quorate.backup.encryption.AgeRecipients;

/// The encryption settings for new segments.
///
/// @param recipients at least one if there is a chain key, otherwise none
public record SegmentEncryption(ChainKey key, AgeRecipients recipients) {
    /// No encryption.
    public static final SegmentEncryption NONE =
            new SegmentEncryption(ChainKey.NONE, AgeRecipients.NONE);

    public SegmentEncryption {
        if (key.keyed() != recipients.any()) {
            throw new IllegalArgumentException("a chain key and recipients must be given together");
        }
    }

    public boolean enabled() {
        return key.keyed();
    }
}
