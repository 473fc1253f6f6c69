package dev.quorate.certs;

import dev.quorate.OperatorException;
import dev.quorate.Remedy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;

/// A directory with a certificate, its key and its trusted CAs, which are replaced together
/// atomically.
///
/// The file paths do not change on renewal, so they can be passed to etcd. etcd rereads the
/// certificate and key for each handshake (client/pkg/transport/listener.go), and reads the CAs
/// once at startup.
public record KeyPairDirectory(Path directory) {
    /// A read is retried only if two complete writes overtook it. Five consecutive retries were
    /// observed with a CPU-starved reader and a continuous writer.
    private static final int READ_ATTEMPTS_MAX = 100;

    public Path certificateFile() {
        return directory.resolve(DurableWrite.CURRENT).resolve(DurableWrite.CERTIFICATE);
    }

    public Path keyFile() {
        return directory.resolve(DurableWrite.CURRENT).resolve(DurableWrite.KEY);
    }

    /// Returns the file with the trusted CA certificates.
    public Path trustedFile() {
        return directory.resolve(DurableWrite.CURRENT).resolve(DurableWrite.TRUSTED);
    }

    /// Returns true if a pair exists, even an invalid one.
    public boolean exists() {
        return Files.exists(directory.resolve(DurableWrite.CURRENT), LinkOption.NOFOLLOW_LINKS);
    }

    /// Reads the pair and checks that the key matches the certificate. Never mixes two generations,
    /// even during a renewal.
    ///
    /// @throws OperatorException with a specific code for each kind of file problem
    public TlsCredentials read() throws IOException {
        for (int attempt = 1; ; attempt++) {
            var generation = generation();
            try {
                return read(generation);
            } catch (OperatorException | NoSuchFileException e) {
                // Retry if concurrent writes have replaced and deleted this generation.
                if (attempt == READ_ATTEMPTS_MAX || generation.equals(generation())) {
                    throw e;
                }
            }
        }
    }

    void write(TlsCredentials credentials) throws IOException {
        DurableWrite.apply(DurableWrite.pair(directory, credentials));
    }

    private Path generation() throws IOException {
        var current = directory.resolve(DurableWrite.CURRENT);
        if (!exists()) {
            throw FileProblem.MISSING.at(
                    current,
                    "is missing",
                    Remedy.check("issue the certificate, or restore the directory from a copy"));
        }
        if (!Files.isDirectory(current)) {
            throw FileProblem.MISSING.at(
                    current,
                    "does not point to a directory",
                    Remedy.check(
                            "link it to one of the numbered directories next to it, or restore the"
                                    + " directory from a copy"));
        }
        return current.toRealPath();
    }

    private static TlsCredentials read(Path generation) throws IOException {
        var certificateFile = generation.resolve(DurableWrite.CERTIFICATE);
        var chain = PemFile.certificates(certificateFile);
        var key = PemFile.privateKey(generation.resolve(DurableWrite.KEY));
        checkMatch(generation, chain, key);
        return new TlsCredentials(
                chain, key, PemFile.certificates(generation.resolve(DurableWrite.TRUSTED)));
    }

    static void checkMatch(Path directory, List<X509Certificate> chain, PrivateKey key) {
        checkMatch(
                directory.resolve(DurableWrite.CERTIFICATE),
                directory.resolve(DurableWrite.KEY),
                chain,
                key);
    }

    static void checkMatch(
            Path certificateFile, Path keyFile, List<X509Certificate> chain, PrivateKey key) {
        if (PrivateKeys.match(key, chain.getFirst().getPublicKey())) {
            return;
        }
        if (chain.stream().anyMatch(link -> PrivateKeys.match(key, link.getPublicKey()))) {
            throw FileProblem.INVALID.at(
                    certificateFile,
                    "lists its certificates in the wrong order: the key does not match the first"
                            + " one",
                    Remedy.check("put the leaf certificate first, followed by its issuer"));
        }
        throw FileProblem.MISMATCH.at(
                keyFile,
                "does not match its certificate (%s, serial %s)"
                        .formatted(
                                chain.getFirst().getSubjectX500Principal(),
                                SerialNumbers.of(chain.getFirst())),
                Remedy.check("restore the matching key, or issue a new certificate"));
    }
}
