package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Remedy;
import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.backup.DeletionBurst;
import dev.quorate.backup.format.LineageId;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/// In these tests, a revision is also the second in which it was committed.
class RestoreAdvisorTest {
    private static Minute minute(int number, long deletes) {
        return new Minute(
                number,
                true,
                0,
                deletes,
                0,
                Optional.of(new LineageId("00000000000000c1-a")),
                number * 60L,
                number * 60L + 59,
                0,
                0);
    }

    private static DeletionBurst burst(String prefix, long keys, long first, long last) {
        return new DeletionBurst(
                new LineageId("00000000000000c1-a"),
                prefix,
                "",
                List.of(),
                prefix.equals("locks"),
                false,
                keys,
                first,
                last,
                first - 1,
                Instant.ofEpochSecond(first),
                Instant.ofEpochSecond(last),
                true,
                Remedy.NONE,
                Remedy.NONE,
                Optional.empty());
    }

    /// Returns the first and last minute of the spike at minute 30.
    private static List<Long> edges(IntUnaryOperator deletes) {
        var minutes =
                IntStream.rangeClosed(0, 60)
                        .mapToObj(i -> minute(i, deletes.applyAsInt(i)))
                        .toList();
        return List.of(
                MinuteSpike.edge(minutes.reversed(), minutes.get(30), Minute::deletes).number(),
                MinuteSpike.edge(minutes, minutes.get(30), Minute::deletes).number());
    }

    @Test
    void steadyDeletionsDoNotWidenASpike() {
        assertThat(edges(i -> i == 30 ? 460 : 55 + i % 10)).containsExactly(29L, 31L);
        assertThat(edges(i -> i < 25 ? 0 : i == 30 ? 460 : 60)).containsExactly(29L, 31L);
        assertThat(edges(_ -> 60)).containsExactly(29L, 31L);
    }

    @Test
    void followsASpikeThatLastsSeveralMinutes() {
        assertThat(edges(i -> i >= 20 && i <= 33 ? 460 : 60)).containsExactly(19L, 34L);
        assertThat(edges(i -> i >= 20 && i <= 33 ? 400 : 0)).containsExactly(20L, 33L);
    }

    @Test
    void incidentIncludesTheBurstsThatLeadUpToTheLargest() {
        var bursts =
                List.of(
                        burst("unrelated", 900, 60, 61),
                        burst("secrets", 5, 110, 111),
                        burst("deployments", 2, 130, 131),
                        burst("pods", 400, 161, 170),
                        burst("namespaces", 1, 185, 185));

        assertThat(RestoreAdvisor.incident(bursts, minute(2, 402)))
                .extracting(DeletionBurst::prefix)
                .containsExactly("pods", "secrets", "deployments", "namespaces");
        assertThat(RestoreAdvisor.incident(bursts, minute(4, 60))).isEmpty();
    }

    @Test
    void routineDeletionsComeLastAndDoNotProlongAnIncident() {
        var bursts =
                List.of(
                        burst("unrelated", 1, 60, 60),
                        burst("locks", 50, 61, 175),
                        burst("orders", 20, 161, 161));

        assertThat(RestoreAdvisor.incident(bursts, minute(2, 40)))
                .extracting(DeletionBurst::prefix)
                .containsExactly("orders", "locks");
    }
}
