package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.stream.Stream;

/// Tests deadlines and backoffs on a clock that the test advances.
class DeadlineTest {
    private long nanos = Long.MAX_VALUE - 1;
    private final Deadline deadline = Deadline.after(Duration.ofNanos(3), () -> nanos);

    @Test
    void expiresOnTimeEvenIfTheClockOverflows() {
        nanos += 2;
        assertThat(deadline.expired()).isFalse();
        assertThat(deadline.remainingNanos()).isEqualTo(1);
        nanos++;
        assertThat(deadline.expired()).isTrue();
    }

    @Test
    void pollsUntilTheDeadlineAndThenStillChecksOnce() throws Exception {
        assertThat(deadline.await(Duration.ZERO, () -> nanos++ == 0)).isFalse();
        assertThat(deadline.since().elapsed()).hasNanos(3);
        assertThat(deadline.await(() -> true)).isTrue();
    }

    @Test
    void interruptEndsAWait() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> deadline.await(Duration.ofDays(1), () -> false))
                .isInstanceOf(InterruptedException.class);
    }

    @Test
    void backoffDoublesUpToItsLimitUntilItIsReset() {
        var backoff = Backoff.standard();
        var delays = Stream.generate(backoff::next).limit(100).map(Duration::toSeconds).toList();
        assertThat(delays).startsWith(1L, 2L, 4L, 8L, 16L, 32L, 60L).endsWith(60L);
        backoff.reset();
        assertThat(backoff.next()).hasSeconds(1);
    }
}
