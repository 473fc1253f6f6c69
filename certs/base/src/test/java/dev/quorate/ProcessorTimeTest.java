package dev.quorate;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

class ProcessorTimeTest {
    /// The clock skips the rest of each period of 100 ms, as it appears to under a CPU limit.
    @ParameterizedTest
    @CsvSource({"100, false", "15, false", "7, true", "0, true"})
    void isStarvedBelowATenthOfAProcessor(long percent, boolean starved) {
        long period = Duration.ofMillis(100).toNanos();
        var now = new AtomicLong();
        MonotonicClock limited =
                () ->
                        now.updateAndGet(time ->
                                time % period < period * percent / 100
                                        ? time + 10_000
                                        : (time / period + 1) * period);

        assertThat(new ProcessorTime.Measured(limited).starved()).isEqualTo(starved);
    }
}
