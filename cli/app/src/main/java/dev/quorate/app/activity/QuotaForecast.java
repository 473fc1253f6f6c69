package dev.quorate.app.activity;

import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.app.status.model.MemberFigures;
import dev.quorate.app.status.model.Performance.Growth;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/// Predicts when the space in use reaches the quota. The file's size does not show growth, because
/// etcd reuses free pages first.
///
/// 1. Divide the recent past into six parts, and take the lowest size of each. This removes the
///    sawtooth of frequent compactions.
/// 2. Require growth from each part to the next, and take the median step. This removes a bulk
///    load.
/// 3. Require more than the peak of the week before. This removes the sawtooth of rare compactions.
///
/// @param minutes the observed minutes of [#HISTORY]
/// @param warned whether the last forecast was urgent, which then takes a clear improvement to end
record QuotaForecast(
        List<Minute> minutes,
        long quotaBytes,
        Optional<PrefixWrites> writes,
        boolean warned,
        Instant now) {
    static final Duration HISTORY = Duration.ofDays(8);

    private static final int PARTS = 6;

    /// The first horizon is that of etcd's alert `etcdExcessiveDatabaseGrowth`. The second covers a
    /// weekend.
    private static final List<Scale> SCALES =
            List.of(
                    new Scale(Duration.ofHours(1), Duration.ofHours(4)),
                    new Scale(Duration.ofHours(4), Duration.ofDays(3)));

    /// A forecast for more than this many horizons ahead would be a guess.
    private static final int HORIZONS_MAX = 10;

    /// An earlier peak above this share of the quota does not show that a rise is harmless.
    private static final double HARMLESS_PEAK = 0.8;

    /// @param horizon how close the quota must be for a warning
    private record Scale(Duration part, Duration horizon) {}

    /// Returns empty if the growth is not steady, too slow to matter, or not observed for long
    /// enough.
    Optional<Growth> growth() {
        List<Growth> all = SCALES.stream().flatMap(scale -> growthAt(scale).stream()).toList();
        return all.stream()
                .filter(Growth::urgent)
                .findFirst()
                .or(() -> all.reversed().stream().findFirst());
    }

    private Optional<Growth> growthAt(Scale scale) {
        long length = scale.part().toMinutes();
        long start = MinuteFile.number(now) + 1 - PARTS * length;
        List<LongSummaryStatistics> parts =
                LongStream.range(0, PARTS)
                        .mapToObj(i -> sizes(start + i * length, start + (i + 1) * length))
                        .toList();
        if (parts.stream().anyMatch(part -> part.getCount() < length / 2)) {
            return Optional.empty();
        }
        List<Double> steps =
                IntStream.range(1, PARTS)
                        .mapToObj(i -> (double) (parts.get(i).getMin() - parts.get(i - 1).getMin()))
                        .toList();
        double step = MemberFigures.median(steps);
        boolean steady =
                Collections.min(steps) >= step / 10
                        && !repeatsEarlierRise(start, parts.getLast().getMin());
        boolean continues = warned && steps.getLast() >= 0;
        if (step <= 0 || !(steady || continues)) {
            return Optional.empty();
        }

        double bytesPerSecond = step / scale.part().toSeconds();
        double secondsLeft = Math.max(0, quotaBytes - parts.getLast().getMax()) / bytesPerSecond;
        double horizons = secondsLeft / scale.horizon().toSeconds();
        if (horizons > HORIZONS_MAX) {
            return Optional.empty();
        }
        return Optional.of(
                new Growth(
                        Math.round(bytesPerSecond * Duration.ofDays(1).toSeconds()),
                        now.plusSeconds(Math.round(secondsLeft)),
                        horizons <= (warned ? 1.5 : 1),
                        writes.flatMap(known -> known.growing(bytesPerSecond)),
                        writes.flatMap(PrefixWrites::busiest)));
    }

    private boolean repeatsEarlierRise(long start, long size) {
        long peak = sizes(0, start).getMax();
        return size <= peak && peak < HARMLESS_PEAK * quotaBytes;
    }

    private LongSummaryStatistics sizes(long first, long end) {
        return minutes.stream()
                .filter(each ->
                        each.number() >= first && each.number() < end && each.inUseBytes() > 0)
                .mapToLong(Minute::inUseBytes)
                .summaryStatistics();
    }
}
