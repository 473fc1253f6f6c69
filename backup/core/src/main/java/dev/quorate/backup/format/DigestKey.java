package dev.quorate.backup.format;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;

import dev.quorate.certs.SigningKey;

import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;

/// Publishes and compares the keyspace digests of encrypted backups. The key is derived from the
/// cluster's signing key, so every writer has it, including a pod without state.
public final class DigestKey {
    /// Ed25519 signatures are deterministic, and no stored object has this content.
    private static final byte[] PURPOSE =
            "quorate-digest-key\n".getBytes(StandardCharsets.US_ASCII);

    private final HashFunction mac;
    private final long id;

    public DigestKey(SigningKey signer) {
        mac = Hashing.hmacSha256(signer.sign(PURPOSE));
        id = mac.hashBytes(PURPOSE).asLong() | 1;
    }

    /// Returns the form in which a backup or a segment stores a digest.
    public static PublishedDigest publish(
            long revision, OptionalLong digest, boolean encrypted, SigningKey signer) {
        if (digest.isEmpty()) {
            return PublishedDigest.NONE;
        }
        if (encrypted) {
            return new DigestKey(signer).keyed(revision, digest.getAsLong());
        }
        return PublishedDigest.plain(digest.getAsLong());
    }

    /// Returns the keyed hash of a keyspace digest. The hash covers the revision, so it does not
    /// reveal that an earlier state has returned.
    public PublishedDigest keyed(long revision, long digest) {
        return new PublishedDigest(
                id, mac.newHasher().putLong(revision).putLong(digest).hash().asLong());
    }

    /// Returns whether a published digest is plain or was made with this key.
    public boolean canCompare(PublishedDigest published) {
        return published.keyId() == id || published.plainValue().isPresent();
    }

    /// Compares a published digest with a digest of the same revision.
    public Agreement compare(PublishedDigest published, long revision, long digest) {
        if (published.keyId() == id) {
            return published.compare(keyed(revision, digest));
        }
        return published.compare(PublishedDigest.plain(digest));
    }
}
