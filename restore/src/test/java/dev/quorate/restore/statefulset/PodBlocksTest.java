package dev.quorate.restore.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.NodeView.Activity;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.JsonNode;

/// Decides from a pod's status whether etcd has stopped for certain.
class PodBlocksTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    RUNNING        | finalizers: [other], DELETED | nodeName: n | Failed    | state: {terminated: {}}
                    PARTLY_BLOCKED | OURS                         | nodeName: n | Running   | state: {running: {}}
                    PARTLY_BLOCKED | OURS                         |             | Pending   |
                    PARTLY_BLOCKED | OURS, DELETED                | nodeName: n | Running   | state: {running: {}}
                    PARTLY_BLOCKED | OURS, DELETED                | nodeName: n | Running   | state: {terminated: {}}
                    PARTLY_BLOCKED | OURS, DELETED                | nodeName: n | Failed    | state: {running: {}}
                    PARTLY_BLOCKED | OURS, DELETED                | nodeName: n | Failed    | state: {waiting: {}}, lastState: {terminated: {}}
                    BLOCKED        | OURS, DELETED                | nodeName: n | Failed    | state: {terminated: {}}
                    BLOCKED        | OURS, DELETED                | nodeName: n | Succeeded | state: {terminated: {}}
                    BLOCKED        | OURS, DELETED                | nodeName: n | Failed    | state: {waiting: {}}, lastState: {}
                    BLOCKED        | OURS, DELETED                |             | Pending   |
                    BLOCKED        | OURS, DELETED, ABANDONED     | nodeName: n | Running   | state: {running: {}}
                    """)
    void countsOnlyTheKubeletsWordOrTheOperators(
            Activity expected, String metadata, String spec, String phase, String container) {
        JsonNode pod =
                Manifests.yaml(
                        "{metadata: {%s}, spec: {%s}, status: {phase: %s, containerStatuses: [{name: proxy, state: {terminated: {}}}, {name: etcd, %s}]}}"
                                .formatted(
                                        metadata,
                                        spec == null ? "" : spec,
                                        phase,
                                        container == null ? "" : container)
                                .replace("OURS", "finalizers: [other, quorate.dev/blocked]")
                                .replace("DELETED", "deletionTimestamp: '2027-01-02T10:00:00Z'")
                                .replace(
                                        "ABANDONED",
                                        "annotations: {quorate.dev/abandoned: 'true'}"));

        assertThat(PodBlocks.activity(pod, "etcd")).isEqualTo(expected);
    }
}
