package dev.quorate.backup.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.Failure;
import dev.quorate.OperatorException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

class AgeEncryptionTest {
    /// Two key pairs from age-keygen.
    static final String ANNE = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj";

    static final String ANNE_IDENTITY =
            "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX";

    static final String BEN = "age1qlqyenmy5h5nke2u9smj5sw6xs5z63tpmc3r9xzw9cej80d7sgcs0jz3nj";
    static final String BEN_IDENTITY =
            "AGE-SECRET-KEY-15RQHCLQ9TE9UAJNAVPVM4D0JNEWPQXQZQS3Z2TLDNKR8SXA3EWLQ6WHRKS";

    private static final int CHUNK_BYTES = 64 << 10;

    @TempDir Path directory;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, CHUNK_BYTES - 1, CHUNK_BYTES, CHUNK_BYTES + 1, 3 * CHUNK_BYTES})
    void everyRecipientCanDecrypt(int size) throws Exception {
        var plain = plain(size);
        var encrypted = encrypt(plain, ANNE, BEN);

        assertThat(decrypt(encrypted, ANNE_IDENTITY)).isEqualTo(plain);
        assertThat(decrypt(encrypted, BEN_IDENTITY)).isEqualTo(plain);
        assertThat(decrypt(encrypted, "# both\n\n" + BEN_IDENTITY + "\n" + ANNE_IDENTITY))
                .isEqualTo(plain);
    }

    @Test
    void followsAReplacedIdentityFile() throws Exception {
        var file = Files.writeString(directory.resolve("followed.txt"), ANNE_IDENTITY);
        var identities = AgeIdentities.follow(file);

        Files.writeString(file, BEN_IDENTITY);
        assertThat(identities.opens(List.of(BEN))).isTrue();
        assertThat(identities.decrypt(new ByteArrayInputStream(encrypt(plain(100), BEN))))
                .hasBinaryContent(plain(100));

        Files.delete(file);
        assertThat(identities.opens(List.of(ANNE))).isTrue();
    }

    @Test
    void reportsWrongIdentity() throws Exception {
        var encrypted = encrypt(plain(100), ANNE);

        assertThatThrownBy(() -> decrypt(encrypted, BEN_IDENTITY))
                .isInstanceOfSatisfying(
                        DecryptionException.class,
                        closed ->
                                assertThat(closed.reason())
                                        .isEqualTo(DecryptionException.Reason.WRONG_IDENTITY));
    }

    @Test
    void detectsBitFlipsAndTruncation() throws Exception {
        var encrypted = encrypt(plain(2 * CHUNK_BYTES), ANNE);

        for (int at = 0; at < encrypted.length; at += at < 500 ? 1 : 997) {
            var flipped = encrypted.clone();
            flipped[at] ^= 4;
            var place = at;
            assertThatThrownBy(() -> decrypt(flipped, ANNE_IDENTITY))
                    .as("bit flipped in byte %d", place)
                    .isInstanceOf(DecryptionException.class);
            assertThatThrownBy(() -> decrypt(Arrays.copyOf(encrypted, place), ANNE_IDENTITY))
                    .as("truncated at byte %d", place)
                    .isInstanceOf(DecryptionException.class);
        }
    }

    @Test
    void leavesSinkOpen() throws Exception {
        var closed = new boolean[1];
        var sink =
                new ByteArrayOutputStream() {
                    @Override
                    public void close() {
                        closed[0] = true;
                    }
                };

        new AgeRecipients(List.of(ANNE)).encrypt(sink).close();

        assertThat(closed[0]).isFalse();
        assertThat(sink.size()).isPositive();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "# only a comment",
                "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj",
                "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEY",
                "-----BEGIN OPENSSH PRIVATE KEY-----"
            })
    void rejectsInvalidIdentityFileWithoutEchoingContent(String content) throws Exception {
        var file = Files.writeString(directory.resolve("identity"), content);

        assertThatThrownBy(() -> AgeIdentities.read(file))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> {
                            assertThat(refused.failure()).isEqualTo(Failure.BAD_INPUT);
                            assertThat(refused.problem()).contains(file.toString());
                            assertThat(refused.problem()).doesNotContain("GFPYY");
                        });
    }

    @Test
    void rejectsBinaryOrMissingIdentityFile() throws Exception {
        var binary =
                Files.write(directory.resolve("binary"), new byte[] {(byte) 0xff, (byte) 0xfe, 0});

        assertThatThrownBy(() -> AgeIdentities.read(binary)).isInstanceOf(OperatorException.class);
        assertThatThrownBy(() -> AgeIdentities.read(directory.resolve("missing")))
                .isInstanceOf(OperatorException.class)
                .hasMessageContaining("missing");
    }

    @Test
    void rejectsInvalidRecipientBeforeWriting() {
        var sink = new ByteArrayOutputStream();

        assertThatThrownBy(() -> new AgeRecipients(List.of(ANNE, ANNE + "x")).encrypt(sink))
                .isInstanceOfSatisfying(
                        OperatorException.class,
                        refused -> assertThat(refused.failure()).isEqualTo(Failure.BAD_INPUT));
        assertThat(sink.size()).isZero();
    }

    @Test
    void readsAnIdentityAsEditorsAndPasswordManagersSaveIt() throws IOException {
        String text = "# a comment\r\n" + ANNE_IDENTITY.strip();
        for (byte[] content :
                List.of(
                        ("\uFEFF" + text).getBytes(StandardCharsets.UTF_8),
                        text.getBytes(StandardCharsets.UTF_16),
                        text.indent(4).getBytes(StandardCharsets.UTF_8),
                        ("\"" + text + "\"").getBytes(StandardCharsets.UTF_8))) {
            var file = Files.write(directory.resolve("identity"), content);

            assertThat(AgeIdentities.read(file).recipients().texts()).containsExactly(ANNE);
        }
    }

    @Test
    void namesTheLineOfAnIdentityInAComment() throws IOException {
        var file =
                Files.writeString(
                        directory.resolve("identity"),
                        "# a comment " + ANNE_IDENTITY.replace("\n", " "));

        assertThatThrownBy(() -> AgeIdentities.read(file))
                .hasMessageContaining(file + ":1: the identity is part of a comment")
                .hasMessageNotContaining("GFPYY");
    }

    @Test
    void readsIdentitiesFromSeveralFiles() throws IOException {
        var first = Files.writeString(directory.resolve("first"), ANNE_IDENTITY);
        var second = Files.writeString(directory.resolve("second"), BEN_IDENTITY);

        assertThat(AgeIdentities.read(first, second).recipients())
                .isEqualTo(new AgeRecipients(List.of(ANNE, BEN)));
    }

    private byte[] decrypt(byte[] encrypted, String identities) throws IOException {
        var file = Files.writeString(directory.resolve("identities"), identities);
        try (var opened = AgeIdentities.read(file).decrypt(new ByteArrayInputStream(encrypted))) {
            return opened.readAllBytes();
        }
    }

    private static byte[] plain(int size) {
        var plain = new byte[size];
        new Random(size).nextBytes(plain);
        return plain;
    }

    private static byte[] encrypt(byte[] plain, String... recipients) throws IOException {
        var encrypted = new ByteArrayOutputStream();
        try (var out = new AgeRecipients(List.of(recipients)).encrypt(encrypted)) {
            out.write(plain);
        }
        return encrypted.toByteArray();
    }

    @ParameterizedTest
    @ValueSource(strings = {"AGE-SECRET-KEY-PQ-1GFPYYSJZ", "AGE-PLUGIN-YUBIKEY-1GFPYYSJZ"})
    void saysThatOnlyX25519IdentitiesAreSupported(String identity) throws Exception {
        var file = Files.writeString(directory.resolve("identity"), identity);

        assertThatThrownBy(() -> AgeIdentities.read(file))
                .hasMessageContaining("only X25519 is supported")
                .hasMessageNotContaining("GFPYYSJZ");
    }
}
