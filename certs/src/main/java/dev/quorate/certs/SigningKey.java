package dev.quorate.certs;

import dev.quorate.OperatorException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.NamedParameterSpec;
import java.util.List;

/// The Ed25519 key that signs a cluster's objects in the backup store.
public final class SigningKey {
    private final PrivateKey privateKey;
    private final VerifyingKey verifyingKey;

    private SigningKey(PrivateKey privateKey, VerifyingKey verifyingKey) {
        this.privateKey = privateKey;
        this.verifyingKey = verifyingKey;
    }

    public static SigningKey create() {
        try {
            var keys = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
            return new SigningKey(keys.getPrivate(), new VerifyingKey(keys.getPublic()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support Ed25519", e);
        }
    }

    /// Loads the key from a PKCS#8 PEM file and derives the public key.
    ///
    /// @throws OperatorException if the file is unusable, accessible to other users, or not an
    ///   Ed25519 key
    public static SigningKey load(Path file) throws IOException {
        var key = PemFile.privateKey(file);
        if (!(key instanceof EdECPrivateKey edwards)
                || !edwards.getParams().getName().equals("Ed25519")) {
            throw FileProblem.INVALID.at(
                    file,
                    "contains a key of type %s, not Ed25519".formatted(key.getAlgorithm()),
                    "restore the signing key from a copy of the cluster's pki directory");
        }
        return new SigningKey(key, verifyingKey(edwards));
    }

    /// Writes the key atomically with mode 0600.
    ///
    /// @throws IllegalStateException if the file exists; a signing key is never replaced
    public void save(Path file) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IllegalStateException(file + " already exists");
        }
        DurableWrite.apply(DurableWrite.key(file, Pem.encode(privateKey)));
    }

    /// Returns the 64-byte signature of the content.
    public byte[] sign(byte[] content) {
        try {
            var signature = Signature.getInstance("Ed25519");
            signature.initSign(privateKey);
            signature.update(content);
            return signature.sign();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot sign with the Ed25519 key", e);
        }
    }

    /// Returns this key with further predecessors; see [VerifyingKey].
    public SigningKey succeeding(List<VerifyingKey> earlier) {
        return new SigningKey(privateKey, verifyingKey.succeeding(earlier));
    }

    public VerifyingKey verifyingKey() {
        return verifyingKey;
    }

    @Override
    public String toString() {
        return "SigningKey[%s, key redacted]".formatted(verifyingKey.fingerprint());
    }

    /// Derives the public key. The JDK has no API for this, but it generates a pair from 32 random
    /// bytes that become the private key (RFC 8032, 5.1.5), so this method supplies those bytes.
    private static VerifyingKey verifyingKey(EdECPrivateKey key) {
        var seed =
                key.getBytes()
                        .orElseThrow(
                                () -> new IllegalStateException("the Ed25519 key has no seed"));
        try {
            var generator = KeyPairGenerator.getInstance("Ed25519");
            generator.initialize(NamedParameterSpec.ED25519, new FixedSeed(seed));
            return new VerifyingKey(generator.generateKeyPair().getPublic());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support Ed25519", e);
        }
    }

    /// A `SecureRandom` that returns the seed of an existing key.
    private static final class FixedSeed extends SecureRandom {
        private static final long serialVersionUID = 1;

        private final byte[] bytes;

        FixedSeed(byte[] bytes) {
            this.bytes = bytes;
        }

        @Override
        public void nextBytes(byte[] target) {
            if (target.length != bytes.length) {
                throw new IllegalStateException(
                        "this JDK requested an unexpected Ed25519 seed length");
            }
            System.arraycopy(bytes, 0, target, 0, bytes.length);
        }
    }
}
