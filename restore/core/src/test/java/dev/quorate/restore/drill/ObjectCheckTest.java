package dev.quorate.restore.drill;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.quorate.backup.catalog.DrillRecord.Kubernetes;
import dev.quorate.backup.catalog.DrillRecord.SavedFiles;
import dev.quorate.backup.encryption.AgeIdentities;
import dev.quorate.backup.repository.AgeTestKeys;
import dev.quorate.backup.repository.ControlPlaneFiles.Version;
import dev.quorate.backup.repository.NodeFiles;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.GZIPOutputStream;

import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

class ObjectCheckTest {
    private static final String OBJECT = "{\"kind\":\"Secret\",\"metadata\":{}}";
    private static final String PREFIX = "k8s:enc:aescbc:v1:key1:" + "\0".repeat(16);
    private static final List<SavedFiles> NEWEST =
            List.of(new SavedFiles("h1", Instant.ofEpochSecond(2)));

    @TempDir private Path directory;

    @Test
    void countsEachObjectOnce() throws Exception {
        var found =
                check(
                        List.of(version(1), version(2)),
                        AgeTestKeys.right(directory),
                        OBJECT,
                        encrypted(1),
                        encrypted(2),
                        encrypted(3),
                        "k8s:enc:kms:v2:vault:x",
                        "garbage");

        assertThat(found).isEqualTo(new Kubernetes(6, 3, 2, 1, 1, 1, 0, 1, NEWEST));
        assertThat(found.limitations()).hasSize(3);
    }

    @Test
    void reportsWhyEncryptedObjectsWereNotChecked() throws Exception {
        for (var identities : List.of(AgeIdentities.NONE, AgeTestKeys.wrong(directory))) {
            var found = check(List.of(version(2)), identities, encrypted(2));
            assertThat(found).isEqualTo(new Kubernetes(1, 0, 0, 0, 0, 0, 1, 0, NEWEST));
            assertThat(found.limitations())
                    .containsExactly(
                            "1 encrypted object not checked: no identity opens the saved keys");
        }
        assertThat(check(List.of(), AgeTestKeys.right(directory), encrypted(2)).limitations())
                .containsExactly(
                        "1 encrypted object not checked: no control plane files are saved");
    }

    @Test
    void doesNotReportAKeyAsLostWhileAVersionCannotBeOpened() throws Exception {
        var closed = new Version("prod", "h1", Instant.EPOCH, List.of("age1other"), "", "");

        assertThat(check(List.of(closed, version(2)), AgeTestKeys.right(directory), encrypted(1)))
                .isEqualTo(new Kubernetes(1, 0, 0, 0, 0, 0, 1, 0, NEWEST));
    }

    @Test
    void skipsAWrongKeyOfTheSameNameWhoseOutputStartsLikeJson() throws Exception {
        var ciphertext = cipher(Cipher.ENCRYPT_MODE, 1).doFinal(OBJECT.getBytes(ISO_8859_1));
        int wrong = 2;
        while (!startsLikeJson(wrong, ciphertext)) {
            wrong++;
        }
        var identities = AgeTestKeys.right(directory);

        assertThat(check(List.of(version(1), version(wrong)), identities, encrypted(1)).decrypted())
                .isOne();
        assertThat(check(List.of(version(wrong)), identities, encrypted(1)).undecryptable())
                .isOne();
    }

    @Test
    void ignoresOtherApplicationsBelowTheSamePrefix() throws Exception {
        var check = new ObjectCheck(List.of(), AgeIdentities.NONE);
        check.add("/registry/hosts/web".getBytes(ISO_8859_1), "{\"port\":80}".getBytes(ISO_8859_1));

        assertThat(check.result()).isEmpty();
    }

    private static boolean startsLikeJson(int secret, byte[] ciphertext) throws Exception {
        try {
            return cipher(Cipher.DECRYPT_MODE, secret).doFinal(ciphertext)[0] == '{';
        } catch (BadPaddingException wrong) {
            return false;
        }
    }

    private static Kubernetes check(
            List<Version> versions, AgeIdentities identities, String... values) throws Exception {
        var check = new ObjectCheck(versions, identities);
        check.add("compact_rev_key".getBytes(ISO_8859_1), new byte[1]);
        for (var value : values) {
            check.add("/registry/secrets/shop/db".getBytes(ISO_8859_1), value.getBytes(ISO_8859_1));
        }
        return check.result().orElseThrow();
    }

    private static byte[] secret(int number) {
        return ByteBuffer.allocate(32).putInt(number).array();
    }

    private static Cipher cipher(int mode, int secret) throws Exception {
        var cipher = Cipher.getInstance("AES/CBC/PKCS5Padding");
        cipher.init(
                mode, new SecretKeySpec(secret(secret), "AES"), new IvParameterSpec(new byte[16]));
        return cipher;
    }

    private static String encrypted(int secret) throws Exception {
        return PREFIX
                + new String(
                        cipher(Cipher.ENCRYPT_MODE, secret).doFinal(OBJECT.getBytes(ISO_8859_1)),
                        ISO_8859_1);
    }

    /// Returns files in which every secret has the name `key1`.
    private static Version version(int secret) throws Exception {
        var config =
                "{kind: EncryptionConfiguration, resources: [{providers: [{aescbc: {keys: [{name: key1, secret: '%s'}]}}]}]}"
                        .formatted(Base64.getEncoder().encodeToString(secret(secret)));
        var entry = new NodeFiles.Entry(0600, 0, 0, "", "");
        var files =
                new NodeFiles(
                        new TreeMap<>(
                                Map.of(
                                        "/enc.yaml",
                                        entry.withText(config),
                                        "/broken.yaml",
                                        entry.withText("kind: EncryptionConfiguration\n["))));
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(AgeTestKeys.RECIPIENTS.encrypt(bytes))) {
            out.write(files.pack());
        }
        return new Version(
                "prod",
                "h1",
                Instant.ofEpochSecond(secret),
                AgeTestKeys.RECIPIENTS.texts(),
                "",
                Base64.getEncoder().encodeToString(bytes.toByteArray()));
    }
}
