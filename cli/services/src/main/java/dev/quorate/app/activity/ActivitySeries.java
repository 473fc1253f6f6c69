package dev.quorate.app.activity;

import com.fasterxml.jackson.annotation.JsonProperty;

import dev.quorate.app.activity.MinuteFile.Minute;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// A cluster's writes and database size over time.
///
/// @param from the start of the first bucket
/// @param to the end of the last bucket
/// @param stepSeconds the length of each bucket, a whole number of minutes
/// @param buckets contiguous, oldest first
public record ActivitySeries(Instant from, Instant to, Duration stepSeconds, List<Bucket> buckets) {
    /// One interval. Empty values were not observed: they are unknown, not zero.
    ///
    /// @param writes empty if the archiver was not running
    /// @param databaseBytes the size of the largest member's database, at its maximum
    /// @param inUseBytes the part of that database that defragmentation would keep
    public record Bucket(
            Instant start,
            Optional<Writes> writes,
            @JsonProperty("dbSizeBytes") Optional<Long> databaseBytes,
            @JsonProperty("dbSizeInUseBytes") Optional<Long> inUseBytes) {}

    /// The changes that the archiver received in an interval.
    ///
    /// @param minutes the number of observed minutes
    /// @param peakPuts the puts of the minute with the most puts
    /// @param peakPutsAt the start of that minute
    /// @param peakDeletes the deletes of the minute with the most deletes
    /// @param peakDeletesAt the start of that minute
    /// @param late how many of the puts and deletes the archiver caught up on after an
    ///   interruption; they were made at an unknown earlier time
    public record Writes(
            int minutes,
            long puts,
            long deletes,
            long peakPuts,
            Instant peakPutsAt,
            long peakDeletes,
            Instant peakDeletesAt,
            long late) {}

    static ActivitySeries read(MinuteFile file, Instant from, Instant to, int bucketsMax)
            throws IOException {
        long first = MinuteFile.number(from);
        long last = Math.max(first, MinuteFile.number(to.minusNanos(1)));
        // Buckets start at multiples of the step, so that they do not change with each refresh.
        // That can take one more bucket.
        long step =
                last - first < bucketsMax
                        ? 1
                        : Math.ceilDiv(last - first, Math.max(1, bucketsMax - 1));
        long start = Math.floorDiv(first, step) * step;
        long end = (Math.floorDiv(last, step) + 1) * step;
        var minutes =
                file.read(start, last).stream()
                        .collect(
                                Collectors.groupingBy(
                                        minute -> Math.floorDiv(minute.number(), step) * step));
        var buckets = new ArrayList<Bucket>();
        for (long at = start; at < end; at += step) {
            buckets.add(bucket(MinuteFile.startOf(at), minutes.getOrDefault(at, List.of())));
        }
        return new ActivitySeries(
                MinuteFile.startOf(start),
                MinuteFile.startOf(end),
                Duration.ofMinutes(step),
                buckets);
    }

    private static Bucket bucket(Instant start, List<Minute> minutes) {
        List<Minute> watched = minutes.stream().filter(Minute::watched).toList();
        var largest =
                minutes.stream()
                        .filter(minute -> minute.databaseBytes() > 0)
                        .max(Comparator.comparingLong(Minute::databaseBytes));
        return new Bucket(
                start,
                watched.isEmpty() ? Optional.empty() : Optional.of(writes(watched)),
                largest.map(Minute::databaseBytes),
                largest.map(Minute::inUseBytes));
    }

    private static Writes writes(List<Minute> watched) {
        Minute mostPuts = Collections.max(watched, Comparator.comparingLong(Minute::puts));
        Minute mostDeletes = Collections.max(watched, Comparator.comparingLong(Minute::deletes));
        return new Writes(
                watched.size(),
                watched.stream().mapToLong(Minute::puts).sum(),
                watched.stream().mapToLong(Minute::deletes).sum(),
                mostPuts.puts(),
                mostPuts.start(),
                mostDeletes.deletes(),
                mostDeletes.start(),
                watched.stream().mapToLong(Minute::late).sum());
    }
}
