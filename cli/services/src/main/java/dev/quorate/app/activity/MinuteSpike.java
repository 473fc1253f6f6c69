package dev.quorate.app.activity;

import dev.quorate.app.activity.MinuteFile.Minute;
import dev.quorate.backup.format.LineageId;

import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// The consecutive minutes of a spike of puts or deletes.
///
/// @param peak the minute with the most changes in the requested range
/// @param baseline the observed minutes shortly before `minutes`, which give the steady rates
record MinuteSpike(Minute peak, List<Minute> baseline, List<Minute> minutes) {
    private static final int BASELINE_MINUTES = 5;

    /// Limits how much of the archive one request reads on each side of the peak.
    private static final int SIDE_MINUTES_MAX = 30;

    /// Returns the highest spike in a time range, or nothing if no such change was counted.
    ///
    /// @param to exclusive
    static Optional<MinuteSpike> highest(
            MinuteFile file, Instant from, Instant to, ToLongFunction<Minute> count)
            throws IOException {
        Optional<Minute> highest =
                file.read(MinuteFile.number(from), MinuteFile.number(to.minusNanos(1))).stream()
                        .filter(minute -> count.applyAsLong(minute) > 0)
                        .max(Comparator.comparingLong(count));
        if (highest.isEmpty()) {
            return Optional.empty();
        }
        Minute peak = highest.get();
        List<Minute> around =
                file.read(peak.number() - SIDE_MINUTES_MAX, peak.number() + SIDE_MINUTES_MAX);
        long first = edge(around.reversed(), peak, count).number();
        long last = edge(around, peak, count).number();
        return Optional.of(
                new MinuteSpike(
                        peak,
                        file.read(first - BASELINE_MINUTES, first - 1),
                        file.read(first, last)));
    }

    LineageId lineage() {
        return peak.lineage().orElseThrow();
    }

    Minute first() {
        return minutes.getFirst();
    }

    Minute last() {
        return minutes.getLast();
    }

    /// Follows a spike in the order of the list, and returns the first minute that is close to the
    /// steady rate. That minute is included because a burst may have only a few changes in it.
    static Minute edge(List<Minute> minutes, Minute peak, ToLongFunction<Minute> count) {
        long steady = steadyRate(minutes, count);
        long limit = steady + (count.applyAsLong(peak) - steady) / 10;
        Minute edge = peak;
        for (Minute next :
                minutes.stream()
                        .dropWhile(each -> each.number() != peak.number())
                        .skip(1)
                        .toList()) {
            boolean adjacent = Math.abs(next.number() - edge.number()) == 1;
            if (!adjacent
                    || count.applyAsLong(next) == 0
                    || !next.lineage().equals(peak.lineage())) {
                break;
            }
            edge = next;
            if (count.applyAsLong(edge) <= limit) {
                break;
            }
        }
        return edge;
    }

    /// Returns the median of the changes per minute.
    static long steadyRate(List<Minute> minutes, ToLongFunction<Minute> count) {
        long[] sorted = minutes.stream().mapToLong(count).sorted().toArray();
        return sorted[(sorted.length - 1) / 2];
    }
}
