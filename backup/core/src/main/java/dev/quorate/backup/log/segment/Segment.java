package dev.quorate.backup.log.segment;

import com.google.common.collect.Comparators;

import dev.quorate.backup.format.LineageId;
import dev.quorate.backup.format.PublishedDigest;
import dev.quorate.backup.format.WriterId;
import dev.quorate.certs.VerifyingKey;
import dev.quorate.manager.etcd.WatchClient.AuthState;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/// The signed footer metadata of a segment, which holds the complete revisions `first` to `last` of
/// one lineage.
///
/// @param before H(first - 1), which links the segment to its predecessor
/// @param after H(last)
/// @param events the total number of events
/// @param notBefore the lowest time of any revision
/// @param lastNotBefore the highest of the revisions' earliest commit times; later than `notAfter`
///   only if the clock was set back
/// @param notAfter when the last revision was received
/// @param samples the HashKV samples; an encrypted segment has them in its [EncryptionHeader]
///   instead
/// @param auth etcd's auth state when the segment was finalized
/// @param objectBytes the size of the stored object
/// @param bodyBytes the uncompressed size of the body
/// @param contentSha256 the digest of all bytes before the footer
/// @param encryption the encryption fields; empty if the segment is not encrypted
public record Segment(
        LineageId lineage,
        long first,
        long last,
        ChainHash before,
        ChainHash after,
        long events,
        long leases,
        Instant notBefore,
        Instant lastNotBefore,
        Instant notAfter,
        AuthState auth,
        List<HashKvSample> samples,
        long objectBytes,
        long bodyBytes,
        ChainHash contentSha256,
        Optional<EncryptionHeader> encryption,
        VerifyingKey signer,
        Keyspace keyspace) {
    /// The keyspace digests at both ends of a segment. If `before` is known, the body has the
    /// digest of every revision.
    public record Keyspace(PublishedDigest before, PublishedDigest after, WriterId writer) {}

    public Segment {
        samples = List.copyOf(samples);
    }

    Segment with(long size, ChainHash content) {
        return with(size, content, signer);
    }

    Segment with(long size, ChainHash content, VerifyingKey key) {
        return new Segment(
                lineage,
                first,
                last,
                before,
                after,
                events,
                leases,
                notBefore,
                lastNotBefore,
                notAfter,
                auth,
                samples,
                size,
                bodyBytes,
                content,
                encryption,
                key,
                keyspace);
    }

    /// Returns whether this is the first segment of a chain.
    ///
    /// @param key the chain key of the lineage, or [ChainKey#NONE]
    /// @return empty if the segment is encrypted and has a different chain key
    public Optional<Boolean> startsChain(ChainKey key) {
        var own = encryption.isPresent() ? key : ChainKey.NONE;
        return own.id() == chain()
                ? Optional.of(before.equals(ChainHash.start(lineage, first - 1, own)))
                : Optional.empty();
    }

    /// Returns the [ChainKey#id] of the segment, or 0 if it is not encrypted.
    public long chain() {
        return encryption.map(EncryptionHeader::chain).orElse(0L);
    }

    /// Returns a time after which no revision was committed, even if the clock was set back.
    public Instant latestTime() {
        return Comparators.max(lastNotBefore, notAfter);
    }
}
