package dev.quorate.certs;

import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPrivateKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import java.util.Optional;

/// Handles the private key types that etcd reads: ECDSA, RSA and Ed25519.
final class PrivateKeys {
    private static final List<String> ALGORITHMS = List.of("EC", "EdDSA", "RSA");
    private static final int CHALLENGE_BYTES = 32;

    private PrivateKeys() {}

    /// Generates a P-256 key, which all etcd versions and common tools support.
    static KeyPair generate() {
        try {
            var generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support P-256", e);
        }
    }

    /// Decodes a PKCS#8, PKCS#1 or SEC1 key, or returns empty. Like Go, it tries each form,
    /// whatever the label of the PEM block says.
    static Optional<PrivateKey> decodeAnyForm(byte[] der) {
        return decode(der).or(() -> decodePkcs1(der)).or(() -> decodeSec1(der));
    }

    private static Optional<PrivateKey> decodePkcs1(byte[] der) {
        try {
            return decode(
                    new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                    RSAPrivateKey.getInstance(der));
        } catch (IOException | RuntimeException _) {
            // Bouncy Castle reports malformed input with several unchecked exceptions.
            return Optional.empty();
        }
    }

    private static Optional<PrivateKey> decodeSec1(byte[] der) {
        try {
            var key = ECPrivateKey.getInstance(der);
            return decode(
                    new AlgorithmIdentifier(
                            X9ObjectIdentifiers.id_ecPublicKey, key.getParametersObject()),
                    key);
        } catch (IOException | RuntimeException _) {
            return Optional.empty();
        }
    }

    private static Optional<PrivateKey> decode(AlgorithmIdentifier algorithm, ASN1Encodable key)
            throws IOException {
        return decode(new PrivateKeyInfo(algorithm, key).getEncoded());
    }

    /// Decodes a PKCS#8 key, or returns empty if it is not a key of a supported algorithm.
    static Optional<PrivateKey> decode(byte[] pkcs8) {
        return ALGORITHMS.stream()
                .flatMap(algorithm -> decodeAs(algorithm, pkcs8).stream())
                .findFirst();
    }

    private static Optional<PrivateKey> decodeAs(String algorithm, byte[] pkcs8) {
        try {
            var factory = KeyFactory.getInstance(algorithm);
            return Optional.of(factory.generatePrivate(new PKCS8EncodedKeySpec(pkcs8)));
        } catch (InvalidKeySpecException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JDK does not support " + algorithm, e);
        }
    }

    /// Returns the signature algorithm for a key type, using SHA-256 where there is a choice.
    static String signatureAlgorithm(String keyAlgorithm) {
        return switch (keyAlgorithm) {
            case "EC" -> "SHA256withECDSA";
            case "RSA" -> "SHA256withRSA";
            case "EdDSA", "Ed25519" -> "Ed25519";
            default ->
                    throw new IllegalArgumentException("unsupported key algorithm " + keyAlgorithm);
        };
    }

    /// Returns true if the public key verifies a signature made with the private key.
    static boolean match(PrivateKey privateKey, PublicKey publicKey) {
        var challenge = new byte[CHALLENGE_BYTES];
        new SecureRandom().nextBytes(challenge);
        try {
            var signature = Signature.getInstance(signatureAlgorithm(privateKey.getAlgorithm()));
            signature.initSign(privateKey);
            signature.update(challenge);
            var signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(challenge);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false; // different algorithm or curve
        }
    }
}
