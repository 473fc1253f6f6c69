package dev.quorate.certs;

import dev.quorate.Remedy;
import dev.quorate.io.UserText;

import org.bouncycastle.jce.provider.BouncyCastleProvider;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;

/// Reads certificate and key files. Each kind of problem has a specific error that names the file.
final class PemFile {
    private static final int SIZE_MAX_BYTES = 1 << 20;
    private static final Remedy RESTORE_REMEDY =
            Remedy.check("restore the file from a copy, or issue a new certificate");
    private static final int DER_SEQUENCE = 0x30;
    private static final Set<PosixFilePermission> OWNER_ONLY =
            PosixFilePermissions.fromString("rwx------");

    private PemFile() {}

    /// Returns all certificates in a file; there is at least one.
    static List<X509Certificate> certificates(Path file) throws IOException {
        var blocks = blocks(file);
        if (blocks.stream().anyMatch(block -> block.label().endsWith(Pem.PRIVATE_KEY))) {
            throw FileProblem.UNSAFE.at(
                    file,
                    "contains a private key, but certificate files are public",
                    Remedy.check("move the PRIVATE KEY block to a separate file with mode 0600"));
        }
        return certificates(file, blocks);
    }

    /// Like [#certificates], but accepts a file that also contains a key, as etcd does.
    static List<X509Certificate> anyCertificates(Path file) throws IOException {
        return certificates(file, blocks(file));
    }

    static List<X509Certificate> certificates(Path file, List<Pem.Block> blocks) {
        var certificates =
                blocks.stream()
                        .filter(block -> block.label().equals(Pem.CERTIFICATE))
                        .map(block -> certificate(file, block))
                        .toList();
        if (certificates.isEmpty()) {
            throw noBlock(file, Pem.CERTIFICATE);
        }
        return certificates;
    }

    /// Returns the single private key in a file, which only its owner may be able to access.
    static PrivateKey privateKey(Path file) throws IOException {
        var blocks = blocks(file);
        requireOwnerOnly(file);
        return privateKey(file, blocks);
    }

    static void requireOwnerOnly(Path file) throws IOException {
        var mode = Files.getPosixFilePermissions(file);
        if (!OWNER_ONLY.containsAll(mode)) {
            throw FileProblem.UNSAFE.at(
                    file,
                    "is a private key that other users can access: its mode is "
                            + PosixFilePermissions.toString(mode),
                    Remedy.shell("chmod 600")
                            .with(file)
                            .comment(
                                    "also replace the key if other users can log in to this"
                                            + " machine"));
        }
    }

    /// Like [#privateKey], but accepts any mode, which is the choice of the file's owner.
    static PrivateKey anyPrivateKey(Path file) throws IOException {
        return privateKey(file, blocks(file));
    }

    static PrivateKey privateKey(Path file, List<Pem.Block> blocks) {
        var keys = blocks.stream().filter(b -> b.label().endsWith(Pem.PRIVATE_KEY)).toList();
        if (keys.isEmpty()) {
            throw noBlock(file, Pem.PRIVATE_KEY);
        }
        if (keys.size() > 1) {
            throw FileProblem.INVALID.at(
                    file,
                    "contains %d private keys".formatted(keys.size()),
                    Remedy.check("keep only the key that matches the certificate"));
        }
        return privateKey(file, keys.getFirst());
    }

    private static PrivateKey privateKey(Path file, Pem.Block block) {
        if (block.label().startsWith("ENCRYPTED") || block.hasHeaders()) {
            throw FileProblem.INVALID.at(
                    file,
                    "is encrypted, and keys with a passphrase are not supported",
                    Remedy.shell("openssl pkcs8 -topk8 -nocrypt")
                            .with("-in", file, "-out", "key.pem")
                            .comment("decrypts the key"));
        }
        return PrivateKeys.decodeAnyForm(decode(file, block))
                .orElseThrow(() ->
                        FileProblem.INVALID.at(
                                file,
                                "contains a corrupt '%s' block, or a key that is not ECDSA, RSA or Ed25519"
                                        .formatted(block.label()),
                                RESTORE_REMEDY));
    }

    private static X509Certificate certificate(Path file, Pem.Block block) {
        try {
            return parse(decode(file, block));
        } catch (CertificateException e) {
            throw FileProblem.INVALID.at(
                    file,
                    "contains a certificate that Java cannot read: " + e.getMessage(),
                    RESTORE_REMEDY,
                    e);
        }
    }

    private static X509Certificate parse(byte[] der) throws CertificateException {
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509")
                            .generateCertificate(new ByteArrayInputStream(der));
        } catch (CertificateException e) {
            // Go accepts a client certificate with an empty subject, and the JDK can send it.
            if (!String.valueOf(e.getMessage())
                    .matches(".*(subject field is empty|Empty subject).*")) {
                throw e;
            }
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509", new BouncyCastleProvider())
                            .generateCertificate(new ByteArrayInputStream(der));
        }
    }

    private static byte[] decode(Path file, Pem.Block block) {
        try {
            return block.decode();
        } catch (IllegalArgumentException e) {
            throw FileProblem.INVALID.at(
                    file,
                    "contains a %s block that is not base64".formatted(block.label()),
                    RESTORE_REMEDY,
                    e);
        }
    }

    private static List<Pem.Block> blocks(Path file) throws IOException {
        return blocks(file, SIZE_MAX_BYTES);
    }

    static List<Pem.Block> blocks(Path file, long bytesMax) throws IOException {
        var content = content(file, bytesMax);
        if (content.length == 0) {
            throw FileProblem.INVALID.at(file, "is empty", RESTORE_REMEDY);
        }
        if (content[0] == DER_SEQUENCE) {
            throw FileProblem.INVALID.at(
                    file,
                    "is binary (DER or PKCS#12), not PEM",
                    Remedy.check(
                            "convert it with `openssl x509 -inform der`, `openssl pkey -inform der`"
                                    + " or `openssl pkcs12 -nodes`"));
        }
        return Pem.parse(new String(content, StandardCharsets.UTF_8));
    }

    private static byte[] content(Path file, long bytesMax) throws IOException {
        if (!Files.exists(file)) {
            throw FileProblem.MISSING.at(
                    file,
                    Files.isSymbolicLink(file) ? "is a link to a missing file" : "is missing",
                    RESTORE_REMEDY);
        }
        if (!Files.isRegularFile(file)) {
            throw FileProblem.INVALID.at(
                    file, "is not a regular file", Remedy.check("replace it with the PEM file"));
        }
        if (Files.size(file) > bytesMax) {
            throw FileProblem.INVALID.at(
                    file,
                    "is too large: %d bytes, limit %d".formatted(Files.size(file), bytesMax),
                    Remedy.check("remove everything except the PEM blocks"));
        }
        try {
            return UserText.bytes(file);
        } catch (AccessDeniedException e) {
            throw FileProblem.UNREADABLE.at(
                    file,
                    "cannot be read: permission denied for user " + System.getProperty("user.name"),
                    Remedy.check("run the command as user " + Files.getOwner(file).getName()),
                    e);
        }
    }

    private static RuntimeException noBlock(Path file, String label) {
        return FileProblem.INVALID.at(
                file,
                "has no complete '%s' block at the start of a line".formatted(label),
                Remedy.check(
                        "check that the file is complete, in PEM format, and has no byte order"
                                + " mark"));
    }

    /// Returns the content of all blocks with a label.
    static List<byte[]> decoded(Path file, List<Pem.Block> blocks, String label) {
        return blocks.stream()
                .filter(block -> block.label().equals(label))
                .map(block -> decode(file, block))
                .toList();
    }
}
