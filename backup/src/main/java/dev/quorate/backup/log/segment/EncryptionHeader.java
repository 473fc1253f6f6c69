package dev.quorate.backup.log.segment;

import java.util.List;

/// The unencrypted footer fields that are specific to an encrypted segment.
///
/// @param chain the [ChainKey#id]; segments with different keys belong to different chains
/// @param beforeLast H(last - 1), used with the key to check that the cluster still has the same
///   last revision
/// @param marks the HashKV samples with masked hashes; [SegmentCursor#marks] unmasks them
/// @param recipients the first [#RECIPIENTS_MAX] age recipients
public record EncryptionHeader(
        long chain, ChainHash beforeLast, List<HashKvSample> marks, List<String> recipients) {
    static final int RECIPIENTS_MAX = 32;

    public EncryptionHeader {
        marks = List.copyOf(marks);
        recipients = List.copyOf(recipients);
    }

    /// Masks or unmasks the hash of a sample.
    static HashKvSample masked(HashKvSample mark, ChainKey key) {
        return new HashKvSample(
                mark.member(),
                mark.revision(),
                mark.compactRevision(),
                mark.hash() ^ key.mask(mark),
                mark.at());
    }
}
