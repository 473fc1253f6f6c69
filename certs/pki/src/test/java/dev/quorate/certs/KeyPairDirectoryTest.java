package dev.quorate.certs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ErrorCode;
import dev.quorate.Failure;
import dev.quorate.OperatorException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

class KeyPairDirectoryTest {
    @TempDir Path parent;

    private final TlsCredentials credentials = Samples.credentials("m1");
    private KeyPairDirectory files = new KeyPairDirectory(Path.of("unset"));

    @BeforeEach
    void write() throws Exception {
        files = new KeyPairDirectory(parent.resolve("members/m1/server"));
        files.write(credentials);
    }

    @Test
    void readsWhatWasWritten() throws Exception {
        var read = files.read();

        assertThat(read.chain()).isEqualTo(credentials.chain());
        assertThat(read.key().getEncoded()).isEqualTo(credentials.key().getEncoded());
        assertThat(read.trusted()).isEqualTo(credentials.trusted());
    }

    @Test
    void onlyOwnerCanAccessKey() throws Exception {
        assertThat(mode(files.keyFile())).isEqualTo("rw-------");
        var below = parent.toRealPath().relativize(files.keyFile().toRealPath());
        for (int depth = 1; depth < below.getNameCount(); depth++) {
            var path = parent.resolve(below.subpath(0, depth));
            assertThat(mode(path)).as("%s", path).isEqualTo("rwx------");
        }
        assertThat(below.getNameCount()).isEqualTo(5);
    }

    @Test
    void pathsAreStableAcrossRenewal() throws Exception {
        var before = List.of(files.certificateFile(), files.keyFile(), files.trustedFile());
        var renewed = Samples.credentials("m1");

        files.write(renewed);

        assertThat(files.read().certificate()).isEqualTo(renewed.certificate());
        assertThat(List.of(files.certificateFile(), files.keyFile(), files.trustedFile()))
                .isEqualTo(before)
                .allMatch(Files::isRegularFile);
    }

    @Test
    void keepsPreviousGenerationForConcurrentReaders() throws Exception {
        for (int i = 0; i < 4; i++) {
            files.write(Samples.credentials("m1"));
        }

        assertThat(names()).containsExactly("000004", "000005", "current");
    }

    @Test
    void deletesLeftoversOfInterruptedWriteButKeepsOtherFiles() throws Exception {
        Files.createDirectory(files.directory().resolve("000777"));
        Files.writeString(files.directory().resolve("000777/key.pem"), "half");
        Files.createSymbolicLink(files.directory().resolve("current.next"), Path.of("000777"));
        Files.writeString(files.directory().resolve("notes.txt"), "user notes");

        files.write(Samples.credentials("m1"));

        assertThat(names()).containsExactly("000001", "000778", "current", "notes.txt");
    }

    /// `scp -r` and `zip -r` dereference links.
    @Test
    void renewsPairCopiedWithLinkDereferenced() throws Exception {
        var current = files.directory().resolve("current");
        Files.delete(current);
        Files.createDirectory(current);
        try (Stream<Path> all = Files.list(files.directory().resolve("000001"))) {
            for (var file : all.toList()) {
                Files.copy(file, current.resolve(file.getFileName()));
            }
        }
        assertThat(files.read().certificate()).isEqualTo(credentials.certificate());
        var renewed = Samples.credentials("m1");

        files.write(renewed);

        assertThat(files.read().certificate()).isEqualTo(renewed.certificate());
        assertThat(names()).containsExactly("000001", "000002", "current");
    }

