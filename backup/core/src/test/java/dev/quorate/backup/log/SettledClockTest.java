package dev.quorate.backup.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.Clock;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;

class SettledClockTest {
    private static final Instant START = Instant.parse("2026-03-02T10:00:00Z");

    private static final class JumpingClock implements Clock {
        Duration elapsed = Duration.ZERO;
        Duration ahead = Duration.ZERO;

        @Override
        public Instant instant() {
            return START.plus(elapsed).plus(ahead);
        }

        @Override
        public long nanos() {
            return elapsed.toNanos();
        }

        @Override
        public void pause(Duration duration) {
            elapsed = elapsed.plus(duration);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, -2})
    void followsAJumpOnlyOnceItHasLasted(int hours) {
        var wall = new JumpingClock();
        var settled = new SettledClock(wall);

        for (int offset : new int[] {hours, 0, hours}) {
            wall.ahead = Duration.ofHours(offset);
            assertThat(settled.instant()).isEqualTo(START.plus(wall.elapsed));
            wall.pause(SettledClock.SETTLING_TIME.minusSeconds(1));
            assertThat(settled.instant()).isEqualTo(START.plus(wall.elapsed));
        }
        wall.pause(Duration.ofSeconds(1));

        assertThat(settled.instant()).isEqualTo(wall.instant());
    }
}
