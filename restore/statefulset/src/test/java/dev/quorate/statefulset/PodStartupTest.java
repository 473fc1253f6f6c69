package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import tools.jackson.databind.json.JsonMapper;

/// Checks the estimate of a restart, and the log that a restore shows.
class PodStartupTest {
    @Test
    void showsTheEndOfALogWithoutVariablesOrControlCharacters() {
        String log =
                "earlier\n".repeat(30)
                        + """
                        {"msg":"unrecognized environment variable","environment-variable":"ETCD_ROOT_PASSWORD=secret"}
                        \033[31mERROR\033[0m conflicting environment variable\007
                        """;

        assertThat(PodStartup.lastLines(log))
                .hasSize(20)
                .endsWith("earlier", "ERROR conflicting environment variable?");
    }

    @Test
    void expectsTheDelayOfTheReadinessProbe() {
        var milvus =
                JsonMapper.shared()
                        .readTree(
                                "{\"readinessProbe\": {\"initialDelaySeconds\": 60,"
                                        + " \"periodSeconds\": 20}}");

        assertThat(PodStartup.expectedWait(milvus)).hasSeconds(80);
        assertThat(PodStartup.expectedWait(JsonMapper.shared().createObjectNode())).hasSeconds(10);
    }
}
