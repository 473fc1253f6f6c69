package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests which Jobs and pods may receive a member's data.
class JobOwnershipTest {
    private static final String SPEC =
            """
            {"volumes": [{"name": "claim0", "persistentVolumeClaim": {"claimName": "data-etcd-0"}}],
             "containers": [{"name": "volume", "image": "quorate", "env": [{"name": "SCRIPT", "value": "stage"}],
                             "volumeMounts": [{"name": "claim0", "mountPath": "/var/etcd"}]}]}
            """;
    private static final String JOB =
            """
            {"metadata": {"uid": "own"}, "spec": {"template": {"spec": %s}}}
            """
                    .formatted(SPEC);
    private static final String POD =
            """
            {"metadata": {"ownerReferences": [{"uid": "own", "controller": true}]}, "spec": %s}
            """
                    .formatted(SPEC);

    private static JsonNode json(String text) {
        return JsonMapper.shared().readTree(text);
    }

    @Test
    void ownsItsPodAlsoWithAnInjectedContainer() {
        var injected = POD.replace("\"containers\": [", "\"containers\": [{\"name\": \"proxy\"}, ");

        assertThat(JobOwnership.owns(json(JOB), json(injected))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ownerReferences",
                "own",
                "controller",
                "data-etcd-0",
                "/var/etcd",
                "volume"
            })
    void ownsNoPodWithAnotherOwnerOrWithoutItsClaim(String changed) {
        var pod = POD.replace('"' + changed + '"', "\"other\"");

        assertThat(JobOwnership.owns(json(JOB), json(pod))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "own, true",
        "quorate, false",
        "stage, false",
        "data-etcd-0, false",
        "/var/etcd, false"
    })
    void reusesOnlyAJobThatDoesTheSame(String changed, boolean reused) {
        assertThat(JobOwnership.matches(json(JOB.replace(changed, "other")), json(JOB)))
                .isEqualTo(reused);
    }
}
