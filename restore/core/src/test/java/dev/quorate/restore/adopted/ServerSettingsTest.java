package dev.quorate.restore.adopted;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.URI;
import java.util.List;
import java.util.Map;

class ServerSettingsTest {
    private static ServerSettings manifest(String container) {
        return ServerSettings.ofManifest("{spec: {containers: [{%s}]}}".formatted(container));
    }

    @Test
    void readsEveryPartOfAManifest() {
        ServerSettings settings =
                manifest(
                        """
                        command: [nice, -n, "-5", /bin/etcd, --wal-dir, "", --name=a], args: [-name, b],
                        env: [{name: ETCD_DATA_DIR, value: /data}, {name: IP, valueFrom: {}}]
                        """);

        assertThat(settings.values())
                .isEqualTo(Map.of("wal-dir", "", "name", "b", "data-dir", "/data"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    command: [sh, -c, etcd --data-dir=/a]                        | does not have etcd as a word
                    command: [etcd, --name=a, $(EXTRA)]                          | neither a flag nor its value (number 2)
                    command: [etcd], env: [{name: ETCD_WAL_DIR, valueFrom: {}}]  | sets ETCD_WAL_DIR with valueFrom
                    command: [                                                   | is not valid YAML
                    """)
    void refusesAManifestThatHidesSettings(String container, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> manifest(container))
                .withMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ETCD_DATA_DIR=/a", "- data-dir: /a"})
    void refusesAConfigurationThatIsNoMapping(String text) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ServerSettings.ofYaml(text, "is invalid"))
                .withMessage("is invalid");
    }

    @Test
    void namesTheLineOfInvalidYaml() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ServerSettings.ofYaml("a: b\nc: [secret", "is invalid"))
                .withMessage("is invalid (line 2: invalid YAML: expected ',' or ']')");
    }

    @Test
    void readsTheMergesAndBooleansOfYaml11() {
        ServerSettings settings =
                ServerSettings.ofYaml(
                        """
                        client-transport-security: &tls {cert-file: /a.crt, key-file: /a.key}
                        peer-transport-security: {<<: *tls, key-file: /b.key}
                        force-new-cluster: yes
                        enable-pprof: off
                        """,
                        "is invalid");

        assertThat(settings.get("peer-cert-file")).contains("/a.crt");
        assertThat(settings.get("peer-key-file")).contains("/b.key");
        assertThat(settings.enabled("force-new-cluster")).isTrue();
        assertThat(settings.enabled("enable-pprof")).isFalse();
    }

    @Test
    void omitsOnlyUnixSocketsFromUrls() {
        var settings =
                ServerSettings.of(
                        Map.of(),
                        List.of("--a-urls=unix://a:0,http://:1", "--b-urls=http://[b,http://b"));

        assertThat(settings.urls("a-urls")).containsExactly(URI.create("http://0.0.0.0:1"));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings.urls("b-urls"))
                .withMessageContaining("--b-urls");
    }
}
