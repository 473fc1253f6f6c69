package dev.quorate.tests.local.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.encryption.DecryptionException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

/// Checks that Quorate decrypts files that the `age` command line tool encrypted.
class AgeToolIT {
    /// An additional recipient of a type that Quorate does not support.
    private static final String SSH =
            "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINgysJPf2KssQVpn2jOjj0RI++oyLqk7roP6qkEaKbIb";

    private static final int CHUNK_BYTES = 64 << 10;

    @TempDir private Path root;
    private Shell shell;

    @BeforeEach
    void makeKeys() throws Exception {
        shell = new Shell(root);
        shell.run(
                """
                cd '%s'
                for name in anne ben foreign; do age-keygen -o $name; done
                (age-keygen -y anne; age-keygen -y ben; echo '%s') > recipients
                """
                        .formatted(root, SSH));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, CHUNK_BYTES, 5 * CHUNK_BYTES + 7})
    void everyRecipientDecryptsFileFromAgeTool(int size) throws Exception {
        var plain = new byte[size];
        new Random(size).nextBytes(plain);
        Files.write(root.resolve("plain"), plain);

        shell.run("cd '%s'; age -R recipients -o encrypted plain".formatted(root));

        assertThat(decrypt("anne")).isEqualTo(plain);
        assertThat(decrypt("ben")).isEqualTo(plain);
        assertThatExceptionOfType(DecryptionException.class)
                .isThrownBy(() -> decrypt("foreign"))
                .returns(DecryptionException.Reason.WRONG_IDENTITY, DecryptionException::reason);
    }

    private byte[] decrypt(String identity) throws IOException {
        try (var encrypted = Files.newInputStream(root.resolve("encrypted"));
                var plain = AgeIdentities.read(root.resolve(identity)).decrypt(encrypted)) {
            return plain.readAllBytes();
        }
    }
}
