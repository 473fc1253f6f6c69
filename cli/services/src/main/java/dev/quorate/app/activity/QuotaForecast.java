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

    /// A size below this share of its peak shows that space was freed.
    private static final double CLEAR_DROP = 0.8;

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

    /// Returns whether an earlier warning still stands for lack of data, as after a takeover: its
    /// time has not passed, and no space was freed.
    boolean cannotRefute(Growth earlier) {
        boolean observed = SCALES.stream().allMatch(scale -> isObserved(parts(scale), scale));
        long current = MinuteFile.number(now);
        boolean shrank =
                sizes(current - 10, current + 1).getMin()
                        < sizes(0, current + 1).getMax() * CLEAR_DROP;
        return earlier.urgent() && !observed && !shrank && now.isBefore(earlier.quotaReachedAt());
    }

    private long start(Scale scale) {
        return MinuteFile.number(now) + 1 - PARTS * scale.part().toMinutes();
    }

    private List<LongSummaryStatistics> parts(Scale scale) {
        long length = scale.part().toMinutes();
        long start = start(scale);
        return LongStream.range(0, PARTS)
                .mapToObj(i -> sizes(start + i * length, start + (i + 1) * length))
                .toList();
    }

    private static boolean isObserved(List<LongSummaryStatistics> parts, Scale scale) {
        return parts.stream().allMatch(part -> part.getCount() >= scale.part().toMinutes() / 2);
    }

    private Optional<Growth> growthAt(Scale scale) {
        List<LongSummaryStatistics> parts = parts(scale);
        if (!isObserved(parts, scale)) {
            return Optional.empty();
        }
        List<Double> steps =
                IntStream.range(1, PARTS)
                        .mapToObj(i -> (double) (parts.get(i).getMin() - parts.get(i - 1).getMin()))
                        .toList();
        double step = MemberFigures.median(steps);
        boolean steady =
                Collections.min(steps) >= step / 10
                        && !repeatsEarlierRise(start(scale), parts.getLast().getMin());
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
