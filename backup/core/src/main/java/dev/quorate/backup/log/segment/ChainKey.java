package dev.quorate.backup.log.segment;

import dev.quorate.io.Sha256;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Arrays;

import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/// The HMAC key for the chain hashes of an encrypted archive. Hashes are stored unencrypted so that
/// segments can be linked without an identity. Unkeyed hashes would let anyone who reads the store
/// confirm a guess of the written data.
///
/// Each chain has one random key. It is stored in the encrypted body of every segment for readers,
/// and in the state directory for the archiver, which therefore needs no identity.
public final class ChainKey {
    /// The placeholder for an unencrypted archive.
    public static final ChainKey NONE = new ChainKey(new byte[0]);

    static final int BYTES = 32;

    private static final String MAC = "HmacSHA256";
    private static final byte[] NAME = "quorate chain key\n".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] SAMPLE = "quorate sample\n".getBytes(StandardCharsets.US_ASCII);

    private final byte[] bytes;

    private ChainKey(byte[] bytes) {
        this.bytes = bytes;
    }

    public static ChainKey random() {
        var bytes = new byte[BYTES];
        new SecureRandom().nextBytes(bytes);
        return new ChainKey(bytes);
    }

    /// @param bytes the result of [#bytes]
    /// @throws IllegalArgumentException if the length is wrong
    public static ChainKey of(byte[] bytes) {
        if (bytes.length != BYTES) {
            throw new IllegalArgumentException(
                    "a chain key must have 32 bytes, got " + bytes.length);
        }
        return new ChainKey(bytes.clone());
    }

    /// Returns false for [#NONE].
    public boolean keyed() {
        return bytes.length > 0;
    }

    /// Returns the secret key material.
    public byte[] bytes() {
        return bytes.clone();
    }

    /// Returns an ID that distinguishes keys without revealing them, or 0 for [#NONE].
    public long id() {
        if (!keyed()) {
            return 0;
        }
        var digest = Sha256.newDigest();
        digest.update(NAME);
        digest.update(bytes);
        return ByteBuffer.wrap(digest.digest()).getLong() | 1;
    }

    /// Returns the XOR mask for a sample's hash in the unencrypted footer. HashKV is a checksum of
    /// all values, so two unmasked samples would confirm a guess of the writes between them.
    int mask(HashKvSample sample) {
        var hasher = hasher();
        hasher.update(SAMPLE);
        hasher.update(
                ByteBuffer.allocate(3 * Long.BYTES)
                        .putLong(sample.member().value())
                        .putLong(sample.revision())
                        .putLong(sample.compactRevision())
                        .array());
        return ByteBuffer.wrap(hasher.finish()).getInt();
    }

    /// A reusable 32-byte hash function.
    interface Hasher {
        /// Discards the input added so far.
        void reset();

        void update(byte[] part);

        void update(ByteBuffer part);

        /// Returns the hash and resets the function.
        byte[] finish();
    }

    Hasher hasher() {
        return keyed() ? new Keyed(mac()) : new Plain(Sha256.newDigest());
    }

    private Mac mac() {
        try {
            var mac = Mac.getInstance(MAC);
            mac.init(new SecretKeySpec(bytes, MAC));
            return mac;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK does not provide " + MAC, e);
        }
    }

    private record Plain(MessageDigest digest) implements Hasher {
        @Override
        public void reset() {
            digest.reset();
        }

        @Override
        public void update(byte[] part) {
            digest.update(part);
        }

        @Override
        public void update(ByteBuffer part) {
            digest.update(part);
        }

        @Override
        public byte[] finish() {
            return digest.digest();
        }
    }

    private record Keyed(Mac mac) implements Hasher {
        @Override
        public void reset() {
            mac.reset();
        }

        @Override
        public void update(byte[] part) {
            mac.update(part);
        }

        @Override
        public void update(ByteBuffer part) {
            mac.update(part);
        }

        @Override
        public byte[] finish() {
            return mac.doFinal();
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ChainKey key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /// Describes the key by its ID, without revealing it.
    @Override
    public String toString() {
        return keyed() ? "chain key %016x".formatted(id()) : "no chain key";
    }
}
