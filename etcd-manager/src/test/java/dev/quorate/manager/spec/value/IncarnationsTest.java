package dev.quorate.manager.spec.value;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;

class IncarnationsTest {
    private static final String CREATED = "prod-0a";
    private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
    private static final Instant LAST_YEAR = NOW.minus(Duration.ofDays(365));
    private static final String RESTORED = Incarnations.after(CREATED, "prod-0b", NOW, 7);

    @Test
    void onlyAReplacementHasATerm() {
        assertThat(Incarnations.term(CREATED)).isZero();
        assertThat(Incarnations.term(RESTORED)).isEqualTo(NOW.toEpochMilli());
    }

    @Test
    void termRisesIfTheClockWasSetBackAndNoMemberResponds() {
        String next = Incarnations.after(RESTORED, "prod-0c", LAST_YEAR, 0);

        assertThat(Incarnations.term(next)).isEqualTo(Incarnations.term(RESTORED) + 1000);
    }

    @Test
    void termRisesIfTheClockWasSetBackAndTheStateIsLost() {
        long seen = Incarnations.term(RESTORED) + 999;

        String next = Incarnations.after(CREATED, "prod-0c", LAST_YEAR, seen);

        assertThat(Incarnations.term(next)).isGreaterThan(seen + 1000);
    }

    @Test
    void absurdTermDoesNotBreakTheOrder() {
        String next = Incarnations.after(RESTORED, "prod-00", NOW, Long.MAX_VALUE);

        assertThat(Incarnations.ORDER.compare(next, RESTORED)).isPositive();
    }
}