    @Test
    void neverMixesGenerationsDuringConcurrentWrites() throws Exception {
        var candidates = List.of(credentials, Samples.credentials("m1"), Samples.credentials("m1"));
        int rounds = 60;
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Callable<Void> writing =
                    () -> {
                        for (int i = 0; i < rounds; i++) {
                            files.write(candidates.get(i % candidates.size()));
                        }
                        return null;
                    };
            var writer = threads.submit(writing);
            int reads = 0;
            while (!writer.isDone()) {
                assertThat(files.read().certificate())
                        .isIn(candidates.stream().map(TlsCredentials::certificate).toList());
                reads++;
            }
            writer.get();
            assertThat(reads).isPositive();
        }
    }

    @Test
    void reportsMissingPair() throws Exception {
        var nothing = new KeyPairDirectory(parent.resolve("missing"));

        expect(nothing, ErrorCode.FILE_NOT_FOUND, "current", Failure.NOT_FOUND);
        assertThat(Files.exists(nothing.directory())).isFalse();
    }

    @Test
    void reportsDanglingLink() throws Exception {
        Files.delete(files.directory().resolve("current"));
        Files.createSymbolicLink(files.directory().resolve("current"), Path.of("000099"));

        expect(ErrorCode.FILE_NOT_FOUND, "does not point to a directory");
    }

    @Test
    void reportsMissingFile() throws Exception {
        for (var file : List.of(files.certificateFile(), files.keyFile(), files.trustedFile())) {
            files.write(credentials);
            Files.delete(file);
            expect(ErrorCode.FILE_NOT_FOUND, file.getFileName() + " is missing");
        }
    }

    @Test
    void reportsEmptyFile() throws Exception {
        Files.write(files.keyFile(), new byte[0]);
        expect(ErrorCode.CREDENTIALS_INVALID, "key.pem is empty");
    }

    @Test
    void reportsBinaryFile() throws Exception {
        Files.write(files.certificateFile(), credentials.certificate().getEncoded());
        expect(ErrorCode.CREDENTIALS_INVALID, "cert.pem is binary");
    }

    @Test
    void reportsDirectoryInPlaceOfFile() throws Exception {
        Files.delete(files.certificateFile());
        Files.createDirectory(files.certificateFile());
        expect(ErrorCode.CREDENTIALS_INVALID, "cert.pem is not a regular file");
    }

    @Test
    void reportsOversizedFile() throws Exception {
        Files.write(files.certificateFile(), new byte[(1 << 20) + 1]);
        expect(ErrorCode.CREDENTIALS_INVALID, "1048577 bytes");
    }

    @Test
    void reportsEncryptedKeyInBothFormats() throws Exception {
        Files.writeString(files.keyFile(), block("ENCRYPTED PRIVATE KEY", "AAAA"));
        expect(ErrorCode.CREDENTIALS_INVALID, "key.pem is encrypted");

        Files.writeString(
                files.keyFile(),
                block(
                        "EC PRIVATE KEY",
                        "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\nAAAA"));
        expect(ErrorCode.CREDENTIALS_INVALID, "key.pem is encrypted");
    }

    @Test
    void reportsNonPkcs8Key() throws Exception {
        Files.writeString(files.keyFile(), block("RSA PRIVATE KEY", "AAAA"));
        expect(ErrorCode.CREDENTIALS_INVALID, "RSA PRIVATE KEY");
    }

    @Test
    void reportsCorruptKey() throws Exception {
        Files.writeString(files.keyFile(), block("PRIVATE KEY", "AAAA"));
        expect(ErrorCode.CREDENTIALS_INVALID, "corrupt");

        Files.writeString(files.keyFile(), block("PRIVATE KEY", "A?"));
        expect(ErrorCode.CREDENTIALS_INVALID, "not base64");
    }

    @Test
    void reportsMultipleKeys() throws Exception {
        var pem = Pem.encode(credentials.key());
        Files.writeString(files.keyFile(), pem + pem);
        expect(ErrorCode.CREDENTIALS_INVALID, "2 private keys");
    }

    @Test
    void reportsKeyAccessibleToOtherUsers() throws Exception {
        for (var mode : List.of("rw-r--r--", "rw-r-----", "rw-----w-")) {
            Files.setPosixFilePermissions(files.keyFile(), PosixFilePermissions.fromString(mode));
            expect(files, ErrorCode.CREDENTIALS_UNSAFE, mode, Failure.REFUSED);
        }
        Files.setPosixFilePermissions(
                files.keyFile(), PosixFilePermissions.fromString("r--------"));
        assertThat(files.read().certificate()).isEqualTo(credentials.certificate());
    }

    @Test
    void reportsKeyMismatch() throws Exception {
        Files.writeString(files.keyFile(), Pem.encode(Samples.credentials("m2").key()));
        expect(files, ErrorCode.KEY_MISMATCH, "CN=m1", Failure.WRONG_KEY);

        Files.writeString(files.keyFile(), Pem.encode(rsaKey()));
        expect(
                files,
                ErrorCode.KEY_MISMATCH,
                SerialNumbers.of(credentials.certificate()),
                Failure.WRONG_KEY);
    }

    @Test
    void reportsWrongChainOrder() throws Exception {
        var backwards = List.of(credentials.trusted().getFirst(), credentials.certificate());
        Files.writeString(files.certificateFile(), Pem.encode(backwards));
        expect(ErrorCode.CREDENTIALS_INVALID, "wrong order");
    }

    @Test
    void reportsPrivateKeyInCertificateFile() throws Exception {
        Files.writeString(
                files.certificateFile(),
                Pem.encode(credentials.chain()) + Pem.encode(credentials.key()));
        expect(files, ErrorCode.CREDENTIALS_UNSAFE, "private key", Failure.REFUSED);
    }

    @Test
    void reportsCorruptOrTruncatedCertificate() throws Exception {
        var pem = Pem.encode(credentials.chain());
        Files.writeString(files.certificateFile(), pem.substring(0, pem.length() / 2));
        expect(ErrorCode.CREDENTIALS_INVALID, "no complete 'CERTIFICATE' block");

        Files.writeString(files.certificateFile(), block("CERTIFICATE", "MIIB"));
        expect(ErrorCode.CREDENTIALS_INVALID, "certificate that Java cannot read");

        Files.writeString(files.certificateFile(), "\uFEFF" + pem);
        expect(ErrorCode.CREDENTIALS_INVALID, "no complete 'CERTIFICATE' block");
    }

    @Test
    void acceptsCrlfAndTextAroundBlocks() throws Exception {
        var pem = Pem.encode(credentials.chain()).replace("\n", "\r\n");
        Files.writeString(files.certificateFile(), "subject: m1\r\n" + pem + "the end\r\n");

        assertThat(files.read().certificate()).isEqualTo(credentials.certificate());
    }

    private void expect(ErrorCode code, String text) {
        expect(files, code, text, null);
    }

    private static void expect(
            KeyPairDirectory files, ErrorCode code, String text, @Nullable Failure failure) {
        assertThatThrownBy(files::read)
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        e -> {
                            assertThat(e.code()).isEqualTo(code);
                            if (failure != null) {
                                assertThat(e.failure()).isEqualTo(failure);
                            }
                            assertThat(e.remedy().text()).isNotBlank();
                        })
                .hasMessageContaining(text)
                .hasMessageContaining(files.directory().toString());
    }

    private List<String> names() throws Exception {
        try (Stream<Path> all = Files.list(files.directory())) {
            return all.map(path -> path.getFileName().toString()).sorted().toList();
        }
    }

    private static String block(String label, String body) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, body, label);
    }

    private static PrivateKey rsaKey() throws Exception {
        var generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        return generator.generateKeyPair().getPrivate();
    }

    private static String mode(Path file) throws Exception {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    }
}
