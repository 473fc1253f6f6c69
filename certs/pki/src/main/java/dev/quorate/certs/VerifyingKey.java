package dev.quorate.certs;

import dev.quorate.io.DigestSet;
import dev.quorate.io.Sha256;

import org.bouncycastle.math.ec.rfc8032.Ed25519;
import org.bouncycastle.util.Arrays;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/// The public key of a cluster's [SigningKey], used to verify that the cluster wrote an object.
///
/// A key that has replaced others endorses a fixed list of the objects that they had signed. Decide
/// trust only with [#accepts]; `equals` compares only the key itself.
///
/// The class has no `toString`, so that no message shows the fingerprint of an unverified key by
/// accident. Error Prone's `ObjectToString` then fails the build if code prints a key itself.
public final class VerifyingKey {
    /// The bytes before the curve point in the X.509 encoding (RFC 8410, 4).
    private static final byte[] X509_PREFIX = HexFormat.of().parseHex("302a300506032b6570032100");

    private final PublicKey key;
    private final List<VerifyingKey> predecessors;

    /// The predecessors that are trusted for any content.
    private final List<VerifyingKey> unrestricted;

    private final DigestSet endorsed;

    VerifyingKey(PublicKey key) {
        this(key, List.of(), List.of(), DigestSet.EMPTY);
    }

    private VerifyingKey(
            PublicKey key,
            List<VerifyingKey> predecessors,
            List<VerifyingKey> unrestricted,
            DigestSet endorsed) {
        this.key = key;
        this.predecessors = predecessors;
        this.unrestricted = unrestricted;
        this.endorsed = endorsed;
    }

    static VerifyingKey ofPoint(byte[] point) {
        return decode(Arrays.concatenate(X509_PREFIX, point));
    }

    /// Returns this key with further predecessors that are trusted for any content. The result is
    /// never stored, and is only for files that no other manager can write.
    public VerifyingKey succeeding(List<VerifyingKey> earlier) {
        return new VerifyingKey(
                key, others(predecessors, earlier), others(unrestricted, earlier), endorsed);
    }

    /// Returns this key with predecessors that are trusted only for the content with these digests.
    public VerifyingKey replacing(List<VerifyingKey> earlier, DigestSet content) {
        return new VerifyingKey(key, others(List.of(), earlier), List.of(), content);
    }

    /// Returns a key that accepts everything that either key accepts.
    public VerifyingKey or(VerifyingKey other) {
        return new VerifyingKey(
                key,
                others(predecessors, other.andPredecessors()),
                others(others(unrestricted, List.of(other)), other.unrestricted),
                endorsed.union(other.endorsed));
    }

    private List<VerifyingKey> others(List<VerifyingKey> first, List<VerifyingKey> second) {
        return Stream.concat(first.stream(), second.stream())
                .filter(other -> !equals(other))
                .distinct()
                .toList();
    }

    /// Returns whether this key is a result of [#replacing].
    public boolean restrictsPredecessors() {
        return predecessors.size() > unrestricted.size();
    }

    public DigestSet endorsed() {
        return endorsed;
    }

    public List<VerifyingKey> predecessors() {
        return predecessors;
    }

    /// Returns this key, then its predecessors.
    public List<VerifyingKey> andPredecessors() {
        return Stream.concat(Stream.of(this), predecessors.stream()).toList();
    }

    /// Returns whether trusting this key means trusting a valid signature.
    ///
    /// @param content the digest of the signed bytes
    public boolean accepts(VerifyingKey signer, Sha256 content) {
        if (equals(signer) || unrestricted.contains(signer)) {
            return true;
        }
        return predecessors.contains(signer) && endorsed.contains(content);
    }

    /// Returns whether a replaced key has signed content that is not endorsed. Such objects are
    /// expected after a rotation, so readers treat them as absent rather than as damage.
    public boolean revokes(VerifyingKey signer, Sha256 content) {
        return predecessors.contains(signer) && !accepts(signer, content);
    }

    /// Decodes a key from its X.509 encoding.
    ///
    /// @throws IllegalArgumentException if the bytes are not an Ed25519 key
    public static VerifyingKey decode(byte[] x509) {
        try {
            return new VerifyingKey(
                    KeyFactory.getInstance("Ed25519").generatePublic(new X509EncodedKeySpec(x509)));
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("not the X.509 encoding of an Ed25519 key", e);
        }
    }

    /// Parses the output of [#toBase64].
    ///
    /// @throws IllegalArgumentException if the text is not a base64-encoded Ed25519 key
    public static VerifyingKey parse(String base64) {
        return decode(Base64.getDecoder().decode(base64));
    }

    /// Returns true if the signature is valid for the content. A malformed signature returns false.
    public boolean verify(byte[] content, byte[] signature) {
        return signature.length == Ed25519.SIGNATURE_SIZE
                && Ed25519.verify(
                        signature, 0, encoded(), X509_PREFIX.length, content, 0, content.length);
    }

    /// Returns the X.509 encoding (SubjectPublicKeyInfo).
    public byte[] encoded() {
        return key.getEncoded();
    }

    /// Returns the X.509 encoding as padded base64.
    public String toBase64() {
        return Base64.getEncoder().encodeToString(encoded());
    }

    /// Returns the fingerprint that operators compare: `SHA256:` and the unpadded base64 SHA-256 of
    /// the X.509 encoding.
    public String fingerprint() {
        var digest = Sha256.newDigest().digest(encoded());
        return "SHA256:" + Base64.getEncoder().withoutPadding().encodeToString(digest);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof VerifyingKey that && key.equals(that.key);
    }

    @Override
    public int hashCode() {
        return key.hashCode();
    }
}
