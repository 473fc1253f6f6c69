package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.NodeView.Activity;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import tools.jackson.databind.JsonNode;

import java.time.Instant;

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

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    false | 00:30 | running    | false
                    true  | 02:00 | running    | false
                    true  | 00:30 | running    | true
                    false | 02:00 | terminated | true
                    """)
    void nodeIsSilentUntilItsKubeletConfirmsTheStop(
            boolean silent, String since, String state, boolean abandoned) {
        JsonNode pod =
                Manifests.yaml(
                        """
                        metadata: {finalizers: [quorate.dev/blocked], deletionTimestamp: '2027-01-02T10:00:00Z', annotations: {%s}}
                        spec: {nodeName: n}
                        status: {phase: Failed, containerStatuses: [{name: etcd, state: {%s: {}}}]}
                        """
                                .formatted(
                                        abandoned ? "quorate.dev/abandoned: 'true'" : "", state));
        Instant now = Instant.parse("2027-01-02T10:%sZ".formatted(since));

        assertThat(PodBlocks.isOnSilentNode(pod, "etcd", now)).isEqualTo(silent);
    }
}
