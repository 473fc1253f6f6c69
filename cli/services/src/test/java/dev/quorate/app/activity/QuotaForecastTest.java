package dev.quorate.app.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.status.model.Performance.Growth;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import java.util.stream.LongStream;

class QuotaForecastTest {
    private static final long QUOTA = 100_000;
    private static final int DAY = 1440;

    private static Optional<Growth> forecast(int minutes, boolean warned, LongUnaryOperator size) {
        List<Minute> observed =
                LongStream.rangeClosed(0, minutes)
                        .mapToObj(i -> Minute.observed(i, true, QUOTA, size.applyAsLong(i)))
                        .toList();
        return new QuotaForecast(
                        observed, QUOTA, Optional.empty(), warned, MinuteFile.startOf(minutes))
                .growth();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 60, 300, 720, DAY, 3 * DAY})
    void compactionSawtoothIsNotGrowth(int period) {
        for (int end = 4 * DAY; end < 7 * DAY; end += 97) {
            assertThat(forecast(end, false, i -> 5000 + i % period * 70_000 / period))
                    .as("minute %d", end)
                    .isEmpty();
        }
    }

    @Test
    void bulkLoadIsNotGrowth() {
        for (int end = DAY; end < 2 * DAY; end += 23) {
            assertThat(forecast(end, false, i -> 5000 + i / 10 + Math.clamp(i - DAY, 0, 90) * 900))
                    .as("minute %d", end)
                    .isEmpty();
        }
    }

    @Test
    void findsGrowthBelowASawtooth() {
        Growth growth = forecast(2 * DAY, false, i -> 30_000 + 10 * i + i % 60 * 200).orElseThrow();

        assertThat(growth.bytesPerDay()).isEqualTo(10 * DAY);
        assertThat(growth.urgent()).isTrue();
        assertThat(growth.timeLeft(MinuteFile.startOf(2 * DAY))).isEqualTo("about 2 days");
    }

    @Test
    void fastGrowthNeedsSixHoursOfData() {
        assertThat(forecast(300, false, i -> 1 + 200 * i)).isEmpty();
        assertThat(forecast(360, false, i -> 1 + 200 * i).map(Growth::urgent)).contains(true);
    }

    @Test
    void warningEndsOnlyWithAClearImprovement() {
        LongUnaryOperator fourDaysLeft = i -> 28_000 + 10 * i;

        assertThat(forecast(DAY, false, fourDaysLeft).map(Growth::urgent)).contains(false);
        assertThat(forecast(DAY, true, fourDaysLeft).map(Growth::urgent)).contains(true);
        assertThat(forecast(DAY, true, i -> i < DAY ? fourDaysLeft.applyAsLong(i) : 1000))
                .isEmpty();
    }

    @Test
    void takeoverKeepsAWarningUntilSpaceIsFreed() {
        Growth earlier = forecast(360, false, i -> 1 + 200 * i).orElseThrow();
        Instant now = MinuteFile.startOf(362);
        List<Minute> freed =
                List.of(
                        Minute.observed(361, true, QUOTA, 72_000),
                        Minute.observed(362, true, QUOTA, 9000));

        assertThat(
                        new QuotaForecast(List.of(), QUOTA, Optional.empty(), true, now)
                                .cannotRefute(earlier))
                .isTrue();
        assertThat(
                        new QuotaForecast(freed, QUOTA, Optional.empty(), true, now)
                                .cannotRefute(earlier))
                .isFalse();
    }
}
