package dev.quorate.manager.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Clock;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;

class ClockTest {
    private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

    private Instant wall = NOON;
    private long passed;

    /// Otherwise, setting the clock back by a day would make a command wait for a day.
    @Test
    void steadyClockIgnoresWallClockJumps() {
        var steady =
                new Clock() {
                    @Override
                    public Instant instant() {
                        return wall;
                    }

                    @Override
                    public long nanos() {
                        return passed;
                    }

                    @Override
                    public void pause(Duration duration) {
                        passed += duration.toNanos();
                    }
                }.steady();
        wall = NOON.minus(Duration.ofDays(1));
        passed += Duration.ofSeconds(3).toNanos();

        assertThat(steady.instant()).isEqualTo(NOON.plusSeconds(3));
    }
}
