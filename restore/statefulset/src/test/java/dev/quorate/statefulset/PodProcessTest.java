package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.observe.NodeView.PodView.Phase;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;

/// Tells the pods whose volume is worth a Job from those that serve, start or cannot be reached.
class PodProcessTest {
    private static final Instant NOW = Instant.parse("2027-01-02T10:05:00Z");

    private static PodProcess process(
            String metadata, String ready, String containersReady, String container) {
        String text =
                """
                {metadata: {name: db-0, %s}, spec: {nodeName: n1}, status: {containerStatuses: [{name: etcd, %s}],
                  conditions: [{type: Ready, status: '%s'}, {type: ContainersReady, status: '%s'}]}}
                """
                        .formatted(metadata, container, ready, containersReady)
                        .replace("OLD", "state: {running: {startedAt: '2027-01-02T10:00:00Z'}}")
                        .replace("NEW", "state: {running: {startedAt: '2027-01-02T10:04:55Z'}}");
        return new PodProcess(Manifests.yaml(text), "etcd", NOW);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    false | Running after 2 restarts            | True  | True  | restartCount: 2, OLD
                    false | Running but not ready               | False | False | NEW
                    true  | Running but not ready               | False | False | OLD
                    true  | Running but not ready after 1 restart | False | False | restartCount: 1, NEW
                    true  | CrashLoopBackOff after 7 restarts   | False | False | restartCount: 7, state: {waiting: {reason: CrashLoopBackOff}}
                    true  | Error                               | False | False | state: {terminated: {reason: Error}}
                    false | ContainerCreating                   | False | False | state: {waiting: {reason: ContainerCreating}}
                    false | on node n1, which does not report   | False | True  | restartCount: 2, OLD
                    """)
    void describesThePod(
            boolean fails, String state, String ready, String containersReady, String container) {
        PodProcess process = process("", ready, containersReady, container);

        assertThat(process.describe()).isEqualTo(state);
        assertThat(process.fails()).isEqualTo(fails);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    STARTED     |          | False | NEW
                    FAILING     |          | False | restartCount: 1, NEW
                    PENDING     |          | False | state: {waiting: {reason: ContainerCreating}}
                    NODE_SILENT |          | True  | OLD
                    STARTED     | 10:04:30 | True  | OLD
                    NODE_SILENT | 10:03:00 | True  | OLD
                    """)
    void tellsThePhaseOfAPodThatIsNotReady(
            Phase phase, @Nullable String deleted, String containersReady, String container) {
        String metadata =
                deleted == null ? "" : "deletionTimestamp: '2027-01-02T%sZ'".formatted(deleted);

        assertThat(process(metadata, "False", containersReady, container).phase()).isEqualTo(phase);
    }

    @Test
    void stopsCountingAsAChangeAfterTheGracePeriod() {
        assertThat(
                        process("deletionTimestamp: '2027-01-02T10:05:20Z'", "True", "True", "OLD")
                                .isStopping())
                .isTrue();
        assertThat(
                        process("deletionTimestamp: '2027-01-02T10:04:00Z'", "True", "True", "OLD")
                                .isStopping())
                .isFalse();
    }
}
