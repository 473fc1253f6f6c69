package dev.quorate.backup.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;

class KubernetesEncryptionKeyTest {
    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource({
        "k8s:enc:aescbc:v1:key1:\u0001\u00ff:x, aescbc:v1:key1",
        "k8s:enc:aesgcm:v1:2026-05:, aesgcm:v1:2026-05",
        "k8s:enc:secretbox:v1:k:abc, secretbox:v1:k",
        "k8s:enc:aescbc:v1:aescbckey-2026-05-04T10:15:30Z:a:b,"
                + " aescbc:v1:aescbckey-2026-05-04T10:15:30Z",
        "k8s:enc:secretbox:v1:k-2026-05-04T10:15:30+02:00:a:b,"
                + " secretbox:v1:k-2026-05-04T10:15:30+02:00",
        "k8s:enc:kms:v1:vault:abc, kms:v1:vault",
        "k8s:enc:kms:v2:vault.example/a:abc, kms:v2:vault.example/a"
    })
    void parsesValuePrefix(String value, String key) {
        assertThat(KubernetesEncryptionKey.of(bytes(value)))
                .map(KubernetesEncryptionKey::toString)
                .hasValue(key);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "k8s:enc",
                "k8s:enc:",
                "k8s:enc:aescbc:v1",
                "k8s:enc:aescbc:v1:key1",
                "k8s:enc:aescbc:v1::x",
                "k8s:enc:aescbc:1:key:x",
                "x8s:enc:aescbc:v1:key1:x",
                "plain"
            })
    void ignoresOtherValues(String value) {
        assertThat(KubernetesEncryptionKey.of(bytes(value))).isEmpty();
    }

    @Test
    void escapesControlCharactersOfName() {
        assertThat(
                        KubernetesEncryptionKey.of(bytes("k8s:enc:aescbc:v1:ke\u0007y:x"))
                                .orElseThrow()
                                .key())
                .startsWith("ke")
                .doesNotContain("\u0007");
    }

    @Test
    void readsOnlyStartOfLongValue() {
        assertThat(
                        KubernetesEncryptionKey.of(
                                bytes("k8s:enc:aescbc:v1:" + "k".repeat(2_000_000) + ":x")))
                .isEmpty();
    }
}
