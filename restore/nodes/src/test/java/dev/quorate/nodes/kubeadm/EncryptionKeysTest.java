package dev.quorate.nodes.kubeadm;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how retired keys are added to an encryption configuration.
class EncryptionKeysTest {
    private static String config(String resource, String keys) {
        return "resources: [{resources: [%s], providers: [{aescbc: {keys: [%s]}}]}]"
                .formatted(resource, keys);
    }

    private static final String OLD = "{name: old, secret: YQ==}";
    private static final String NEW = "{name: new, secret: Yg==}";

    @Test
    void addsEachMissingKeyOnceAfterTheOwnKeys() {
        var others = List.of(config("secrets", OLD), config("secrets", OLD + "," + NEW), "{");

        var merged = EncryptionKeys.merge(config("secrets", NEW), others).orElseThrow();

        assertThat(merged)
                .containsSubsequence("name: new", "name: old")
                .containsOnlyOnce("YQ==")
                .containsOnlyOnce("Yg==");
        assertThat(EncryptionKeys.merge(merged, others)).isEmpty();
    }

    @Test
    void doesNotEncryptAResourceThatIsNoLongerListed() {
        assertThat(
                        EncryptionKeys.merge(
                                        config("secrets", NEW), List.of(config("configmaps", OLD)))
                                .orElseThrow())
                .containsSubsequence("configmaps", "identity", "name: old");
    }
}
