package dev.quorate.manager.spec.value;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;

class IncarnationTest {
    private static final Incarnation CREATED = new Incarnation("prod-0a");
    private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
    private static final Instant LAST_YEAR = NOW.minus(Duration.ofDays(365));
    private static final Incarnation RESTORED = CREATED.next(new Incarnation("prod-0b"), NOW, 7);

    @Test
    void onlyAReplacementHasATerm() {
        assertThat(CREATED.term()).isZero();
        assertThat(RESTORED.term()).isEqualTo(NOW.toEpochMilli());
    }

    @Test
    void termRisesIfTheClockWasSetBackAndNoMemberResponds() {
        Incarnation next = RESTORED.next(new Incarnation("prod-0c"), LAST_YEAR, 0);

        assertThat(next.term()).isEqualTo(RESTORED.term() + 1000);
    }

    @Test
    void termRisesIfTheClockWasSetBackAndTheStateIsLost() {
        long seen = RESTORED.term() + 999;

        Incarnation next = CREATED.next(new Incarnation("prod-0c"), LAST_YEAR, seen);

        assertThat(next.term()).isGreaterThan(seen + 1000);
    }

    @Test
    void absurdTermDoesNotBreakTheOrder() {
        Incarnation next = RESTORED.next(new Incarnation("prod-00"), NOW, Long.MAX_VALUE);

        assertThat(next).isGreaterThan(RESTORED);
    }
}
