package dev.quorate.certs;

import dev.quorate.Failure;
import dev.quorate.OperatorException;
import dev.quorate.Remedy;
import dev.quorate.Subcommand;
import dev.quorate.io.DigestSet;

import org.bouncycastle.math.ec.rfc8032.Ed25519;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.interfaces.EdECPrivateKey;
import java.util.List;

/// The Ed25519 key that signs a cluster's objects in the backup store. Signatures use Bouncy
/// Castle, which is several times faster than the JDK.
public final class SigningKey {
    /// The most objects that a key can endorse. Their list must fit into an escrow.
    public static final int ENDORSED_MAX = 100_000;

    private static final long FILE_BYTES_MAX = 4 << 20;
    private static final String REPLACED_KEY = "QUORATE REPLACED KEY";
    private static final String ENDORSED_CONTENT = "QUORATE ENDORSED CONTENT";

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
        List<Pem.Block> blocks = PemFile.blocks(file, FILE_BYTES_MAX);
        PemFile.requireOwnerOnly(file);
        return of(
                blocks,
                file,
                Remedy.check("restore the signing key from a copy of the cluster's pki directory"));
    }

    /// Like [#load], but accepts any mode, because a mounted Secret is readable by others.
    public static SigningKey loadGiven(Path file) throws IOException {
        var remedy =
                Remedy.check(
                                "pass the key that signed the existing backups, or create one for a"
                                        + " new cluster:")
                        .then(Subcommand.CERTS_SIGNING_KEY.with("--to-file", "FILE"));
        try {
            return of(PemFile.blocks(file, FILE_BYTES_MAX), file, remedy);
        } catch (OperatorException unusable) {
            throw unusable.withRemedy(remedy).as(Failure.BAD_INPUT);
        }
    }

    /// Like [#loadGiven], for a file on another machine.
    ///
    /// @param file names the text in errors
    public static SigningKey parseGiven(Path file, String pem) {
        var remedy = Remedy.check("put the key that signed the existing backups there");
        try {
            return of(Pem.parse(pem), file, remedy);
        } catch (OperatorException unusable) {
            throw unusable.withRemedy(remedy).as(Failure.BAD_INPUT);
        }
    }

    private static SigningKey of(List<Pem.Block> blocks, Path file, Remedy remedy) {
        PrivateKey key = PemFile.privateKey(file, blocks);
        if (!(key instanceof EdECPrivateKey edwards)
                || !edwards.getParams().getName().equals("Ed25519")) {
            throw FileProblem.INVALID.at(
                    file,
                    "contains a key of type %s, not Ed25519".formatted(key.getAlgorithm()),
                    remedy);
        }
        var point = new byte[Ed25519.PUBLIC_KEY_SIZE];
        Ed25519.generatePublicKey(seed(key), 0, point, 0);
        try {
            List<VerifyingKey> replaced =
                    PemFile.decoded(file, blocks, REPLACED_KEY).stream()
                            .map(VerifyingKey::decode)
                            .toList();
            DigestSet endorsed =
                    PemFile.decoded(file, blocks, ENDORSED_CONTENT).stream()
                            .map(DigestSet::decode)
                            .findFirst()
                            .orElse(DigestSet.EMPTY);
            return new SigningKey(key, VerifyingKey.ofPoint(point).replacing(replaced, endorsed));
        } catch (IllegalArgumentException damaged) {
            throw FileProblem.INVALID.at(
                    file, "is corrupt: " + damaged.getMessage(), remedy, damaged);
        }
    }

    /// Writes the key atomically with mode 0600.
    ///
    /// @throws IllegalStateException if the file exists
    public void save(Path file) throws IOException {
        if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IllegalStateException(file + " already exists");
        }
        replace(file);
    }

    /// Writes the key and its endorsements as one file, so that they always change together.
    void replace(Path file) throws IOException {
        var pem = new StringBuilder(Pem.encode(privateKey));
        if (verifyingKey.restrictsPredecessors()) {
            verifyingKey
                    .predecessors()
                    .forEach(old -> pem.append(Pem.block(REPLACED_KEY, old.encoded())));
            pem.append(Pem.block(ENDORSED_CONTENT, verifyingKey.endorsed().encoded()));
        }
        DurableWrite.apply(DurableWrite.key(file, pem.toString()));
    }

    /// Returns the 64-byte signature of the content.
    public byte[] sign(byte[] content) {
        var signature = new byte[Ed25519.SIGNATURE_SIZE];
        Ed25519.sign(seed(privateKey), 0, content, 0, content.length, signature, 0);
        return signature;
    }

    /// Returns this key as the [replacement][VerifyingKey#replacing] of earlier keys.
    public SigningKey replacing(List<VerifyingKey> earlier, DigestSet content) {
        return new SigningKey(privateKey, verifyingKey.replacing(earlier, content));
    }

    public VerifyingKey verifyingKey() {
        return verifyingKey;
    }

    @Override
    public String toString() {
        return "SigningKey[%s, key redacted]".formatted(verifyingKey.fingerprint());
    }

    private static byte[] seed(PrivateKey key) {
        return ((EdECPrivateKey) key)
                .getBytes()
                .orElseThrow(() -> new IllegalStateException("the Ed25519 key has no seed"));
    }
}
