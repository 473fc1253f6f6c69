package dev.quorate.statefulset;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.manager.spec.value.Incarnation;
import dev.quorate.manager.state.ClusterRecord;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

class RestoreAnnotationTest {
    private static final Incarnation INCARNATION = new Incarnation("prod-g1772323200-0a0b0c0d");
    private static final String ORIGIN = "prod/lineage@7";
    private static final ClusterRecord.InPlace UNDO =
            new ClusterRecord.InPlace(
                    Instant.EPOCH,
                    ClusterRecord.Request.UNDO,
                    "restore undo -c prod",
                    List.of(),
                    0,
                    0,
                    new ClusterRecord.Previous(new Incarnation("prod-01020304"), Optional.empty()),
                    Optional.empty());

    @Test
    void recordLearnsTheSourceThatAnotherMachineHasChosenAfterTheStop() {
        assertThat(annotation(ORIGIN).knowsMoreThan(record(""))).isTrue();
    }

    @Test
    void recordKeepsASourceThatTheAnnotationLacksOrRepeats() {
        assertThat(annotation("").knowsMoreThan(record(ORIGIN))).isFalse();
        assertThat(annotation(ORIGIN).knowsMoreThan(record(ORIGIN))).isFalse();
    }

    private static RestoreAnnotation annotation(String origin) {
        return new RestoreAnnotation(INCARNATION, origin, false, false, UNDO, List.of());
    }

    private static ClusterRecord record(String origin) {
        return new ClusterRecord(
                ClusterRecord.FORMAT,
                "prod",
                "uid",
                INCARNATION,
                Instant.EPOCH,
                ClusterRecord.State.RESTORING,
                origin,
                true,
                Optional.of(UNDO));
    }
}
