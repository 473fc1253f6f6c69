package dev.quorate.backup.log.segment;

import java.util.List;

/// The unencrypted footer fields that are specific to an encrypted segment.
///
/// @param chain the [ChainKey#id]; segments with different keys belong to different chains
/// @param beforeLast H(last - 1), used with the key to check that the cluster still has the same
///   last revision
/// @param samples the HashKV samples with masked hashes; [SegmentCursor#samples] unmasks them
/// @param recipients the first [#RECIPIENTS_MAX] age recipients
public record EncryptionHeader(
        long chain, ChainHash beforeLast, List<HashKvSample> samples, List<String> recipients) {
    static final int RECIPIENTS_MAX = 32;

    public EncryptionHeader {
        samples = List.copyOf(samples);
        recipients = List.copyOf(recipients);
    }

    /// Masks or unmasks the hash of a sample.
    static HashKvSample masked(HashKvSample sample, ChainKey key) {
        return new HashKvSample(
                sample.member(),
                sample.revision(),
                sample.compactRevision(),
                sample.hash() ^ key.mask(sample),
                sample.at());
    }
}
